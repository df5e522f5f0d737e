/* Tests file requests at the edge: access to signed URLs, validation of attachments, and that a file is marked as used
 * before its message is forwarded. */
#include "edge/core/response.h"
#include "edge/handler/handle_media.h"
#include "edge/handler/moderation.h"
#include "edge/limit/load_shed.h"
#include "edge/media/media_marks.h"
#include "edge/session/core_state.h"
#include "tests/fixtures/edge/edge.h"

#include <unistd.h>

typedef struct place {
    char path[64];
    edge_media *media;
} place;

static void end(void *arg)
{
    place *p = arg;
    char command[128];
    edge_media_destroy(&p->media);
    snprintf(command, sizeof command, "rm -r %s", p->path);
    assert_int_equal(system(command), 0);
    free(p);
}

static void begin(world *w)
{
    place *p = mesh_alloc(sizeof *p);
    strcpy(p->path, "/tmp/parley-media-XXXXXX");
    assert_non_null(mkdtemp(p->path));
    assert_int_equal(mesh_conf_set(w->conf, "media.dir", p->path), MESH_OK);
    assert_int_equal(mesh_conf_set(w->conf, "media.types", "image/* application/pdf"), MESH_OK);
    assert_int_equal(edge_media_new(w->conf, &p->media), MESH_OK);
    fixture_keep(p, end);
    edge_handle_media_open(w->core, p->media);
}

/* Copies the value of a string field from the session's output to `to`. */
static const char *field(const char *output, const char *name, char *to, size_t size)
{
    char start[32];
    snprintf(start, sizeof start, "\"%s\":\"", name);
    const char *from = strstr(output, start);
    assert_non_null(from);
    from += strlen(start);
    snprintf(to, size, "%.*s", (int)strcspn(from, "\""), from);
    return to;
}

static void allow_upload(world *w)
{
    const Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_MEMBERS);
    assert_string_equal(ask->members->user, "default/alice");
    assert_string_equal(ask->members->chat, "default/c1");
    assert_int_equal(ask->members->limit, 1);
    Mesh__MemberList list = MESH__MEMBER_LIST__INIT;
    list.chat = (char *)"default/c1";
    MESH_MSG(msg, MEMBER_LIST, member_list, &list);
    answer(w, ROUTER1, ask->corr, &msg);
}

static void upload(world *w, edge_session_id id, char ref[EDGE_MEDIA_REF_SIZE])
{
    send_json(w, id, "{\"id\":5,\"type\":\"upload\",\"chat\":\"c1\",\"content_type\":\"image/png\",\"size\":9}");
    allow_upload(w);
    field(read_output(w, id), "ref", ref, EDGE_MEDIA_REF_SIZE);
}

static void send_file(world *w, edge_session_id id, const char *chat, const char *ref, unsigned size)
{
    send_json(w, id,
              "{\"id\":6,\"type\":\"send\",\"chat\":\"%s\",\"client_msg_id\":\"m\",\"attachments\":[{\"ref\":\"%s\","
              "\"name\":\"cat\",\"content_type\":\"image/png\",\"size\":%u}]}",
              chat, ref, size);
}

EDGE_TEST(only_members_get_an_upload_url)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    assert_true(edge_media_ref_has_prefix(ref));
    send_json(w, id, "{\"id\":5,\"type\":\"upload\",\"chat\":\"c1\",\"content_type\":\"image/png\",\"size\":9}");
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_MEMBERS)->corr, FAULT_NOT_FOUND);
    assert_error(w, id, 5, FAULT_NOT_FOUND);
    send_json(w, id, "{\"id\":5,\"type\":\"upload\",\"to\":\"bob\",\"content_type\":\"image/png\",\"size\":9}");
    /* An upload with `to` needs no membership check, because the direct chat may not exist yet. */
    assert_non_null(strstr(read_output(w, id), "\"type\":\"link\""));
    assert_mesh_idle(w);
}

static const char *resume(world *w, edge_session_id id, const char *ref)
{
    send_json(w, id,
              "{\"id\":5,\"type\":\"upload\",\"chat\":\"c1\",\"content_type\":\"image/png\",\"size\":9,"
              "\"resumable\":true,\"ref\":\"%s\"}",
              ref);
    allow_upload(w);
    return read_output(w, id);
}

EDGE_TEST(upload_is_continued_while_an_hour_remains_to_attach_it)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    w->now.wall += 23 * 3600 * 1000 - 1000;
    assert_non_null(strstr(resume(w, id, ref), ref));
    w->now.wall += 2000;
    const char *link = resume(w, id, ref);
    assert_non_null(strstr(link, "\"resumable\":true"));
    assert_null(strstr(link, ref));
}

EDGE_TEST(invalid_upload_requests_are_rejected)
{
    world *w = *state;
    begin(w);
    edge_session_id id = login(w);
    static const char *const fields[] = {
        "\"content_type\":\"image/png\",\"size\":9",
        "\"chat\":\"c1\",\"to\":\"bob\",\"content_type\":\"image/png\",\"size\":9",
        "\"chat\":\"a b\",\"content_type\":\"image/png\",\"size\":9",
        "\"chat\":\"c1\",\"content_type\":\"image/png\"",
        "\"chat\":\"c1\",\"content_type\":\"image/png\",\"size\":104857601",
        "\"chat\":\"c1\",\"content_type\":\"text/html\",\"size\":9",
        "\"chat\":\"c1\",\"content_type\":\"image\",\"size\":9",
        "\"chat\":\"c1\",\"size\":9",
    };
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        send_json(w, id, "{\"id\":5,\"type\":\"upload\",%s}", fields[i]);
        assert_error(w, id, 5, FAULT_INVALID);
    }
    assert_mesh_idle(w);
}

EDGE_TEST(attachment_must_match_its_upload)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    send_file(w, id, "c2", ref, 9);
    assert_error(w, id, 6, FAULT_INVALID);
    send_file(w, id, "c1", ref, 8);
    assert_error(w, id, 6, FAULT_INVALID);
    send_file(w, id, "c1", "parley:x", 9);
    assert_error(w, id, 6, FAULT_INVALID);
    send_file(w, id, "c1", "https://files.example/1", 9); /* an external reference is not checked */
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_SEND);
}

/* Simulates the disk write that marks a file as used by a message. Takes the next pending write from the queue, reports
 * it to the core as complete, and returns it. */
static edge_media_use mark(world *w)
{
    edge_media_use named;
    assert_mesh_idle(w);
    assert_true(edge_handle_media_next(w->core, &named));
    edge_response_marked(w->core, &named, w->now, w->out);
    return named;
}

static void set_picture(world *w, edge_session_id id, const char *fields)
{
    send_json(w, id, "{\"id\":7,\"type\":\"chat.update\",\"chat\":\"c1\",\"client_msg_id\":\"p\",%s}", fields);
}

EDGE_TEST(group_avatar_is_validated_and_marked_as_used)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    char file[EDGE_MEDIA_REF_SIZE + 128];
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    static const char *const WRONG[] = {
        "\"picture\":{\"ref\":\"parley:x\",\"content_type\":\"image/png\",\"size\":9}",
        "\"picture\":{\"ref\":\"https://files.example/1\",\"content_type\":\"text/html\"}",
        "\"picture\":{\"ref\":\"https://files.example/1\",\"content_type\":\"image/png\"},\"name\":\"n\"",
        "\"picture\":{\"ref\":\"https://files.example/1\",\"content_type\":\"image/png\"},\"no_picture\":true",
    };
    for (size_t i = 0; i < sizeof WRONG / sizeof *WRONG; i++) {
        set_picture(w, id, WRONG[i]);
        assert_error(w, id, 7, FAULT_INVALID);
    }
    snprintf(file, sizeof file, "\"picture\":{\"ref\":\"%s\",\"content_type\":\"image/png\",\"size\":9}", ref);
    set_picture(w, id, file);
    (void)mark(w); /* protects the file from garbage collection */
    const Mesh__ChatEdit *edit = edge_only(w, ROUTER1, MESH__MSG__BODY_CHAT_EDIT_MORE)->chat_edit;
    assert_int_equal(edit->op, MESH__EDIT_OP__EDIT_PICTURE);
    assert_string_equal(edit->picture->ref, ref);
    set_picture(w, id, "\"no_picture\":true");
    assert_null(edge_only(w, ROUTER1, MESH__MSG__BODY_CHAT_EDIT_MORE)->chat_edit->picture);
}

static void respond_sent(world *w, const Mesh__Msg *send)
{
    Mesh__Sent sent = MESH__SENT__INIT;
    sent.chat = (char *)"default/c1";
    sent.seq = 1;
    MESH_MSG(msg, SENT, sent, &sent);
    answer(w, ROUTER1, send->corr, &msg);
}

static void assert_use(const edge_media_use *use, const char *ref)
{
    char file[EDGE_MEDIA_ID + 1];
    assert_true(edge_media_ref_id(ref, file));
    assert_string_equal(use->id, file);
    assert_string_equal(use->chat.s, "default/c1");
    assert_string_equal(use->sender.s, "default/alice");
    assert_string_equal(use->client_msg_id, "m");
    assert_int_equal(use->seq, 0);
}

EDGE_TEST(message_is_forwarded_after_its_file_is_marked)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    edge_media_use other;
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    send_file(w, id, "c1", ref, 9);
    edge_media_use named = mark(w);
    assert_use(&named, ref);
    assert_false(edge_handle_media_next(w->core, &other));
    respond_sent(w, edge_only(w, ROUTER1, MESH__MSG__BODY_SEND));
    assert_non_null(strstr(read_output(w, id), "\"type\":\"ack\""));
    assert_false(edge_handle_media_next(w->core, &other));
    edge_response_marked(w->core, &named, w->now, w->out); /* a duplicate response is ignored */
    assert_string_equal(read_output(w, id), "");
    assert_mesh_idle(w);
}

/* The usage mark protects a file from garbage collection. If the message were stored without it and the client did not
 * retry, the file would be deleted after a day. */
EDGE_TEST(message_is_rejected_if_its_file_cannot_be_marked)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    edge_media_use named;
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    send_file(w, id, "c1", ref, 9);
    assert_true(edge_handle_media_next(w->core, &named));
    edge_response_not_marked(w->core, &named, w->now, w->out);
    assert_error(w, id, 6, FAULT_UNAVAILABLE);
    edge_response_marked(w->core, &named, w->now, w->out);
    assert_mesh_idle(w);
}

static void send_text(world *w, edge_session_id id, const char *text)
{
    send_json(w, id, "{\"id\":8,\"type\":\"send\",\"chat\":\"c1\",\"client_msg_id\":\"%s\",\"body\":\"%s\"}", text,
              text);
}

static void send_numbered(world *w, edge_session_id id, const char *ref, int number)
{
    send_json(w, id,
              "{\"id\":6,\"type\":\"send\",\"chat\":\"c1\",\"client_msg_id\":\"m%d\","
              "\"attachments\":[{\"ref\":\"%s\",\"content_type\":\"image/png\",\"size\":9}]}",
              number, ref);
}

/* A message with an attachment waits until its file is marked as used. Later messages, such as a comment on an image,
 * must wait behind it. */
EDGE_TEST(later_messages_do_not_overtake_an_attachment)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    edge_media_use lost;
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    send_file(w, id, "c1", ref, 9);
    send_text(w, id, "nice");
    send_numbered(w, id, ref, 2);
    send_text(w, id, "last");
    (void)mark(w);
    assert_int_equal(edge_collect(w), 2);
    assert_int_equal(w->sent[0].msg->send->n_attachments, 1);
    assert_string_equal(w->sent[1].msg->send->client_msg_id, "nice");
    /* The disk stalls, so the file of the second attachment is never marked as used. That request times out, and the
     * edge then sends the text that was queued after it. */
    assert_true(edge_handle_media_next(w->core, &lost));
    (void)advance_clock(w, w->core->ttl_ms);
    assert_string_equal(edge_only(w, ROUTER1, MESH__MSG__BODY_SEND)->send->client_msg_id, "last");
}

/* Fills the share of the test's user with marks whose requests are gone. */
static void fill_share(world *w)
{
    const edge_media_use use = { .id = "other" };
    for (size_t i = 0; i < EDGE_MEDIA_MARKS_USER_MAX; i++) {
        assert_true(edge_media_marks_add(w->core->marks, &use, 0, "default/alice", NULL));
    }
}

EDGE_TEST(message_is_rejected_at_once_if_too_many_marks_wait)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    edge_media_use named;
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    fill_share(w);
    send_file(w, id, "c1", ref, 9);
    assert_error(w, id, 6, FAULT_UNAVAILABLE);
    assert_false(edge_handle_media_next(w->core, &named));
    send_file(w, id, "c1", ref, 9);
    (void)mark(w);
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_SEND);
}

EDGE_TEST(retries_share_one_mark_and_its_result)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    edge_media_use named, other;
    begin(w);
    edge_session_id first = login(w), second = login(w);
    upload(w, first, ref);
    send_file(w, first, "c1", ref, 9);
    assert_true(edge_handle_media_next(w->core, &named));
    send_file(w, second, "c1", ref, 9);
    assert_false(edge_handle_media_next(w->core, &other));
    edge_response_not_marked(w->core, &named, w->now, w->out);
    assert_error(w, first, 6, FAULT_UNAVAILABLE);
    assert_error(w, second, 6, FAULT_UNAVAILABLE);

    send_file(w, first, "c1", ref, 9);
    send_file(w, second, "c1", ref, 9);
    (void)mark(w);
    assert_int_equal(edge_collect(w), 2);
}

EDGE_TEST(messages_that_wait_for_marks_do_not_cause_load_shedding)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    begin(w);
    w->core->rate = w->core->burst = 10000;
    edge_session_id slow = login(w), other = login(w);
    upload(w, slow, ref);
    for (int i = 0; i < EDGE_LOAD_SHED_MIN; i++) {
        send_numbered(w, slow, ref, i);
    }
    assert_string_equal(read_output(w, slow), "");
    (void)advance_clock(w, 2 * EDGE_LOAD_SHED_SLOW);
    send_text(w, other, "hello");
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_SEND);
}

EDGE_TEST(files_of_imported_messages_are_marked)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    edge_session_find(w->core, id)->by_key = true;
    edge_session_find(w->core, id)->rights = ~0u;
    send_json(w, id,
              "{\"id\":6,\"type\":\"chat.import\",\"chat\":\"c1\",\"messages\":[{\"sender\":\"alice\",\"ts_ms\":"
              "1546300800000,"
              "\"client_msg_id\":\"m\",\"attachments\":[{\"ref\":\"%s\",\"content_type\":\"image/png\",\"size\":9}]}]}",
              ref);
    const edge_media_use named = mark(w);
    assert_use(&named, ref);
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_SEND_MANY);
}

static void send_forward(world *w, edge_session_id id)
{
    send_json(w, id,
              "{\"id\":6,\"type\":\"send\",\"chat\":\"c1\",\"client_msg_id\":\"m\","
              "\"forward\":{\"chat\":\"c2\",\"seq\":9}}");
}

/* Plays the store and responds with the message that is being forwarded. Its attachments are an external URL and the
 * file `ref`. */
static void respond_with_original(world *w, char *ref)
{
    Mesh__Attachment file = MESH__ATTACHMENT__INIT, own = MESH__ATTACHMENT__INIT, *files[] = { &own, &file };
    Mesh__Entry entry = MESH__ENTRY__INIT, *entries[] = { &entry };
    Mesh__Page page = MESH__PAGE__INIT;
    const Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY);
    assert_string_equal(ask->history->user, "default/alice");
    assert_string_equal(ask->history->chat, "default/c2");
    assert_true(ask->history->after == 8 && ask->history->limit == 1);
    file.ref = ref;
    own.ref = (char *)"https://files.example/1";
    entry.seq = 9;
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    entry.attachments = files;
    entry.n_attachments = 2;
    page.entries = entries;
    page.n_entries = 1;
    MESH_MSG(msg, PAGE, page, &page);
    answer(w, ROUTER1, ask->corr, &msg);
}

/* If the edge sent the forwarded copy first, it could crash before marking the files as used by that copy. Unless the
 * client retried, the files would be deleted together with the original message. */
EDGE_TEST(forward_is_sent_after_its_files_are_marked)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    send_forward(w, id);
    respond_with_original(w, ref);
    send_json(w, id, "{\"id\":8,\"type\":\"send\",\"chat\":\"c1\",\"client_msg_id\":\"n\",\"body\":\"nice\"}");
    const edge_media_use named = mark(w);
    assert_use(&named, ref);
    assert_int_equal(edge_collect(w), 2);
    assert_string_equal(w->sent[0].msg->send_more->forwarded->chat, "default/c2");
    assert_string_equal(w->sent[1].msg->send->client_msg_id, "n");
    respond_sent(w, w->sent[0].msg);
    assert_non_null(strstr(read_output(w, id), "\"type\":\"ack\""));
}

EDGE_TEST(moderated_forward_marks_its_files_without_a_second_read)
{
    static const mesh_hook_conf hook = { .before_default = MESH_MODERATION_REFUSE, .before_ms = 1000 };
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    uint64_t ticket;
    const Mesh__Msg *shown;
    begin(w);
    w->core->moderation->hook = &hook;
    edge_session_id id = login(w);
    upload(w, id, ref);
    send_forward(w, id);
    respond_with_original(w, ref);
    assert_true(edge_moderation_next(w->core, &ticket, &shown));
    edge_moderation_on_verdict(w->core, ticket, &(edge_verdict){ EDGE_VERDICT_ALLOW, "" }, w->now, w->out);
    assert_mesh_idle(w);
    const edge_media_use named = mark(w);
    assert_use(&named, ref);
    (void)edge_only(w, ROUTER1, MESH__MSG__BODY_SEND_MORE);
}

EDGE_TEST(forward_is_rejected_if_too_many_marks_wait)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    send_forward(w, id);
    fill_share(w);
    respond_with_original(w, ref);
    assert_error(w, id, 6, FAULT_UNAVAILABLE);
    assert_mesh_idle(w);
}

/* The request may be a retry: an earlier attempt may have stored the forwarded copy while the original still existed.
 * The edge therefore sends the request to the store, which decides. */
EDGE_TEST(forward_is_sent_even_if_the_original_is_not_found)
{
    world *w = *state;
    begin(w);
    edge_session_id id = login(w);
    send_forward(w, id);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY)->corr, FAULT_NOT_FOUND);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_SEND_MORE)->corr, FAULT_NOT_FOUND);
    assert_error(w, id, 6, FAULT_NOT_FOUND);
    send_forward(w, id);
    fault(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY)->corr, FAULT_BUSY);
    assert_mesh_idle(w);
    assert_error(w, id, 6, FAULT_BUSY);
    send_forward(w, id);
    edge_core_down(w->core, ROUTER1, w->now, w->out);
    assert_error(w, id, 6, FAULT_UNAVAILABLE);
}

EDGE_TEST(file_usage_is_checked_at_the_store)
{
    world *w = *state;
    edge_media_use_result told;
    begin(w);
    edge_media_use use = { .id = "6b2c36af9098423e2de53e654019f91f", .chat = { "default/c1" }, .seq = 3 };
    for (int i = 0; i < 2; i++) {
        uint64_t corr = edge_handle_media_use(w->core, &use, w->out);
        const Mesh__Msg *asked =
            edge_only(w, ROUTER1, i == 0 ? MESH__MSG__BODY_FILE_ASK : MESH__MSG__BODY_FILE_ASK_SENT);
        assert_string_equal(asked->file_ask->chat, "default/c1");
        assert_string_equal(asked->file_ask->file, use.id);
        assert_int_equal(asked->file_ask->seq, use.seq);
        assert_string_equal(asked->file_ask->sender, use.sender.s);
        assert_string_equal(asked->file_ask->client_msg_id, use.client_msg_id);
        Mesh__FileNamed word = MESH__FILE_NAMED__INIT;
        word.named = i == 0;
        MESH_MSG(back, FILE_NAMED, file_named, &word);
        answer(w, ROUTER1, asked->corr, &back);
        assert_true(edge_handle_media_next_use_result(w->core, &told));
        assert_true(told.corr == corr && told.is_used == (i == 0));
        assert_false(edge_handle_media_next_use_result(w->core, &told));
        use = (edge_media_use){ .chat = { "default/c1" }, .sender = { "default/alice" }, .client_msg_id = "m" };
        strcpy(use.id, "6b2c36af9098423e2de53e654019f91f");
    }
}

/* Asks to download the file `ref` of message 7, then plays the store for the edge's lookup of that message. The
 * parameters `seq` and `has` set the sequence number and the file reference in the store's response. */
static void download(world *w, edge_session_id id, const char *ref, uint64_t seq, const char *has)
{
    send_json(w, id, "{\"id\":7,\"type\":\"download\",\"chat\":\"c1\",\"seq\":7,\"ref\":\"%s\"}", ref);
    const Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_HISTORY);
    assert_string_equal(ask->history->user, "default/alice");
    assert_true(ask->history->before == 8 && ask->history->limit == 1);
    Mesh__Attachment file = MESH__ATTACHMENT__INIT;
    Mesh__Attachment *files[] = { &file };
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Entry *entries[] = { &entry };
    Mesh__Page page = MESH__PAGE__INIT;
    file.ref = (char *)(uintptr_t)has;
    file.name = (char *)"cat.png";
    file.content_type = (char *)"image/png";
    entry.chat = page.chat = (char *)"default/c1";
    entry.seq = seq;
    entry.attachments = files;
    entry.n_attachments = 1;
    page.entries = entries;
    page.n_entries = 1;
    MESH_MSG(msg, PAGE, page, &page);
    answer(w, ROUTER1, ask->corr, &msg);
}

EDGE_TEST(download_requires_access_to_the_message)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE];
    char url[512];
    begin(w);
    edge_session_id id = login(w);
    upload(w, id, ref);
    download(w, id, ref, 7, ref);
    assert_non_null(strstr(field(read_output(w, id), "url", url, sizeof url), "name=cat.png"));
    download(w, id, ref, 6, ref); /* alice cannot see message 7 */
    assert_error(w, id, 7, FAULT_NOT_FOUND);
    download(w, id, ref, 7, "parley:6b2c36af9098423e2de53e654019f91f.46893943c1857c268e64dbdc95e5d0ee");
    assert_error(w, id, 7, FAULT_NOT_FOUND);
    static const char *const fields[] = { "\"chat\":\"c1\",\"seq\":7", "\"chat\":\"c1\",\"seq\":7,\"ref\":\"x\"" };
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        send_json(w, id, "{\"id\":7,\"type\":\"download\",%s}", fields[i]);
        assert_error(w, id, 7, FAULT_INVALID);
    }
    send_json(w, id, "{\"id\":7,\"type\":\"download\",\"chat\":\"c1\",\"ref\":\"%s\"}", ref);
    assert_error(w, id, 7, FAULT_INVALID);
}

EDGE_TEST(files_are_unsupported_without_storage)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"id\":5,\"type\":\"upload\",\"to\":\"bob\",\"content_type\":\"image/png\",\"size\":9}");
    assert_error(w, id, 5, FAULT_UNSUPPORTED);
    send_json(w, id, "{\"id\":5,\"type\":\"download\",\"chat\":\"c1\",\"seq\":1}");
    assert_error(w, id, 5, FAULT_UNSUPPORTED);
    send_file(w, id, "c1", "parley:x", 9);
    assert_error(w, id, 6, FAULT_INVALID);
}

TEST(tenant_of_a_family_is_limited_to_its_share_of_multipart_jobs)
{
    static edge_media_multipart_job jobs[EDGE_MEDIA_MULTIPART_TENANT_JOBS];
    edge_media_multipart queue;
    TAILQ_INIT(&queue.jobs);
    for (unsigned i = 0; i < EDGE_MEDIA_MULTIPART_TENANT_JOBS; i++) {
        snprintf(jobs[i].user.s, sizeof jobs[i].user.s, "org-1/u%u", i);
        assert_true(edge_media_multipart_has_room(&queue, jobs[i].user.s, true));
        TAILQ_INSERT_TAIL(&queue.jobs, &jobs[i], link);
    }
    assert_false(edge_media_multipart_has_room(&queue, "org-1/ann", true));
    assert_true(edge_media_multipart_has_room(&queue, "org-1/ann", false));
    assert_true(edge_media_multipart_has_room(&queue, "org-10/ann", true));
}
