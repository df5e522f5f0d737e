/* Compares the field table (mesh/msg/entry_fields.h) with the code: sets one field of an entry at a time, runs each
 * path, and derives the cell from the result. */
#include <stdio.h>
#include <string.h>

#include "edge/api/export_entry.h"
#include "edge/codec/json.h"
#include "edge/session/client_event.h"
#include "mesh/http/webhook_json.h"
#include "mesh/msg/chat_list.h"
#include "mesh/msg/entry_blank.h"
#include "mesh/msg/entry_fields.h"
#include "mesh/msg/forward_source.h"
#include "mesh/text/json.h"
#include "mesh/version.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/read/read_preview.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/user/inbox/copy_merge.h"
#include "tests/fixtures/test.h"

typedef const ProtobufCFieldDescriptor field;

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define EACH_FIELD(f, descriptor)                                                                                      \
    for (field *f = (descriptor).fields; f < (descriptor).fields + (descriptor).n_fields; f++)
#define USER "t/ann" /* the value of every string, so that every field names the erased user */

static mesh_arena *arena;

static int setup(void **state)
{
    (void)state;
    arena = mesh_arena_new();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mesh_arena_destroy(&arena);
    return 0;
}

#define FIELD_TEST(name) TEST_WITH(name, setup, teardown)

/* ---- samples ---- */

static void *filled(const ProtobufCMessageDescriptor *descriptor);

static const char *text_for(field *f)
{
    if (strcmp(f->name, "metadata") == 0) {
        return "{\"a\":1}";
    }
    if (strcmp(f->name, "content_type") == 0) {
        return "text/plain";
    }
    return strcmp(f->name, "patched_keys") == 0 ? "\"a\"" : USER;
}

static void set(void *message, field *f)
{
    void *at = (char *)message + f->offset;
    if (f->label == PROTOBUF_C_LABEL_REPEATED) {
        *(size_t *)((char *)message + f->quantifier_offset) = 1;
        *(void **)at = mesh_arena_alloc(arena, sizeof(ProtobufCBinaryData));
        at = *(void **)at;
    }
    switch (f->type) {
    case PROTOBUF_C_TYPE_STRING:
        *(const char **)at = text_for(f);
        break;
    case PROTOBUF_C_TYPE_BYTES: {
        uint8_t *data = mesh_arena_alloc(arena, 1000); /* longer than any preview */
        *(ProtobufCBinaryData *)at = (ProtobufCBinaryData){ 1000, memset(data, 'a', 1000) };
        break;
    }
    case PROTOBUF_C_TYPE_MESSAGE:
        *(void **)at = filled(f->descriptor);
        break;
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        *(uint64_t *)at = 7;
        break;
    default:
        *(uint32_t *)at = 1;
    }
}

/* Returns a message in which every field is set, except Marks, which no path reads, and TextEdit, whose
 * times would mean that the text was edited. */
static void *filled(const ProtobufCMessageDescriptor *descriptor)
{
    void *message = mesh_arena_alloc(arena, descriptor->sizeof_message);
    descriptor->message_init(message);
    if (descriptor != &mesh__marks__descriptor && descriptor != &mesh__text_edit__descriptor) {
        EACH_FIELD(f, *descriptor)
        {
            set(message, f);
        }
    }
    return message;
}

/* Returns an entry with only the field f, which may be NULL. */
static Mesh__Entry sample(Mesh__EntryKind kind, field *f)
{
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = "t/g:team";
    entry.kind = kind;
    entry.count = 3; /* 0 would mark a message as imported */
    if (f != NULL) {
        set(&entry, f);
    }
    return entry;
}

static Mesh__Entry message_with(field *f)
{
    return sample(MESH__ENTRY_KIND__ENTRY_TEXT, f);
}

static bool is_named(field *f, const char *name)
{
    return strcmp(f->name, name) == 0;
}

/* ---- outputs, as JSON objects ---- */

static json_t *parse(mesh_buf *text)
{
    json_t *json = mesh_json_load((const char *)text->data, text->size, NULL);
    assert_non_null(json);
    mesh_buf_fini(text);
    return json;
}

static json_t *json_of(const ProtobufCMessage *message)
{
    mesh_buf text = { 0 };
    mesh_buf_puts(&text, "{\"type\":\"message\"");
    edge_json_print_fields(message, &text);
    mesh_buf_puts(&text, "}");
    return parse(&text);
}

static json_t *client_frame(Mesh__Entry *entry)
{
    Client__Message message;
    edge_client_event_message(arena, entry, EDGE_FORM_THREADS, &message);
    return json_of(&message.base);
}

static json_t *event_of(Mesh__HookJob *job)
{
    mesh_buf text = { 0 };
    job->chat = "t/g:team";
    mesh_webhook_json(job, &text);
    json_t *request = parse(&text);
    json_t *event = json_incref(json_array_get(json_object_get(request, "events"), 0));
    json_decref(request);
    return event;
}

static json_t *event_of_entry(Mesh__Entry *entry, bool truncated)
{
    Mesh__HookJob job = MESH__HOOK_JOB__INIT;
    job.n_entries = 1;
    job.entries = &entry;
    job.truncated = truncated;
    return event_of(&job);
}

static json_t *webhook_event(Mesh__Entry *entry)
{
    return event_of_entry(entry, false);
}

static bool has_key(json_t *object, field *f) /* takes `object` */
{
    const bool has = json_object_get(object, mesh_entry_fields_public_name(f->name)) != NULL;
    json_decref(object);
    return has;
}

static bool is_shown(Mesh__Entry *entry, field *f)
{
    return has_key(client_frame(entry), f);
}

/* Returns the packed size of one field. */
static size_t size_of(const Mesh__Entry *entry, field *f)
{
    ProtobufCMessageDescriptor only = mesh__entry__descriptor;
    only.n_fields = 1;
    only.fields = f;
    Mesh__Entry copy = *entry;
    copy.base.descriptor = &only;
    return protobuf_c_message_get_packed_size(&copy.base);
}

static bool is_same_message(const void *a, const void *b)
{
    mesh_buf x = { 0 }, y = { 0 };
    mesh_wire_pack(a, &x);
    mesh_wire_pack(b, &y);
    const bool same = x.size == y.size && (x.size == 0 || memcmp(x.data, y.data, x.size) == 0);
    mesh_buf_fini(&x);
    mesh_buf_fini(&y);
    return same;
}

/* ---- paths that remove fields ---- */

/* Runs a remover on `entry`, which has the field f. */
static char removal(Mesh__Entry *entry, field *f, void (*remove)(Mesh__Entry *))
{
    const size_t size = size_of(entry, f);
    const bool was_shown = is_shown(entry, f);
    remove(entry);
    if (size_of(entry, f) < size) {
        return 'x';
    }
    return was_shown && !is_shown(entry, f) ? 'h' : '.';
}

static char removal_from_message(field *f, void (*remove)(Mesh__Entry *))
{
    Mesh__Entry entry = message_with(f);
    entry.stream = is_named(f, "pieces") ? MESH__STREAM_STATE__STREAM_OPEN : entry.stream;
    return removal(&entry, f, remove);
}

static void disappear(Mesh__Entry *entry)
{
    entry->expires_ms = 7;
    mesh_entry_blank_if_overdue(entry, 7);
}

static char cell_of_deletion(field *f)
{
    return removal_from_message(f, disappear);
}

static char cell_of_expiry(field *f)
{
    return removal_from_message(f, store_retention_rules_tombstone);
}

static void erase(Mesh__Entry *entry)
{
    Mesh__Entry erased = MESH__ENTRY__INIT;
    erased.sender = USER;
    erased.erased = erased.deleted = true;
    erased.seq = 7;
    entry->seq = 8;
    (void)store_entry_resolve_erase_user(entry, USER, STORE_GROUP_LEVEL);
    store_entry_resolve_update_copy(arena, entry, &erased);
}

static char cell_of_erasure(field *f)
{
    static char *users[] = { USER };
    Mesh__Entry entry = message_with(f);
    entry.sender = USER;
    entry.n_users = 1;
    entry.users = users;
    if (entry.quote != NULL) {
        entry.quote->closed = false;
    }
    return removal(&entry, f, erase);
}

static void store_edit(Mesh__Entry *entry)
{
    *entry = store_entry_resolve_row(entry, mesh_arena_alloc(arena, sizeof(Mesh__Quote)));
}

static char cell_of_edit_row(field *f)
{
    Mesh__Entry entry = sample(MESH__ENTRY_KIND__ENTRY_EDITED, f);
    return removal(&entry, f, store_edit);
}

static void withhold(Mesh__Entry *entry)
{
    const bool withheld = entry->withheld;
    entry->edited_seq = 7;
    store_entry_resolve_former(arena, entry, 1);
    entry->withheld |= withheld;
}

static char cell_of_withholding(field *f)
{
    return removal_from_message(f, withhold);
}

static void export_for_another_user(Mesh__Entry *entry)
{
    (void)edge_export_entry("bob", entry);
}

static char cell_of_export(field *f)
{
    return removal_from_message(f, export_for_another_user);
}

static char cell_of_chat_list(field *f)
{
    return removal_from_message(f, mesh_chat_list_cut);
}

static void end_stream(Mesh__Entry *entry)
{
    Mesh__Entry now = *entry;
    now.stream = MESH__STREAM_STATE__STREAM_FINISHED;
    store_entry_resolve_copy_text(entry, &now);
}

static char cell_of_edit(field *f)
{
    Mesh__Entry copy = message_with(NULL);
    const Mesh__Entry before = copy, now = message_with(f);
    store_entry_resolve_copy_text(&copy, &now);
    return is_same_message(&copy, &before) ? removal_from_message(f, end_stream) : 'x';
}

/* ---- paths that copy fields to another message ---- */

static char copying(field *f, void *(*copy)(const Mesh__Entry *))
{
    Mesh__Entry with = message_with(f), without = message_with(NULL);
    if (is_named(f, "kind")) {
        without.kind = MESH__ENTRY_KIND__ENTRY_NONE;
    }
    if (!is_same_message(copy(&with), copy(&without))) {
        return 'x';
    }
    set(&with, protobuf_c_message_descriptor_get_field_by_name(&mesh__entry__descriptor, "body"));
    without.body = with.body;
    return is_same_message(copy(&with), copy(&without)) ? '.' : '~';
}

static void *forward(const Mesh__Entry *original)
{
    Mesh__Send *send = mesh_arena_alloc(arena, sizeof *send);
    mesh__send__init(send);
    send->forwarded = mesh_arena_alloc(arena, sizeof *send->forwarded);
    mesh__forwarded__init(send->forwarded);
    mesh_forward_source_copy(arena, original, send);
    mesh_forward_source_credit(original, send->forwarded);
    return send;
}

static char cell_of_forward(field *f)
{
    return copying(f, forward);
}

static void *quote(const Mesh__Entry *original)
{
    return store_entry_resolve_quote(arena, original, false, STORE_GROUP_LEVEL);
}

static char cell_of_quote(field *f)
{
    return copying(f, quote);
}

static void *preview(const Mesh__Entry *entry)
{
    return store_read_preview_strip(arena, entry, STORE_PREVIEW_TEXT_AND_FILES);
}

static char cell_of_push(field *f)
{
    const Mesh__Entry entry = message_with(f);
    const char cell = copying(f, preview);
    return cell == 'x' && !mesh_wire_has_field(preview(&entry), f) ? '~' : cell;
}

/* ---- paths that write JSON ---- */

static char writing(field *f, json_t *(*write)(Mesh__Entry *))
{
    char cell = '.';
    for (Mesh__EntryKind kind = MESH__ENTRY_KIND__ENTRY_TEXT; kind <= MESH__ENTRY_KIND__ENTRY_RULES; kind++) {
        Mesh__Entry with = sample(kind, f), without = sample(kind, NULL);
        if (is_named(f, "pieces")) {
            with.stream = without.stream = MESH__STREAM_STATE__STREAM_OPEN;
        }
        json_t *a = write(&with), *b = write(&without);
        if (cell == '.' && !json_equal(a, b)) {
            cell = '~';
        }
        json_decref(b);
        if (has_key(a, f)) {
            return 'x';
        }
    }
    return cell;
}

static char cell_of_client(field *f)
{
    return writing(f, client_frame);
}

static char cell_of_webhook(field *f)
{
    Mesh__Entry entry = message_with(f);
    const char cell = writing(f, webhook_event);
    const bool can_be_large = f->label == PROTOBUF_C_LABEL_REPEATED || f->type == PROTOBUF_C_TYPE_BYTES ||
                              is_named(f, "metadata") || is_named(f, "quote");
    if (cell == 'x' && has_key(webhook_event(&entry), f) && has_key(event_of_entry(&entry, true), f) == can_be_large) {
        fail_msg("a truncated request must omit %s if, and only if, it can be large", f->name);
    }
    return cell == 'x' && can_be_large ? 'L' : cell;
}

static bool is_moderated(Mesh__Msg *msg, field *f)
{
    mesh_buf text = { 0 };
    mesh_webhook_json_moderation("hook", msg, NULL, &text);
    json_t *request = parse(&text);
    const bool has = has_key(json_incref(json_object_get(request, "before")), f);
    json_decref(request);
    return has;
}

static char cell_of_moderation(field *f)
{
    Mesh__Send *send = filled(&mesh__send__descriptor);
    send->forwarded = NULL;
    send->epoch = 0;
    Mesh__Change *reaction = filled(&mesh__change__descriptor);
    reaction->op = MESH__CHANGE_OP__CHANGE_REACT;
    MESH_MSG(a, SEND, send, send);
    MESH_MSG(b, CHANGE, change, reaction);
    MESH_MSG(c, CHANGE, change, filled(&mesh__change__descriptor));
    MESH_MSG(d, STREAM_WRITE, stream_write, filled(&mesh__stream_write__descriptor));
    MESH_MSG(e, CHAT_EDIT, chat_edit, filled(&mesh__chat_edit__descriptor));
    MESH_MSG(g, CHAT_CREATE, chat_create, filled(&mesh__chat_create__descriptor));
    Mesh__Msg *requests[] = { &a, &b, &c, &d, &e, &g };
    for (size_t i = 0; i < COUNT(requests); i++) {
        if (is_moderated(requests[i], f)) {
            return 'x';
        }
    }
    return '.';
}

/* ---- the table ---- */

static char (*const CELL_OF[])(field *) = {
    [MESH_ENTRY_PATH_DELETE] = cell_of_deletion,
    [MESH_ENTRY_PATH_EXPIRE] = cell_of_expiry,
    [MESH_ENTRY_PATH_ERASE] = cell_of_erasure,
    [MESH_ENTRY_PATH_EDIT_ROW] = cell_of_edit_row,
    [MESH_ENTRY_PATH_WITHHOLD] = cell_of_withholding,
    [MESH_ENTRY_PATH_EXPORT] = cell_of_export,
    [MESH_ENTRY_PATH_CHAT_LIST] = cell_of_chat_list,
    [MESH_ENTRY_PATH_EDIT] = cell_of_edit,
    [MESH_ENTRY_PATH_FORWARD] = cell_of_forward,
    [MESH_ENTRY_PATH_QUOTE] = cell_of_quote,
    [MESH_ENTRY_PATH_PUSH] = cell_of_push,
    [MESH_ENTRY_PATH_CLIENT] = cell_of_client,
    [MESH_ENTRY_PATH_WEBHOOK] = cell_of_webhook,
    [MESH_ENTRY_PATH_MODERATION] = cell_of_moderation,
};

static bool agrees(mesh_entry_path path, char cell, char found)
{
    const bool is_one_of_both = path == MESH_ENTRY_PATH_EDIT && (cell == 'e' || cell == 's');
    return found == (is_one_of_both ? 'x' : cell);
}

FIELD_TEST(each_path_does_with_each_field_what_the_table_says)
{
    size_t wrong = 0;
    EACH_FIELD(f, mesh__entry__descriptor)
    {
        char found[COUNT(CELL_OF) + 1] = { 0 };
        bool is_right = true;
        for (mesh_entry_path path = 0; path < COUNT(CELL_OF); path++) {
            found[path] = CELL_OF[path](f);
            is_right &= agrees(path, mesh_entry_fields_cell(mesh_entry_fields_public_name(f->name), path), found[path]);
        }
        if (!is_right) {
            print_error("%s: the code gives the cells %s; correct the code or the table\n", f->name, found);
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
}

FIELD_TEST(each_row_is_complete_and_belongs_to_a_field)
{
#define X(name, cells)                                                                                                 \
    assert_int_equal(strlen(cells), (MESH_ENTRY_PATHS - 1) * 5 + 1);                                                   \
    assert_true(protobuf_c_message_descriptor_get_field_by_name(&mesh__entry__descriptor, #name) != NULL ||            \
                protobuf_c_message_descriptor_get_field_by_name(&client__message__descriptor, #name) != NULL);
    MESH_ENTRY_FIELDS(X)
#undef X
    EACH_FIELD(f, client__message__descriptor)
    {
        if (mesh_entry_fields_cell(f->name, MESH_ENTRY_PATH_CLIENT) != 'x') {
            fail_msg("client.Message has %s, but no row gives it to clients", f->name);
        }
    }
}

/* A live frame has the simplest form that shows all of its entry. */
FIELD_TEST(a_field_that_only_a_later_form_shows_selects_that_form)
{
    /* These occur only together with a field that selects the form. */
    const char *const dependent =
        " ref_seq reaction role previous_rules text_edit pieces ends_stream hidden disappeared"
        " deleted_replies last_reply_ms ";
    EACH_FIELD(f, mesh__entry__descriptor)
    {
        char word[40];
        snprintf(word, sizeof word, " %s ", f->name);
        Mesh__Entry entry = message_with(f);
        Client__Message message;
        edge_client_event_message(arena, &entry, edge_client_event_last_form(&entry), &message);
        if (is_shown(&entry, f) && !has_key(json_of(&message.base), f) && strstr(dependent, word) == NULL) {
            fail_msg("a live frame lacks %s; see edge_client_event_last_form", f->name);
        }
    }
}

/* ---- the fields of submessages ---- */

/* Fails unless `value` has every field of its type, except those that only requests have. */
static void assert_complete(const ProtobufCMessageDescriptor *descriptor, json_t *value)
{
    value = json_is_array(value) ? json_array_get(value, 0) : value;
    EACH_FIELD(f, *descriptor)
    {
        const bool is_of_request = descriptor == &client__chat_rules__descriptor &&
                                   (is_named(f, "chat") || is_named(f, "client_msg_id") || is_named(f, "no_disappear"));
        if (json_object_get(value, f->name) == NULL && !is_of_request) {
            fail_msg("%s lacks %s", descriptor->name, f->name);
        }
    }
}

static const char *const SUBMESSAGES[] = { "attachments", "quote",          "forwarded", "reactions",
                                           "rules",       "previous_rules", "poll" };

FIELD_TEST(clients_and_webhooks_get_the_same_submessages_with_all_their_fields)
{
    for (size_t i = 0; i < COUNT(SUBMESSAGES); i++) {
        const char *name = SUBMESSAGES[i];
        Mesh__Entry entry =
            message_with(protobuf_c_message_descriptor_get_field_by_name(&mesh__entry__descriptor, name));
        json_t *frame = client_frame(&entry), *event = webhook_event(&entry);
        json_t *shown = json_object_get(frame, name);
        assert_complete(protobuf_c_message_descriptor_get_field_by_name(&client__message__descriptor, name)->descriptor,
                        shown);
        json_object_del(json_array_get(shown, 0), "mine"); /* an event has no reader */
        json_object_del(shown, "no_slow");                 /* only a request sets it */
        if (!json_equal(shown, json_object_get(event, name))) {
            fail_msg("%s differs between the frame and the event", name);
        }
        json_decref(frame);
        json_decref(event);
    }
}

FIELD_TEST(a_quote_has_all_its_fields_on_its_own_shard_and_on_another)
{
    Mesh__Entry original = *(Mesh__Entry *)filled(&mesh__entry__descriptor);
    original.text_edit = NULL;
    original.stream = MESH__STREAM_STATE__STREAM_NONE;
    Mesh__Entry reply = message_with(NULL);
    const Mesh__Quote *sent = reply.quote = quote(&original);
    EACH_FIELD(f, mesh__quote__descriptor)
    {
        assert_true(mesh_wire_has_field(sent, f) || is_named(f, "closed"));
    }
    const Mesh__Entry part = store_copy_merge_target(&reply);
    assert_true(is_same_message(quote(&part), sent));
}

FIELD_TEST(a_quote_names_the_agent_from_level_17_and_a_copy_learns_it)
{
    Mesh__Entry original = message_with(NULL), reply = message_with(NULL);
    original.seq = 7;
    original.sender = USER;
    original.via = "Assistant";
    reply.quote = quote(&original);
    assert_string_equal(store_entry_resolve_quote(arena, &original, false, STORE_GROUP_LEVEL_V2)->via, "");
    const Mesh__Entry part = store_copy_merge_target(&reply);
    Mesh__Entry patched = MESH__ENTRY__INIT, deleted = MESH__ENTRY__INIT;
    patched.sender = USER; /* from a quote of an earlier level */
    deleted.deleted = true;
    assert_true(store_copy_merge(arena, &patched, &part, STORE_GROUP_LEVEL_V2_1));
    assert_true(store_copy_merge(arena, &deleted, &part, STORE_GROUP_LEVEL_V2_1));
    assert_string_equal(patched.via, "Assistant");
    assert_string_equal(deleted.via, "");
}

FIELD_TEST(a_quote_loses_what_its_message_loses_in_a_deletion)
{
    Mesh__Entry original = *(Mesh__Entry *)filled(&mesh__entry__descriptor), reply = message_with(NULL);
    original.deleted = original.erased = false;
    original.stream = MESH__STREAM_STATE__STREAM_NONE;
    reply.seq = 8;
    reply.quote = quote(&original);
    Mesh__Quote *overdue = quote(&original);
    mesh_entry_blank_quote_if_overdue(overdue, original.expires_ms);
    mesh_entry_blank(&original);
    store_entry_resolve_update_copy(arena, &reply, &original);
    assert_true(is_same_message(reply.quote, quote(&original)));
    assert_true(is_same_message(overdue, quote(&original)));
}

FIELD_TEST(a_forward_of_a_forward_keeps_the_whole_origin)
{
    Mesh__Entry original = *(Mesh__Entry *)filled(&mesh__entry__descriptor), copy = message_with(NULL);
    original.forwarded = NULL;
    copy.forwarded = ((Mesh__Send *)forward(&original))->forwarded;
    json_t *frame = client_frame(&copy);
    assert_complete(&client__forwarded__descriptor, json_object_get(frame, "forwarded"));
    json_decref(frame);
    assert_true(is_same_message(((Mesh__Send *)forward(&copy))->forwarded, copy.forwarded));
}

/* A backend sends this event's text by mail, where no timer can delete it. */
FIELD_TEST(undelivered_omits_the_text_of_a_disappearing_message)
{
    Mesh__HookNews news = MESH__HOOK_NEWS__INIT, *news_p = &news;
    Mesh__Quote *about = filled(&mesh__quote__descriptor);
    Mesh__HookJob job = MESH__HOOK_JOB__INIT;
    news.user = USER;
    news.seq = about->seq;
    job.n_news = job.n_about = 1;
    job.news = &news_p;
    job.about = &about;
    const struct {
        Mesh__HookKind kind;
        uint64_t expires_ms;
        bool has_text;
    } cases[] = { { MESH__HOOK_KIND__HOOK_UNDELIVERED, 7, false },
                  { MESH__HOOK_KIND__HOOK_UNDELIVERED, 0, true },
                  { MESH__HOOK_KIND__HOOK_REPORTED, 7, true } };
    for (size_t i = 0; i < COUNT(cases); i++) {
        news.kind = cases[i].kind;
        about->expires_ms = cases[i].expires_ms;
        json_t *event = event_of(&job), *quoted = json_object_get(event, "quote");
        assert_int_equal(json_object_get(quoted, "body") != NULL, cases[i].has_text);
        assert_int_equal(json_integer_value(json_object_get(quoted, "expires_ms")), cases[i].expires_ms);
        json_decref(event);
    }
}
