/* Helpers shared by the libFuzzer targets (fuzz_*.c). */
#include "tests/fuzz/fuzz.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/os/log.h"

#define GROWN_MAX (1040u * 1000) /* largest body that keeps the message below its size limit */

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    (void)argc;
    (void)argv;
    mesh_log_level(MESH_ERROR);
    return freopen("/dev/null", "w", stdout) != NULL ? 0 : 1; /* zconfig prints parse errors to stdout */
}

/* Replaces mesh_log_audit (see fuzz.mk), whose lines ignore the log level and would bury a failure. */
bool discard_audit(int fd, const char *format, ...) __asm__("__wrap_mesh_log_audit");
bool discard_audit(int fd, const char *format, ...)
{
    (void)fd;
    (void)format;
    return true;
}

void fuzz_round_trip(const ProtobufCMessage *message, mesh_arena *arena)
{
    mesh_buf once = { 0 }, twice = { 0 };
    ProtobufCMessage *again;
    mesh_wire_pack(message, &once);
    if (mesh_wire_unpack(message->descriptor, mesh_buf_slice(&once), arena, &again) == MESH_OK) {
        mesh_wire_pack(again, &twice);
        if (twice.size != once.size || memcmp(twice.data, once.data, once.size) != 0) {
            abort();
        }
    } else if (message->n_unknown_fields == 0) {
        abort(); /* a message that was decoded must survive a round trip */
    }
    mesh_buf_fini(&once);
    mesh_buf_fini(&twice);
}

const char *fuzz_file(mesh_slice bytes)
{
    static char path[32];
    static int fd = -1;
    if (fd < 0) {
        fd = memfd_create("fuzz", MFD_CLOEXEC);
        (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    }
    if (fd < 0 || ftruncate(fd, 0) != 0 || pwrite(fd, bytes.data, bytes.size, 0) != (ssize_t)bytes.size) {
        abort();
    }
    return path;
}

const mesh_conf *fuzz_conf_nodes(void)
{
    static mesh_conf *conf;
    static const mesh_node_conf nodes[] = {
        [FUZZ_EDGE] = { .name = "edge1", .role = MESH_EDGE },
        [FUZZ_EDGE_2] = { .name = "edge2", .role = MESH_EDGE },
        [FUZZ_ROUTER] = { .name = "router1", .role = MESH_ROUTER, .endpoint = "inproc://router1" },
        [FUZZ_STORE] = { .name = "store1", .role = MESH_STORE, .endpoint = "inproc://store1" },
        [FUZZ_STORE_2] = { .name = "store2", .role = MESH_STORE, .endpoint = "inproc://store2", .shard = 1 },
        [FUZZ_OPERATOR] = { .name = "operator", .role = MESH_OPERATOR },
    };
    if (conf == NULL) {
        conf = mesh_conf_new();
        fuzz_must(mesh_conf_set(conf, "router.presence_cache_mib", "1")); /* each input allocates it */
        for (size_t i = 0; i < sizeof nodes / sizeof *nodes; i++) {
            if (mesh_conf_add_node(conf, &nodes[i]) != MESH_OK) {
                abort();
            }
        }
    }
    return conf;
}

static Mesh__Entry *entry_of(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_APPEND:
        return msg->append->entry;
    case MESH__MSG__BODY_DELIVER:
        return msg->deliver->entry;
    case MESH__MSG__BODY_LIVE:
        return msg->live->entry;
    case MESH__MSG__BODY_PAGE:
        return msg->page->n_entries > 0 ? msg->page->entries[0] : NULL;
    case MESH__MSG__BODY_INBOX_PAGE:
        return msg->inbox_page->n_entries > 0 ? msg->inbox_page->entries[0]->entry : NULL;
    case MESH__MSG__BODY_CHAT_LIST:
        return msg->chat_list->n_chats > 0 ? msg->chat_list->chats[0]->last : NULL;
    default:
        return NULL;
    }
}

static bool grow_body(ProtobufCBinaryData *body, mesh_arena *arena)
{
    if (body->len < 4 || body->data[0] != 0xfe) {
        return false;
    }
    size_t size = mesh_min(16u * (size_t)(body->data[1] | body->data[2] << 8), GROWN_MAX);
    size_t part = body->len - 3;
    uint8_t *grown = mesh_arena_alloc_uninit(arena, size + 1);
    for (size_t i = 0; i < size; i++) {
        grown[i] = body->data[3 + i % part];
    }
    *body = (ProtobufCBinaryData){ size, grown };
    return true;
}

static bool grow_members(Mesh__ChatCreate *create, mesh_arena *arena)
{
    if (create->n_members != 1 || strcmp(create->members[0], "*") != 0) {
        return false;
    }
    create->n_members = MESH_GROUP_MAX - 1;
    create->members = mesh_arena_alloc(arena, create->n_members * sizeof *create->members);
    for (unsigned i = 0; i < create->n_members; i++) {
        create->members[i] = mesh_arena_alloc(arena, MESH_QID_MAX + 1);
        (void)snprintf(create->members[i], MESH_QID_MAX + 1, "default/%0*u", MESH_ID_MAX, i);
    }
    return true;
}

void fuzz_grow(Mesh__Msg *msg, mesh_slice *packed, mesh_arena *arena)
{
    Mesh__Entry *entry = entry_of(msg);
    bool grown = (entry != NULL && grow_body(&entry->body, arena)) ||
                 (msg->body_case == MESH__MSG__BODY_SEND && grow_body(&msg->send->body, arena)) ||
                 (msg->body_case == MESH__MSG__BODY_CHAT_CREATE && grow_members(msg->chat_create, arena));
    if (grown) {
        size_t size = mesh_wire_size(msg);
        uint8_t *bytes = mesh_arena_alloc_uninit(arena, size);
        mesh_wire_pack_to(msg, bytes, size);
        *packed = (mesh_slice){ bytes, size };
    }
}

static char dir[] = "/dev/shm/parley-fuzz-XXXXXX";

static int remove_entry(const char *path, const struct stat *info, int type, struct FTW *where)
{
    (void)info;
    (void)type;
    (void)where;
    return remove(path);
}

static void remove_dir(void)
{
    (void)nftw(dir, remove_entry, 4, FTW_DEPTH | FTW_PHYS);
}

const char *fuzz_dir(void)
{
    static bool made;
    if (!made && (mkdtemp(dir) == NULL || atexit(remove_dir) != 0)) {
        abort();
    }
    made = true;
    return dir;
}

bool fuzz_drain_to(mesh_out *out, mesh_arena *arena, fuzz_receive *receive, void *arg)
{
    bool any = false;
    mesh_peer peer;
    mesh_buf frame;
    while (mesh_out_take(out, &peer, &frame)) {
        mesh_frame_reader reader;
        Mesh__Msg *msg;
        mesh_slice packed;
        mesh_err err = mesh_frame_open(&reader, mesh_buf_slice(&frame));
        while (err == MESH_OK) {
            mesh_arena_reset(arena);
            err = mesh_frame_next(&reader, arena, &msg, &packed);
            if (err == MESH_OK && receive != NULL) {
                receive(arg, peer, msg, packed);
            }
        }
        if (err != MESH_AGAIN) {
            abort(); /* the core produced a malformed frame */
        }
        mesh_buf_fini(&frame);
        any = true;
    }
    return any;
}

void fuzz_drain(mesh_out *out, mesh_arena *arena)
{
    (void)fuzz_drain_to(out, arena, NULL, NULL);
}

int fuzz_chunk(mesh_slice *rest, mesh_slice *chunk)
{
    if (rest->size < 2) {
        return 0;
    }
    size_t n = (size_t)(rest->data[0] | rest->data[1] << 8);
    rest->data += 2;
    rest->size -= 2;
    n = n < rest->size ? n : rest->size;
    *chunk = (mesh_slice){ rest->data, n };
    rest->data += n;
    rest->size -= n;
    return 1;
}

mesh_slice fuzz_split(mesh_slice *rest, char separator)
{
    const uint8_t *end = memchr(rest->data, separator, rest->size);
    mesh_slice first = { rest->data, end != NULL ? (size_t)(end - rest->data) : rest->size };
    size_t used = first.size + (end != NULL);
    *rest = (mesh_slice){ rest->data + used, rest->size - used };
    return first;
}

mesh_slice fuzz_slice(const char *text)
{
    return (mesh_slice){ (const uint8_t *)text, strlen(text) };
}

char *fuzz_string(mesh_slice bytes, mesh_arena *arena)
{
    return memcpy(mesh_arena_alloc(arena, bytes.size + 1), bytes.data, bytes.size);
}

void fuzz_must(mesh_err err)
{
    if (err != MESH_OK) {
        abort();
    }
}

void fuzz_print_problem(void *arg, const char *what)
{
    (void)arg;
    (void)puts(what);
}
