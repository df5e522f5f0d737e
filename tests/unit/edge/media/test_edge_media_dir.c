/* Tests file storage in a directory: incomplete uploads, garbage collection, a full disk and incorrect clocks. */
#include "edge/media/media_clock.h"
#include "edge/media/media_damage.h"
#include "edge/media/media_reservations.h"
#include "edge/media/media_resume.h"
#include "edge/media/media_usage.h"
#include "edge/media/media_verified.h"
#include "mesh/base/alloc.h"
#include "tests/fixtures/fake_clock.h"
#include "tests/fixtures/fixture.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#define HOUR ((mesh_ms)3600 * 1000)
#define ID "6b2c36af9098423e2de53e654019f91f" /* its first 8 digits are the creation time, MADE */
#define MADE ((mesh_ms)0x6b2c36af * 1000)

typedef struct place {
    char path[64];
    edge_media_dir dir;
} place;

static void end(void *arg)
{
    place *p = arg;
    char command[128];
    edge_media_dir_close(&p->dir);
    snprintf(command, sizeof command, "rm -r %s", p->path);
    assert_int_equal(system(command), 0);
    free(p);
}

static place *begin(void)
{
    place *p = mesh_alloc(sizeof *p);
    strcpy(p->path, "/tmp/parley-media-XXXXXX");
    assert_non_null(mkdtemp(p->path));
    assert_int_equal(edge_media_dir_open(p->path, &p->dir), MESH_OK);
    p->dir.trash_ms = 35 * 24 * HOUR;
    fixture_keep(p, end);
    return p;
}

static bool is_there(const place *p, const char *name)
{
    return faccessat(p->dir.fd, name, F_OK, 0) == 0;
}

static void put(const place *p, const char *bytes)
{
    edge_media_part part;
    assert_int_equal(edge_media_dir_begin(&p->dir, ID, strlen(bytes), &part), MESH_OK);
    assert_true(is_there(p, part.name));
    assert_int_equal(write(part.fd, bytes, strlen(bytes)), strlen(bytes));
    assert_int_equal(edge_media_sum_finish(&p->dir, ID, &part), MESH_OK);
    assert_int_equal(part.fd, -1);
    assert_false(is_there(p, part.name));
}

/* Records that a message with this client_msg_id references the file. */
static void add_reference(const place *p, const char *client_msg_id)
{
    edge_media_use use = { .id = ID, .chat = { "default/g" }, .sender = { "default/ann" } };
    snprintf(use.client_msg_id, sizeof use.client_msg_id, "%s", client_msg_id);
    assert_int_equal(edge_media_usage_add(&p->dir, &use), MESH_OK);
}

/* Appends a raw line to the usage file, such as one in the format of earlier releases. */
static void append_usage_line(const place *p, const char *line)
{
    assert_int_equal(edge_media_dir_append(&p->dir, ID, EDGE_MEDIA_NAMED, line), MESH_OK);
}

static void expect_file(const place *p, const char *bytes)
{
    int fd;
    uint64_t size;
    char got[32] = "";
    assert_int_equal(edge_media_dir_read(&p->dir, ID, &fd, &size), MESH_OK);
    assert_int_equal(size, strlen(bytes));
    assert_int_equal(read(fd, got, sizeof got), size);
    assert_string_equal(got, bytes);
    close(fd);
}

static size_t sweep(const place *p, mesh_ms wall)
{
    size_t n = 0;
    for (unsigned subdir = 0; subdir < EDGE_MEDIA_SUBDIRS; subdir++) {
        n += edge_media_usage_sweep(&p->dir, subdir, wall);
    }
    return n;
}

TEST(edges_share_one_key)
{
    edge_media_dir other;
    place *p = begin();
    assert_int_equal(edge_media_dir_open(p->path, &other), MESH_OK);
    assert_memory_equal(other.key, p->dir.key, EDGE_MEDIA_KEY);
    edge_media_dir_close(&other);
    assert_int_equal(edge_media_dir_open("/dev/null/x", &other), MESH_NOT_FOUND);
}

TEST(file_appears_atomically_and_is_immutable)
{
    int fd;
    uint64_t size;
    edge_media_part half;
    place *p = begin();
    assert_int_equal(edge_media_dir_begin(&p->dir, ID, 5, &half), MESH_OK);
    assert_int_equal(edge_media_dir_read(&p->dir, ID, &fd, &size), MESH_NOT_FOUND);
    put(p, "first");
    put(p, "other"); /* a second upload to the same URL */
    expect_file(p, "first");
    edge_media_dir_drop(&p->dir, &half);
    assert_false(is_there(p, half.name));
}

TEST(unreferenced_file_is_deleted_after_a_day)
{
    place *p = begin();
    put(p, "cat");
    assert_int_equal(sweep(p, MADE + 25 * HOUR), 0);
    assert_int_equal(sweep(p, MADE + 25 * HOUR + 1), 1);
    assert_false(is_there(p, "1f/" ID));
    add_reference(p, "m1"); /* the reference may precede the upload */
    put(p, "cat");
    assert_int_equal(sweep(p, MADE + 10000 * HOUR), 0);
    expect_file(p, "cat");
}

/* A usage file lists the messages that reference a file. Earlier releases wrote two lines per message. The first,
 * written on sending, was "?". The second was "-" for a rejected message, or the chat and seq for a stored one. */
TEST(usage_records_of_earlier_releases_are_honored)
{
    edge_media_metadata file;
    place *p = begin();
    put(p, "cat");
    append_usage_line(p, "?\n");
    append_usage_line(p, "?\n");
    append_usage_line(p, "-\n");
    /* Two messages were sent and only one was rejected. The other may have been stored, so the file is kept. */
    assert_int_equal(sweep(p, MADE + 10000 * HOUR), 0);
    append_usage_line(p, "-\n");
    assert_int_equal(sweep(p, MADE + 25 * HOUR), 0);
    assert_int_equal(sweep(p, MADE + 25 * HOUR + 1), 1);
    sweep(p, MADE + 25 * HOUR + 1);
    assert_false(is_there(p, "1f/" ID ".named"));

    put(p, "cat");
    append_usage_line(p, "?\n");
    append_usage_line(p, "\ndefault/g 7\n"); /* exactly as earlier releases wrote it */
    add_reference(p, "m1");
    assert_int_equal(sweep(p, MADE + 10000 * HOUR), 0);
    expect_file(p, "cat");
    edge_media_usage_read(&p->dir, ID, 0, &file);
    assert_true(file.exists && !file.is_unreadable && file.n_uses == 2);
    assert_int_equal(file.uses[0].seq, 7);
    assert_int_equal(file.uses[1].seq, 0);
    assert_string_equal(file.uses[1].client_msg_id, "m1");
}

/* A later release or a full disk can leave lines in a usage file that cannot be parsed. Which messages use the file is
 * then unknown, so it must be kept. */
TEST(unreadable_usage_lines_keep_the_file)
{
    static const char *const broken[] = {
        "default/g", "g 7\n", "default/g x\n", "default/g 0\n", "default/g default/ann m 1\n", "default/g ann m\n"
    };
    for (size_t i = 0; i < sizeof broken / sizeof *broken; i++) {
        edge_media_use uses[4];
        place *p = begin();
        put(p, "cat");
        add_reference(p, "m1");
        append_usage_line(p, broken[i]);
        assert_int_equal(sweep(p, MADE + 10000 * HOUR), 0);
        assert_int_equal(edge_media_usage_due(&p->dir, 0x1f, MADE + 10000 * HOUR, uses, 4), 0);
    }
}

TEST(usage_records_are_read_in_batches)
{
    enum { ALL = 3 * EDGE_MEDIA_USES + 5 };
    edge_media_metadata file;
    place *p = begin();
    char id[MESH_ID_MAX + 1];
    for (int i = 0; i < ALL; i++) {
        snprintf(id, sizeof id, "%064d", i);
        add_reference(p, id);
    }
    uint64_t from = 0;
    int n = 0;
    do {
        edge_media_usage_read(&p->dir, ID, from, &file);
        assert_false(file.is_unreadable);
        for (size_t i = 0; i < file.n_uses; i++) {
            assert_int_equal(atoi(file.uses[i].client_msg_id), n++);
            from = file.uses[i].next;
        }
    } while (file.n_uses > 0);
    assert_int_equal(n, ALL);
}

TEST(missing_file_keeps_its_references_and_can_be_put_back)
{
    place *p = begin();
    add_reference(p, "m1");
    sweep(p, MADE + 48 * HOUR);
    put(p, "cat");
    assert_int_equal(sweep(p, MADE + 49 * HOUR), 0);
}

TEST(expired_file_is_deleted_with_its_usage_records)
{
    place *p = begin();
    p->dir.keep_ms = 48 * HOUR;
    put(p, "cat");
    add_reference(p, "m1");
    assert_int_equal(sweep(p, MADE + 48 * HOUR), 0);
    assert_int_equal(sweep(p, MADE + 48 * HOUR + 1), 1);
    sweep(p, MADE + 48 * HOUR + 1);
    assert_false(is_there(p, "1f/" ID ".named"));
    assert_true(is_there(p, "key"));
}

/* Collects, from all subdirectories, the references to files that are due for the daily check of whether their messages
 * still exist. */
static size_t due(const place *p, mesh_ms wall, edge_media_use *uses, size_t max)
{
    size_t n = 0;
    for (unsigned subdir = 0; subdir < EDGE_MEDIA_SUBDIRS; subdir++) {
        n += edge_media_usage_due(&p->dir, subdir, wall, uses + n, max - n);
    }
    return n;
}

TEST(file_is_deleted_days_after_its_last_message)
{
    edge_media_use uses[4];
    place *p = begin();
    mesh_ms now = mesh_clock_now().wall; /* usage records are dated by the file system's real clock */
    now = (now > MADE ? now : MADE) + 48 * HOUR;
    put(p, "cat");
    add_reference(p, "m1");
    add_reference(p, "m2");
    assert_int_equal(due(p, now - 30 * HOUR, uses, 4), 0);
    /* A file's references are returned all together or not at all, and this file's two do not fit. */
    assert_int_equal(due(p, now, uses, 1), 0);
    assert_int_equal(due(p, now, uses, 4), 2);
    assert_string_equal(uses[0].id, ID);
    assert_string_equal(uses[0].chat.s, "default/g");
    assert_string_equal(uses[0].sender.s, "default/ann");
    assert_string_equal(uses[0].client_msg_id, "m1");
    assert_string_equal(uses[1].client_msg_id, "m2");

    assert_false(edge_media_usage_settle(&p->dir, ID, false, now));
    assert_int_equal(due(p, now + EDGE_MEDIA_CHECK_MS - 1000, uses, 4), 0);
    assert_int_equal(due(p, now + EDGE_MEDIA_CHECK_MS, uses, 4), 2);
    /* The previous check found the file's messages missing. Now a message exists again, as after a restore from
     * backup. */
    assert_false(edge_media_usage_settle(&p->dir, ID, true, now + EDGE_MEDIA_CHECK_MS));
    mesh_ms gone = now + p->dir.trash_ms;
    assert_false(edge_media_usage_settle(&p->dir, ID, false, gone));
    expect_file(p, "cat");
    assert_true(edge_media_usage_settle(&p->dir, ID, false, gone + p->dir.trash_ms));
    assert_int_equal(sweep(p, gone + p->dir.trash_ms), 0);
    assert_false(is_there(p, "1f/" ID) || is_there(p, "1f/" ID ".named") || is_there(p, "1f/" ID ".gone"));
}

/* More files are due for a check than fit in one batch. Successive batches must not keep picking the same files. */
TEST(every_due_file_is_eventually_checked)
{
    enum { FILES = 9, AT_ONCE = 2 };
    edge_media_use uses[AT_ONCE];
    unsigned seen = 0;
    place *p = begin();
    mesh_ms now = mesh_clock_now().wall + 48 * HOUR;
    for (unsigned i = 0; i < FILES; i++) {
        edge_media_use use = { .id = ID, .chat = { "default/g" }, .sender = { "default/ann" } };
        edge_media_part part;
        use.id[10] = use.client_msg_id[0] = (char)('0' + i);
        assert_int_equal(edge_media_dir_begin(&p->dir, use.id, 0, &part), MESH_OK);
        assert_int_equal(edge_media_dir_finish(&p->dir, use.id, &part), MESH_OK);
        assert_int_equal(edge_media_usage_add(&p->dir, &use), MESH_OK);
    }
    for (unsigned i = 0; i < FILES; i += AT_ONCE) { /* In each round, all files are due for a check again. */
        now += EDGE_MEDIA_CHECK_MS;
        size_t n = due(p, now, uses, AT_ONCE);
        assert_int_equal(n, AT_ONCE);
        while (n-- > 0) {
            seen |= 1u << (uses[n].client_msg_id[0] - '0');
            (void)edge_media_usage_settle(&p->dir, uses[n].id, true, now);
        }
    }
    assert_int_equal(seen, (1u << FILES) - 1);
}

TEST(abandoned_upload_is_deleted_after_an_hour)
{
    edge_media_part part;
    struct stat st;
    place *p = begin();
    assert_int_equal(edge_media_dir_begin(&p->dir, ID, 5, &part), MESH_OK);
    assert_int_equal(fstat(part.fd, &st), 0);
    mesh_ms last = (mesh_ms)st.st_mtim.tv_sec * 1000;
    assert_int_equal(sweep(p, last + HOUR), 0);
    assert_int_equal(sweep(p, last + HOUR + 1), 1);
    edge_media_dir_drop(&p->dir, &part);
}

TEST(unrelated_files_are_not_deleted)
{
    place *p = begin();
    put(p, "cat");
    close(openat(p->dir.fd, "1f/notes.txt", O_CREAT | O_WRONLY, 0600));
    assert_int_equal(sweep(p, MADE + 10000 * HOUR), 1);
    assert_true(is_there(p, "1f/notes.txt"));
}

TEST(upload_is_rejected_if_the_disk_is_nearly_full)
{
    edge_media_part part;
    place *p = begin();
    p->dir.free_min = UINT64_C(1) << 60;
    assert_int_equal(edge_media_dir_begin(&p->dir, ID, 5, &part), MESH_NO_SPACE);
    assert_int_equal(part.fd, -1);
    assert_false(is_there(p, "1f"));
}

/* An edge whose clock is off by a month shares the directory with an edge whose clock is correct. */
TEST(one_incorrect_clock_does_not_affect_retention)
{
    const mesh_ms month = 720 * HOUR;
    for (int sign = -1; sign <= 1; sign += 2) {
        const mesh_ms off = sign * month;
        mesh_ms now = MADE, right = 0, wrong = 0;
        place *p = begin();
        assert_int_equal(edge_media_clock_now(&p->dir, 0, now), now);
        for (int i = 0; i < 2 * 720; i++, now += HOUR / 2) {
            right = edge_media_clock_now(&p->dir, i > 0 ? right + HOUR / 2 : 0, now);
            wrong = edge_media_clock_now(&p->dir, i > 0 ? wrong + HOUR / 2 : 0, now + off);
            assert_true(right == now && wrong == now);
        }
        /* The edge with the correct clock stops. The other edge waits three days before it trusts its own, incorrect
         * clock. */
        for (int i = 0; i < 71; i++, now += HOUR) {
            wrong = edge_media_clock_now(&p->dir, wrong + HOUR, now + off);
            assert_true(wrong >= now && wrong < now + 2 * HOUR);
        }
        now += HOUR;
        assert_int_equal(edge_media_clock_now(&p->dir, wrong + 2 * HOUR, now + off), now + off);
    }
}

/* If an edge dated its new files by a clock that is hours behind, another edge that shares the directory would consider
 * them expired. */
TEST(clock_that_is_hours_behind_is_ignored)
{
    place *p = begin();
    for (mesh_ms now = MADE; now < MADE + 100 * HOUR; now += HOUR) {
        assert_int_equal(edge_media_clock_now(&p->dir, now == MADE ? 0 : now, now), now);
        assert_int_equal(edge_media_clock_now(&p->dir, 0, now - 20 * HOUR), now);
    }
}

/* ---- damage ---- */

static edge_media_health check(const place *p)
{
    return edge_media_damage_check(&p->dir, &(edge_media_scan){ .notes_sizes = true, .deadline = MESH_NEVER }, ID);
}

static void overwrite(const place *p, const char *name, const char *bytes)
{
    int fd = openat(p->dir.fd, name, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    assert_int_equal(write(fd, bytes, strlen(bytes)), strlen(bytes));
    close(fd);
}

static place *begin_with_attachment(void)
{
    place *p = begin();
    put(p, "cat");
    add_reference(p, "m1");
    return p;
}

TEST(second_upload_does_not_replace_the_checksums_of_the_first)
{
    place *p = begin_with_attachment();
    put(p, "dog");
    assert_int_equal(
        edge_media_damage_check(&p->dir, &(edge_media_scan){ .is_thorough = true, .deadline = MESH_NEVER }, ID),
        EDGE_MEDIA_INTACT);
}

TEST(checksums_are_verified_when_they_are_due_and_the_record_stays_until_the_repair)
{
    place *p = begin_with_attachment();
    const struct timespec due[2] = { { .tv_nsec = UTIME_OMIT },
                                     { .tv_sec = (mesh_clock_now().wall - EDGE_MEDIA_DAMAGE_VERIFY_MS) / 1000 } };
    overwrite(p, "1f/" ID, "dog");
    assert_int_equal(check(p), EDGE_MEDIA_INTACT);
    assert_int_equal(utimensat(p->dir.fd, "1f/" ID ".sum", due, 0), 0);
    assert_int_equal(check(p), EDGE_MEDIA_ALTERED);
    assert_int_equal(edge_media_damage_review(&p->dir, &(edge_media_scan){ .deadline = MESH_NEVER }), 1);
    overwrite(p, "1f/" ID, "cat");
    assert_int_equal(edge_media_damage_review(&p->dir, &(edge_media_scan){ .deadline = 0 }), 1);
    assert_int_equal(edge_media_damage_review(&p->dir, &(edge_media_scan){ .deadline = MESH_NEVER }), 0);
    assert_false(edge_media_damage_is_recorded(&p->dir, ID));
}

TEST(file_of_an_earlier_release_is_damaged_only_if_it_shrinks_or_disappears)
{
    place *p = begin_with_attachment();
    assert_int_equal(unlinkat(p->dir.fd, "1f/" ID ".sum", 0), 0);
    assert_int_equal(check(p), EDGE_MEDIA_INTACT);
    overwrite(p, "1f/" ID, "longer");
    assert_int_equal(check(p), EDGE_MEDIA_INTACT);
    overwrite(p, "1f/" ID, "c");
    assert_int_equal(check(p), EDGE_MEDIA_TRUNCATED);
    assert_int_equal(unlinkat(p->dir.fd, "1f/" ID, 0), 0);
    assert_int_equal(check(p), EDGE_MEDIA_MISSING);
}

TEST(malformed_sum_does_not_condemn_its_file)
{
    place *p = begin_with_attachment();
    overwrite(p, "1f/" ID ".sum", "00000000000000000009\nshort");
    assert_int_equal(check(p), EDGE_MEDIA_INTACT);
}

TEST(file_of_a_deleted_message_is_not_missing)
{
    place *p = begin_with_attachment();
    assert_int_equal(unlinkat(p->dir.fd, "1f/" ID, 0), 0);
    assert_int_equal(check(p), EDGE_MEDIA_MISSING);
    assert_false(edge_media_usage_settle(&p->dir, ID, false, MADE + 48 * HOUR));
    assert_int_equal(check(p), EDGE_MEDIA_ABSENT);
    assert_false(edge_media_damage_is_recorded(&p->dir, ID));
    assert_false(edge_media_usage_settle(&p->dir, ID, false, MADE + 47 * HOUR + p->dir.trash_ms));
    assert_true(edge_media_usage_settle(&p->dir, ID, false, MADE + 48 * HOUR + p->dir.trash_ms));
    assert_false(is_there(p, "1f/" ID ".sum"));
}

TEST(sum_that_an_earlier_release_left_behind_is_ignored_and_deleted)
{
    place *p = begin();
    fake_clock_stop((mesh_time){ 1, MADE + 26 * HOUR });
    put(p, "cat");
    assert_int_equal(unlinkat(p->dir.fd, "1f/" ID, 0), 0);
    assert_int_equal(check(p), EDGE_MEDIA_ABSENT);
    assert_int_equal(sweep(p, MADE + 26 * HOUR), 0);
    assert_false(is_there(p, "1f/" ID ".sum"));
}

TEST(unfinished_resumable_upload_is_kept_until_its_reference_expires)
{
    place *p = begin();
    edge_media_part part;
    assert_int_equal(edge_media_resume_open(&p->dir, ID, 5, &part), MESH_OK);
    edge_media_dir_drop(&p->dir, &part);
    assert_int_equal(edge_media_usage_sweep(&p->dir, 0x1f, MADE + 25 * HOUR), 0);
    assert_true(is_there(p, part.name));
    assert_int_equal(edge_media_usage_sweep(&p->dir, 0x1f, MADE + 25 * HOUR + 1), 1);
    assert_false(is_there(p, part.name));
}

TEST(resumable_upload_takes_only_the_bytes_that_it_lacks)
{
    place *p = begin();
    edge_media_part one, two;
    char text[8] = "";
    assert_int_equal(edge_media_resume_open(&p->dir, ID, 5, &one), MESH_OK);
    assert_int_equal(edge_media_resume_open(&p->dir, ID, 5, &two), MESH_OK);
    const mesh_slice abc = { (const uint8_t *)"abc", 3 }, xyz = { (const uint8_t *)"xyz", 3 };
    assert_int_equal(edge_media_resume_write(&p->dir, &one, 0, abc), MESH_OK);
    assert_int_equal(edge_media_resume_write(&p->dir, &two, 4, xyz), MESH_NOT_FOUND);
    assert_int_equal(flock(one.fd, LOCK_EX), 0); /* as by an edge that stalls during a write */
    assert_int_equal(edge_media_resume_write(&p->dir, &two, 1, xyz), MESH_AGAIN);
    edge_media_dir_drop(&p->dir, &one);
    assert_int_equal(edge_media_resume_write(&p->dir, &two, 1, xyz), MESH_OK);
    assert_int_equal(pread(two.fd, text, sizeof text - 1, 0), 4);
    assert_string_equal(text, "abcz");
    edge_media_dir_drop(&p->dir, &two);
}

static ino_t failing_inode; /* the next sync of this file fails */

int fdatasync(int fd)
{
    struct stat st;
    if (fstat(fd, &st) == 0 && st.st_ino == failing_inode) {
        failing_inode = 0;
        errno = EIO;
        return -1;
    }
    return (int)syscall(SYS_fdatasync, fd);
}

TEST(resumable_upload_starts_again_after_a_failed_sync)
{
    place *p = begin();
    edge_media_part part;
    struct stat st;
    uint64_t offset;
    assert_int_equal(edge_media_resume_open(&p->dir, ID, 3, &part), MESH_OK);
    assert_int_equal(edge_media_resume_write(&p->dir, &part, 0, (mesh_slice){ (const uint8_t *)"abc", 3 }), MESH_OK);
    assert_int_equal(fstat(part.fd, &st), 0);
    edge_media_dir_drop(&p->dir, &part);
    failing_inode = st.st_ino;
    assert_int_equal(edge_media_resume_offset(&p->dir, ID, 3, &offset), MESH_IO);
    assert_int_equal(edge_media_resume_offset(&p->dir, ID, 3, &offset), MESH_OK);
    assert_int_equal(offset, 0);
}

/* ---- space for resumable uploads ---- */

#define MIB ((uint64_t)1024 * 1024)

static const char *const UPLOADS[] = { ID, "6b2c36af9098423e2de53e654019f91a", "6b2c36af9098423e2de53e654019f91b",
                                       "6b2c36af9098423e2de53e654019f91c" };
static uint64_t disk_size = UINT32_MAX; /* of a disk that has only these uploads on it */

static uint64_t space_of(int dir, const char *id)
{
    char name[EDGE_MEDIA_NAME_SIZE];
    struct stat st;
    edge_media_dir_path(id, EDGE_MEDIA_RESUMABLE, name);
    return fstatat(dir, name, &st, 0) == 0 ? (uint64_t)st.st_blocks * 512 : 0;
}

/* Writes one byte of an upload of 1 MiB, in a request of its own. */
static mesh_err send_byte(const place *p, const char *id, uint64_t at)
{
    edge_media_part part;
    mesh_err err = edge_media_resume_open(&p->dir, id, MIB, &part);
    if (err == MESH_OK) {
        err = edge_media_resume_write(&p->dir, &part, at, (mesh_slice){ (const uint8_t *)"x", 1 });
    }
    edge_media_dir_drop(&p->dir, &part);
    return err;
}

static uint64_t offset_of(const place *p)
{
    uint64_t offset;
    assert_int_equal(edge_media_resume_offset(&p->dir, ID, MIB, &offset), MESH_OK);
    return offset;
}

int fstatvfs(int fd, struct statvfs *fs)
{
    *fs = (struct statvfs){ .f_frsize = 1, .f_bavail = disk_size };
    for (size_t i = 0; i < sizeof UPLOADS / sizeof *UPLOADS; i++) {
        fs->f_bavail -= space_of(fd, UPLOADS[i]);
    }
    return 0;
}

static void enlarge_disk(void *unused)
{
    (void)unused;
    disk_size = UINT32_MAX;
}

static place *begin_with_room_for_two(void)
{
    disk_size = 5 * MIB / 2;
    fixture_keep(&disk_size, enlarge_disk);
    return begin();
}

TEST(resumable_uploads_that_fit_continue_and_the_others_store_nothing)
{
    place *p = begin_with_room_for_two();
    for (uint64_t at = 0; at < 2; at++) {
        assert_int_equal(send_byte(p, UPLOADS[0], at), MESH_OK);
        assert_int_equal(send_byte(p, UPLOADS[1], at), MESH_OK);
        assert_int_equal(send_byte(p, UPLOADS[2], 0), MESH_NO_SPACE);
        assert_int_equal(send_byte(p, UPLOADS[3], 0), MESH_NO_SPACE);
    }
    assert_int_equal(space_of(p->dir.fd, UPLOADS[2]) + space_of(p->dir.fd, UPLOADS[3]), 0);
    assert_int_equal(offset_of(p), 2);
}

TEST(next_request_gives_up_its_space_when_less_than_the_minimum_is_free)
{
    place *p = begin_with_room_for_two();
    p->dir.free_min = MIB;
    assert_int_equal(send_byte(p, ID, 0), MESH_OK);
    disk_size -= MIB;
    assert_int_equal(send_byte(p, ID, 1), MESH_NO_SPACE);
    assert_true(space_of(p->dir.fd, ID) < MIB);
    assert_int_equal(offset_of(p), 1);
}

TEST(open_request_needs_its_space_again_after_a_release)
{
    place *p = begin_with_room_for_two();
    edge_media_part part;
    const mesh_slice byte = { (const uint8_t *)"x", 1 };
    assert_int_equal(edge_media_resume_open(&p->dir, ID, MIB, &part), MESH_OK);
    edge_media_resume_release(&p->dir, ID, 0);
    assert_int_equal(send_byte(p, UPLOADS[1], 0), MESH_OK);
    assert_int_equal(send_byte(p, UPLOADS[2], 0), MESH_OK);
    assert_int_equal(edge_media_resume_write(&p->dir, &part, 0, byte), MESH_NO_SPACE);
    edge_media_resume_release(&p->dir, UPLOADS[1], 1);
    assert_int_equal(edge_media_resume_write(&p->dir, &part, 0, byte), MESH_OK);
    assert_true(space_of(p->dir.fd, ID) >= MIB);
    edge_media_dir_drop(&p->dir, &part);
}

TEST(upload_that_has_grown_through_another_edge_keeps_its_space)
{
    place *p = begin();
    assert_int_equal(send_byte(p, ID, 0), MESH_OK);
    assert_int_equal(send_byte(p, ID, 1), MESH_OK);
    edge_media_resume_release(&p->dir, ID, 1);
    assert_true(space_of(p->dir.fd, ID) >= MIB);
    edge_media_resume_release(&p->dir, ID, 2);
    assert_true(space_of(p->dir.fd, ID) < MIB);
    assert_int_equal(offset_of(p), 2);
}

TEST(sweep_releases_the_space_that_a_crashed_edge_has_reserved)
{
    place *p = begin();
    const struct timespec written[2] = { { .tv_sec = MADE / 1000 }, { .tv_sec = MADE / 1000 } };
    assert_int_equal(send_byte(p, ID, 0), MESH_OK);
    assert_int_equal(utimensat(p->dir.fd, "1f/" ID EDGE_MEDIA_RESUMABLE, written, 0), 0);
    assert_int_equal(sweep(p, MADE + HOUR), 0);
    assert_true(space_of(p->dir.fd, ID) >= MIB);
    assert_int_equal(sweep(p, MADE + HOUR + 1), 0);
    assert_true(space_of(p->dir.fd, ID) < MIB);
}

TEST(release_does_not_renew_bytes_from_before_the_start_of_the_host)
{
    place *p = begin();
    const struct timespec written[2] = { { .tv_sec = 1 }, { .tv_sec = 1 } };
    assert_int_equal(send_byte(p, ID, 0), MESH_OK);
    assert_int_equal(utimensat(p->dir.fd, "1f/" ID EDGE_MEDIA_RESUMABLE, written, 0), 0);
    edge_media_resume_release(&p->dir, ID, 1);
    assert_int_equal(offset_of(p), 0);
}

TEST(edge_tracks_a_limited_number_of_reservations_and_releases_them_when_it_stops)
{
    place *p = begin();
    edge_media_reservations *reservations = edge_media_reservations_new(NULL, &p->dir);
    for (unsigned i = 1; i < EDGE_MEDIA_RESERVATIONS_MAX; i++) {
        char id[EDGE_MEDIA_ID + 1];
        snprintf(id, sizeof id, "%032x", i);
        edge_media_reservations_renew(reservations, id, 0, 0);
    }
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(send_byte(p, UPLOADS[i], 0), MESH_OK);
        edge_media_reservations_renew(reservations, UPLOADS[i], 1, 0);
    }
    edge_media_reservations_destroy(&reservations);
    assert_true(space_of(p->dir.fd, UPLOADS[0]) < MIB);
    assert_true(space_of(p->dir.fd, UPLOADS[1]) >= MIB);
}

/* ---- recent verifications ---- */

static edge_media_health read_start(edge_media_verified *cache, const char *id, const edge_media_reader *reader)
{
    uint64_t at = 0;
    const edge_media_health health = edge_media_verified_check(cache, id, reader, &at, 0);
    assert_int_equal(at, reader->size);
    return health;
}

TEST(oldest_verification_is_forgotten_at_the_limit)
{
    place *p = begin();
    edge_media_reader reader;
    edge_media_verified *cache = edge_media_verified_new();
    char id[EDGE_MEDIA_ID + 1];
    put(p, "cat");
    assert_int_equal(edge_media_sum_open(&p->dir, ID, &reader), EDGE_MEDIA_INTACT);
    assert_int_equal(read_start(cache, ID, &reader), EDGE_MEDIA_INTACT);
    for (unsigned i = EDGE_MEDIA_VERIFIED_MAX; i > 0; i--) {
        snprintf(id, sizeof id, "%032x", i);
        assert_int_equal(read_start(cache, id, &reader), EDGE_MEDIA_INTACT);
    }
    reader.sum.data[reader.sum.size - 2] ^= 1; /* from now on, hashing the block fails */
    snprintf(id, sizeof id, "%032x", EDGE_MEDIA_VERIFIED_MAX);
    assert_int_equal(read_start(cache, id, &reader), EDGE_MEDIA_INTACT);
    assert_int_equal(read_start(cache, ID, &reader), EDGE_MEDIA_ALTERED);
    assert_int_equal(read_start(cache, ID, &reader), EDGE_MEDIA_ALTERED);
    edge_media_sum_close(&reader);
    edge_media_verified_destroy(&cache);
}
