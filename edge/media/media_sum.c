/* Writes and reads <id>.sum. */
#include "edge/media/media_sum.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/num.h"

#define SIZE_FORMAT "%020" PRIu64 "\n"
#define SIZE_LINE 21
#define HASH_BYTES 16
#define HASH_LINE (2 * HASH_BYTES + 1)
#define BUFFER ((size_t)64 * 1024)

/* Hashes the block that starts at `from`, in a file of `size` bytes. Returns false if it cannot be read. */
static bool hash_block(int fd, uint64_t from, uint64_t size, char line[HASH_LINE])
{
    uint8_t bytes[BUFFER], hash[HASH_BYTES];
    crypto_generichash_state state;
    (void)crypto_generichash_init(&state, NULL, 0, sizeof hash);
    for (const uint64_t end = mesh_min(from + EDGE_MEDIA_SUM_BLOCK, size); from < end;) {
        ssize_t n = pread(fd, bytes, mesh_min(sizeof bytes, end - from), (off_t)from);
        if (n <= 0) {
            return false;
        }
        (void)crypto_generichash_update(&state, bytes, (size_t)n);
        from += (uint64_t)n;
    }
    (void)crypto_generichash_final(&state, hash, sizeof hash);
    sodium_bin2hex(line, HASH_LINE, hash, sizeof hash);
    line[HASH_LINE - 1] = '\n';
    return true;
}

/* ---- writing ---- */

mesh_err edge_media_sum_finish(const edge_media_dir *dir, const char *id, edge_media_part *part)
{
    struct stat st = { 0 };
    mesh_buf text = { 0 };
    bool good = fstat(part->fd, &st) == 0;
    const uint64_t size = (uint64_t)st.st_size;
    mesh_buf_printf(&text, SIZE_FORMAT, size);
    for (uint64_t at = 0; good && at < size; at += EDGE_MEDIA_SUM_BLOCK) {
        good = hash_block(part->fd, at, size, (char *)mesh_buf_grow(&text, HASH_LINE));
    }
    part->sum = mesh_buf_slice(&text);
    mesh_err err = good ? edge_media_dir_finish(dir, id, part) : MESH_IO;
    edge_media_dir_drop(dir, part);
    mesh_buf_fini(&text);
    return err;
}

void edge_media_sum_note_size(const edge_media_dir *dir, const char *id, uint64_t size)
{
    char name[EDGE_MEDIA_NAME_SIZE], line[SIZE_LINE + 1];
    edge_media_dir_path(id, EDGE_MEDIA_SUM, name);
    snprintf(line, sizeof line, SIZE_FORMAT, size);
    int fd = openat(dir->fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        if (write(fd, line, SIZE_LINE) != SIZE_LINE) {
            (void)unlinkat(dir->fd, name, 0);
        }
        (void)close(fd);
    }
}

/* ---- reading ---- */

static bool is_out_of_resources(void)
{
    return errno == EMFILE || errno == ENFILE || errno == ENOMEM;
}

/* Reads the text of a sum into `reader`, if it is well-formed. Returns the size that it states. */
static uint64_t read_sum(int fd, edge_media_reader *reader)
{
    char line[SIZE_LINE + 1] = "";
    struct stat st;
    if (fstat(fd, &st) != 0 || pread(fd, line, SIZE_LINE, 0) != SIZE_LINE ||
        strspn(line, "0123456789") != SIZE_LINE - 1) {
        return 0;
    }
    const uint64_t size = strtoull(line, NULL, 10);
    const uint64_t blocks = size / EDGE_MEDIA_SUM_BLOCK + (size % EDGE_MEDIA_SUM_BLOCK != 0);
    const size_t length = (size_t)st.st_size;
    if ((length == SIZE_LINE || length == SIZE_LINE + blocks * HASH_LINE) &&
        pread(fd, mesh_buf_grow(&reader->sum, length), length, 0) != st.st_size) {
        mesh_buf_fini(&reader->sum);
    }
    reader->verified_at = (mesh_ms)st.st_mtim.tv_sec * 1000;
    return size;
}

edge_media_health edge_media_sum_open(const edge_media_dir *dir, const char *id, edge_media_reader *reader)
{
    char name[EDGE_MEDIA_NAME_SIZE];
    uint64_t size = 0;
    *reader = (edge_media_reader){ .fd = -1 };
    /* The sum first: an upload may complete between the two calls. */
    edge_media_dir_path(id, EDGE_MEDIA_SUM, name);
    int fd = openat(dir->fd, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd >= 0) {
        size = read_sum(fd, reader);
        (void)close(fd);
    } else if (is_out_of_resources()) {
        return EDGE_MEDIA_UNCHECKED;
    }
    const bool has_sum = reader->sum.size > 0;
    errno = 0;
    mesh_err err = edge_media_dir_read(dir, id, &reader->fd, &reader->size);
    if (err == MESH_NOT_FOUND) {
        return has_sum ? EDGE_MEDIA_MISSING : EDGE_MEDIA_ABSENT;
    }
    if (err != MESH_OK) {
        return has_sum && !is_out_of_resources() ? EDGE_MEDIA_UNREADABLE : EDGE_MEDIA_UNCHECKED;
    }
    if (has_sum && reader->size < size) {
        return EDGE_MEDIA_TRUNCATED;
    }
    return edge_media_sum_has_hashes(reader) && reader->size > size ? EDGE_MEDIA_ALTERED : EDGE_MEDIA_INTACT;
}

bool edge_media_sum_has_hashes(const edge_media_reader *reader)
{
    return reader->sum.size > SIZE_LINE;
}

edge_media_health edge_media_sum_verify(const edge_media_reader *reader, uint64_t *at)
{
    char line[HASH_LINE];
    const uint64_t block = *at / EDGE_MEDIA_SUM_BLOCK;
    if (!edge_media_sum_has_hashes(reader) || *at >= reader->size) {
        *at = reader->size;
        return EDGE_MEDIA_INTACT;
    }
    if (!hash_block(reader->fd, block * EDGE_MEDIA_SUM_BLOCK, reader->size, line)) {
        return EDGE_MEDIA_UNREADABLE;
    }
    *at = mesh_min((block + 1) * EDGE_MEDIA_SUM_BLOCK, reader->size);
    const uint8_t *expected = reader->sum.data + SIZE_LINE + block * HASH_LINE;
    return memcmp(line, expected, HASH_LINE) == 0 ? EDGE_MEDIA_INTACT : EDGE_MEDIA_ALTERED;
}

void edge_media_sum_close(edge_media_reader *reader)
{
    if (reader->fd >= 0) {
        (void)close(reader->fd);
    }
    mesh_buf_fini(&reader->sum);
    reader->fd = -1;
}
