/* Tests the size limits of responses and requests: pages by bytes and by rows, previews and field lengths. */
#include "store/apply/model/chat.h"
#include "store/apply/model/fsm_state.h"
#include "tests/fixtures/store/store.h"

#define GROUP "g1"

static char *filled(harness *r, size_t n)
{
    char *text = mesh_arena_alloc(r->arena, n + 1);
    memset(text, 'x', n);
    return text;
}

static Mesh__History history_request(uint64_t after, uint64_t before, uint64_t around)
{
    Mesh__History h = MESH__HISTORY__INIT;
    h.limit = STORE_PAGE_ROWS + 1;
    h.after = after;
    h.before = before;
    h.around = around;
    h.from_start = after == 0 && before == 0 && around == 0;
    return h;
}

static Mesh__Page *page_of(harness *r, Mesh__History ask)
{
    Mesh__Msg *answer = fixture_history(r, "ann", GROUP, ask);
    ASSERT_KIND(answer, PAGE);
    assert_true(answer->page->n_entries > 0);
    return answer->page;
}

/* ---- pages by bytes ---- */

static size_t bytes_of(Mesh__Entry *const *entries, size_t n)
{
    size_t bytes = 0;
    for (size_t i = 0; i < n; i++) {
        bytes += entries[i]->body.len;
    }
    return bytes;
}

/* Asserts that the page is within the byte limit, and that the next entry would not fit. A page with a single entry may
 * exceed the limit. */
static void assert_fits(const Mesh__Page *page, const size_t *sizes, uint64_t next)
{
    size_t bytes = bytes_of(page->entries, page->n_entries);
    assert_true(page->n_entries == 1 || bytes <= STORE_PAGE_BYTES);
    assert_true(next == 0 || bytes + sizes[next] + 200 * (page->n_entries + 1) > STORE_PAGE_BYTES);
}

enum { ENTRIES = 40 };

/* Creates a group with entries of many sizes. sizes[seq] receives the size of each body. */
static void write_history(harness *r, size_t sizes[ENTRIES + 2])
{
    ASSERT_KIND(fixture_create(r, "ann", GROUP, "c", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    sizes[1] = 0;
    for (uint64_t seq = 2; seq <= ENTRIES; seq++) {
        sizes[seq] = seq % 10 == 5 ? STORE_PAGE_BYTES + 1000 : seq % 7 * 20000 + 10;
        ASSERT_KIND(fixture_post_text(r, "ann", GROUP, fixture_body(r, sizes[seq])), SENT);
    }
}

TEST(history_pages_are_limited_by_bytes)
{
    size_t sizes[ENTRIES + 2];
    harness *r = fixture_ready();
    write_history(r, sizes);
    for (uint64_t at = 0; at < ENTRIES;) { /* forwards */
        Mesh__Page *page = page_of(r, history_request(at, 0, 0));
        for (size_t i = 0; i < page->n_entries; i++) {
            assert_int_equal(page->entries[i]->seq, ++at);
            assert_int_equal(page->entries[i]->body.len, sizes[at]);
        }
        assert_int_equal(page->has_more, at < ENTRIES);
        assert_fits(page, sizes, at < ENTRIES ? at + 1 : 0);
    }
    for (uint64_t at = ENTRIES + 1; at > 1;) { /* backwards */
        Mesh__Page *page = page_of(r, history_request(0, at, 0));
        for (size_t i = page->n_entries; i-- > 0;) {
            assert_int_equal(page->entries[i]->seq, --at);
        }
        assert_int_equal(page->has_more, at > 1);
        assert_fits(page, sizes, at - 1);
    }
    fixture_destroy(r);
}

TEST(pages_around_a_message_are_limited_by_bytes)
{
    size_t sizes[ENTRIES + 2];
    harness *r = fixture_ready();
    write_history(r, sizes);
    for (uint64_t seq = 1; seq <= ENTRIES; seq++) {
        Mesh__Page *page = page_of(r, history_request(0, 0, seq));
        uint64_t first = page->entries[0]->seq;
        uint64_t last = first + page->n_entries - 1;
        assert_in_range(seq, first, last);
        assert_int_equal(page->entries[page->n_entries - 1]->seq, last);
        assert_true(page->n_entries == 1 || bytes_of(page->entries, page->n_entries) <= STORE_PAGE_BYTES);
        assert_int_equal(page->has_more, first > 1);
        assert_int_equal(page->has_more_after, last < ENTRIES);
    }
    fixture_destroy(r);
}

TEST(inbox_pages_are_limited_by_bytes)
{
    size_t sizes[ENTRIES + 2];
    harness *r = fixture_ready();
    fixture_connect(r, "zoe");
    write_history(r, sizes);
    for (uint64_t at = 0; at < ENTRIES;) {
        Mesh__Page *page = page_of(r, history_request(at, 0, 0));
        for (size_t i = 0; i < page->n_entries; i++, at++) {
            Mesh__Msg *answer = fixture_append(r, page->entries[i], at, "zoe");
            ASSERT_KIND(answer, APPENDED);
            assert_int_equal(answer->appended->results[0]->state, MESH__APPEND_STATE__APPEND_DONE);
        }
    }
    for (uint64_t at = 0; at < ENTRIES;) {
        Mesh__InboxPage *page = fixture_inbox(r, "zoe", at, 2 * STORE_PAGE_ROWS);
        assert_int_equal(page->head, ENTRIES);
        assert_true(page->n_entries > 0);
        size_t bytes = 0;
        for (size_t i = 0; i < page->n_entries; i++) {
            assert_int_equal(page->entries[i]->inbox_seq, ++at);
            assert_int_equal(page->entries[i]->entry->seq, at);
            assert_int_equal(page->entries[i]->entry->body.len, sizes[at]);
            bytes += sizes[at];
        }
        assert_true(page->n_entries == 1 || bytes <= STORE_PAGE_BYTES);
        assert_true(at == ENTRIES || bytes + sizes[at + 1] + 200 * (page->n_entries + 1) > STORE_PAGE_BYTES);
    }
    fixture_destroy(r);
}

/* ---- pages by rows ---- */

TEST(history_and_inbox_pages_are_limited_by_rows)
{
    enum { N = 2 * STORE_PAGE_ROWS + 1 };
    harness *r = fixture_ready();
    fixture_connect(r, "zoe");
    ASSERT_KIND(fixture_create(r, "ann", GROUP, "c", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    for (unsigned i = 1; i < N; i++) {
        ASSERT_KIND(fixture_post_text(r, "ann", GROUP, "x"), SENT);
    }
    static const size_t wanted[] = { STORE_PAGE_ROWS, STORE_PAGE_ROWS, 1 };
    uint64_t at = 0;
    for (size_t p = 0; p < 3; p++) {
        Mesh__Page *page = page_of(r, history_request(at, 0, 0));
        assert_int_equal(page->n_entries, wanted[p]);
        assert_int_equal(page->has_more, p < 2);
        for (size_t i = 0; i < page->n_entries; i++, at++) {
            assert_int_equal(page->entries[i]->seq, at + 1);
            ASSERT_KIND(fixture_append(r, page->entries[i], at, "zoe"), APPENDED);
        }
    }
    at = 0;
    for (size_t p = 0; p < 3; p++) {
        Mesh__InboxPage *page = fixture_inbox(r, "zoe", at, p == 0 ? STORE_PAGE_ROWS + 1 : UINT32_MAX);
        assert_int_equal(page->n_entries, wanted[p]);
        at += page->n_entries;
        assert_int_equal(page->entries[page->n_entries - 1]->inbox_seq, at);
    }
    fixture_destroy(r);
}

TEST(member_pages_are_limited_by_rows)
{
    harness *r = fixture_ready();
    char names[(2 * STORE_PAGE_ROWS + 1) * 8] = "";
    size_t at = 0;
    for (unsigned i = 0; i < 2 * STORE_PAGE_ROWS; i++) {
        at += (size_t)snprintf(names + at, sizeof names - at, "u%04u ", i);
    }
    ASSERT_KIND(fixture_create(r, "ann", GROUP, "c", names, MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    static const size_t wanted[] = { STORE_PAGE_ROWS, STORE_PAGE_ROWS, 1 };
    char *last = mesh_arena_strdup(r->arena, "");
    for (size_t p = 0; p < 3; p++) {
        Mesh__Members ask = MESH__MEMBERS__INIT;
        ask.user = fixture_qualify(r, "ann");
        ask.chat = fixture_qualify(r, GROUP);
        ask.limit = p == 0 ? STORE_PAGE_ROWS + 1 : UINT32_MAX;
        ask.after = last;
        MESH_MSG(msg, MEMBERS, members, &ask);
        msg.key = ask.chat;
        Mesh__MemberList *list = fixture_call(r, &msg)->member_list;
        assert_int_equal(list->n_members, wanted[p]);
        assert_int_equal(list->has_more, p < 2);
        assert_true(strcmp(list->members[0]->user, last) > 0);
        last = list->members[list->n_members - 1]->user;
    }
    assert_string_equal(last, "default/u0399");
    fixture_destroy(r);
}

/* ---- chat lists ---- */

enum { CHATS_LIMIT = 100, PREVIEW_BYTES = 256 }; /* as in store/apply/read/read.c */

static Mesh__UserChatPage *user_chats(harness *r, uint64_t before)
{
    Mesh__UserChats ask = MESH__USER_CHATS__INIT;
    ask.user = fixture_qualify(r, "zoe");
    ask.limit = before == 0 ? CHATS_LIMIT + 1 : UINT32_MAX;
    ask.before = before;
    MESH_MSG(msg, USER_CHATS, user_chats, &ask);
    msg.key = ask.user;
    Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, USER_CHAT_PAGE);
    return answer->user_chat_page;
}

TEST(chat_list_pages_are_limited_by_rows)
{
    harness *r = fixture_ready();
    for (unsigned i = 1; i <= 2 * CHATS_LIMIT + 1; i++) {
        char chat[16];
        snprintf(chat, sizeof chat, "c%u", i);
        Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, chat), 1, "ann", "text");
        ASSERT_KIND(fixture_append(r, &entry, 0, "zoe"), APPENDED);
    }
    static const size_t wanted[] = { CHATS_LIMIT, CHATS_LIMIT, 1 };
    uint64_t before = 0;
    uint64_t next = 2 * CHATS_LIMIT + 1;
    for (size_t p = 0; p < 3; p++) {
        Mesh__UserChatPage *page = user_chats(r, before);
        assert_int_equal(page->n_chats, wanted[p]);
        assert_int_equal(page->has_more, p < 2);
        for (size_t i = 0; i < page->n_chats; i++) {
            assert_int_equal(page->chats[i]->inbox_seq, next--);
        }
        before = next + 1;
    }
    fixture_destroy(r);
}

static Mesh__Msg *heads(harness *r, char **chats, size_t n)
{
    Mesh__Heads ask = MESH__HEADS__INIT;
    ask.user = fixture_qualify(r, "ann");
    ask.chats = mesh_arena_alloc(r->arena, n * sizeof *ask.chats);
    ask.n_chats = n;
    for (size_t i = 0; i < n; i++) {
        ask.chats[i] = mesh_arena_alloc(r->arena, sizeof *ask.chats[i]);
        mesh__head_ask__init(ask.chats[i]);
        ask.chats[i]->chat = chats[i];
    }
    MESH_MSG(msg, HEADS, heads, &ask);
    msg.key = chats[0];
    return fixture_call(r, &msg);
}

/* A chat list contains each chat's last message in full until the page reaches its byte limit. The remaining messages
 * are shortened to previews, which end at a character boundary. */
TEST(chat_list_uses_previews_beyond_the_byte_limit)
{
    enum { SIZE = 120000, N = 6, WHOLE = STORE_PAGE_BYTES / SIZE };
    harness *r = fixture_ready();
    char *chats[N];
    for (int i = 0; i < N; i++) {
        char chat[16];
        snprintf(chat, sizeof chat, "g%d", i);
        chats[i] = fixture_qualify(r, chat);
        char *text = fixture_body(r, SIZE);
        /* a 3-byte character that starts at the preview's last byte */
        memcpy(text + PREVIEW_BYTES - 1, "\xe2\x82\xac", 3);
        ASSERT_KIND(fixture_create(r, "ann", chat, chat, "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
        ASSERT_KIND(fixture_post_text(r, "ann", chat, text), SENT);
    }
    Mesh__Msg *answer = heads(r, chats, N);
    ASSERT_KIND(answer, CHAT_LIST);
    assert_int_equal(answer->chat_list->n_chats, N);
    for (size_t i = 0; i < N; i++) {
        assert_int_equal(answer->chat_list->chats[i]->last->body.len, i < WHOLE ? SIZE : PREVIEW_BYTES - 1);
    }
    fixture_destroy(r);
}

TEST(summaries_per_request_are_limited)
{
    harness *r = fixture_ready();
    ASSERT_KIND(fixture_create(r, "ann", GROUP, "c", "", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    char *chats[STORE_PAGE_ROWS + 1];
    for (size_t i = 0; i < STORE_PAGE_ROWS + 1; i++) {
        chats[i] = fixture_qualify(r, GROUP);
    }
    assert_int_equal(heads(r, chats, STORE_PAGE_ROWS)->chat_list->n_chats, STORE_PAGE_ROWS);
    ASSERT_FAULT(heads(r, chats, STORE_PAGE_ROWS + 1), FAULT_MALFORMED);
    fixture_destroy(r);
}

/* ---- fields ---- */

typedef struct fields {
    size_t name, type, n_attachments, ref, file_name, file_type;
} fields;

static Mesh__Msg *send_with(harness *r, fields f)
{
    Mesh__Send send = fixture_send_body(r, "ann", fixture_direct(r, "ann", "bob"), "bob", fixture_id(r), "text");
    Mesh__Attachment a = MESH__ATTACHMENT__INIT;
    a.ref = filled(r, f.ref);
    a.name = filled(r, f.file_name);
    a.content_type = filled(r, f.file_type);
    send.user_name = filled(r, f.name);
    send.content_type = filled(r, f.type);
    send.n_attachments = f.n_attachments;
    send.attachments = mesh_arena_alloc(r->arena, (f.n_attachments + 1) * sizeof *send.attachments);
    for (size_t i = 0; i < f.n_attachments; i++) {
        send.attachments[i] = &a;
    }
    MESH_MSG(msg, SEND, send, &send);
    msg.key = send.chat;
    return fixture_call(r, &msg);
}

/* Tests each limit of mesh/msg/content_check.h at its value and one above. */
TEST(send_fields_are_limited)
{
    harness *r = fixture_ready();
    ASSERT_KIND(send_with(r, (fields){ 256, 255, 1, 1024, 1020, 255 }), SENT);
    ASSERT_KIND(send_with(r, (fields){ 5, 5, 10, 5, 5, 5 }), SENT);
    static const fields beyond[] = { { 257, 5, 1, 5, 5, 5 },  { 5, 256, 1, 5, 5, 5 },  { 5, 5, 11, 5, 5, 5 },
                                     { 5, 5, 1, 1025, 5, 5 }, { 5, 5, 1, 5, 1021, 5 }, { 5, 5, 1, 5, 5, 256 } };
    for (size_t i = 0; i < sizeof beyond / sizeof *beyond; i++) {
        ASSERT_FAULT(send_with(r, beyond[i]), FAULT_INVALID);
    }
    ASSERT_FAULT(fixture_edit(r, "ann", GROUP, "e", MESH__EDIT_OP__EDIT_RENAME, filled(r, 1025)), FAULT_MALFORMED);
    fixture_destroy(r);
}

/* A list of users may have at most MESH_GROUP_MAX + 1 elements; a longer list is malformed. The test checks the members
 * of a new group, and the recipients of an entry that is appended to inboxes. */
TEST(user_lists_are_limited)
{
    harness *r = fixture_ready();
    char *names = mesh_arena_alloc(r->arena, (MESH_GROUP_MAX + 2) * 8);
    size_t at = 0;
    for (unsigned i = 0; i < MESH_GROUP_MAX + 1; i++) {
        at += (size_t)sprintf(names + at, "u%04u ", i);
    }
    Mesh__Entry entry = fixture_entry(r, fixture_qualify(r, GROUP), 1, "ann", "text");
    ASSERT_KIND(fixture_append(r, &entry, 0, names), APPENDED);
    ASSERT_FAULT(fixture_create(r, "ann", GROUP, "c", names, MESH__HISTORY_RULE__HISTORY_ALL), FAULT_TOO_MANY_MEMBERS);
    strcpy(names + at, "zoe ");
    ASSERT_FAULT(fixture_append(r, &entry, 0, names), FAULT_MALFORMED);
    ASSERT_FAULT(fixture_create(r, "ann", GROUP, "c", names, MESH__HISTORY_RULE__HISTORY_ALL), FAULT_MALFORMED);
    fixture_destroy(r);
}
