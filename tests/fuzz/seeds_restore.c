/* Seeds for fuzz_restore.c: two shards that were backed up at different times. */
#include "store.pb-c.h"
#include "tests/fuzz/restore.h"
#include "tests/fuzz/seeds.h"

static void chunk_row(mesh_buf *out, fuzz_restore_row row, const void *message)
{
    const char head = (char)row;
    mesh_buf packed = { 0 };
    mesh_wire_pack(message, &packed);
    seeds_chunk(out, &head, packed.data, packed.size);
    mesh_buf_fini(&packed);
}

static void chunk_applied(mesh_buf *out, fuzz_restore_row row)
{
    Store__TrustedTime time = STORE__TRUSTED_TIME__INIT;
    time.trusted_ms = 1700000000000;
    Store__AppliedRow applied = STORE__APPLIED_ROW__INIT;
    applied.index = applied.term = 9;
    applied.level = STORE_GROUP_LEVEL;
    applied.trusted_time = &time;
    chunk_row(out, row, &applied);
}

static void chunk_chat(mesh_buf *out, uint32_t last_seq)
{
    Store__ChatRow chat = STORE__CHAT_ROW__INIT;
    chat.member_count = 1;
    Store__Span span = STORE__SPAN__INIT;
    span.from = 1;
    Store__MemberRow member = STORE__MEMBER_ROW__INIT;
    member.spans = (Store__Span *[]){ &span };
    member.n_spans = 1;
    member.read_seq = member.read_count = member.cleared_seq = member.guest_version = last_seq - 1;
    chunk_applied(out, FUZZ_RESTORE_APPLIED_0);
    chunk_row(out, FUZZ_RESTORE_CHAT, &chat);
    chunk_row(out, FUZZ_RESTORE_MEMBER, &member);
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    for (entry.count = 1; entry.count <= last_seq; entry.count++) {
        chunk_row(out, FUZZ_RESTORE_ENTRY, &entry);
    }
}

static void chunk_user(mesh_buf *out, uint32_t last_seq)
{
    Store__UserRow user = STORE__USER_ROW__INIT;
    Store__UserChatRow position = STORE__USER_CHAT_ROW__INIT;
    position.last_seq = position.count = last_seq;
    Mesh__ChatState state = MESH__CHAT_STATE__INIT;
    state.read_seq = state.read_count = state.cleared_seq = user.guest_version = last_seq - 1;
    Mesh__StateItem item = MESH__STATE_ITEM__INIT;
    item.chat = &state;
    chunk_applied(out, FUZZ_RESTORE_APPLIED_1);
    chunk_row(out, FUZZ_RESTORE_USER, &user);
    chunk_row(out, FUZZ_RESTORE_USER_CHAT, &position);
    chunk_row(out, FUZZ_RESTORE_STATE, &item);
}

void seeds_restores(const char *dir, mesh_buf *out)
{
    seeds_begin(dir, "restore");
    chunk_chat(out, 2);
    chunk_user(out, 4);
    seeds_put_buf(out);
    chunk_chat(out, 4);
    chunk_user(out, 2);
    seeds_put_buf(out);
}
