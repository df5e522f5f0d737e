/* Builds webhook payloads. Field names match those of the client protocol's `message` event. */
#include "mesh/http/webhook_json.h"

#include <assert.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/id.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/entry_fields.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/text/json.h"

/* The put_* helpers omit empty and zero values. */
static void put_text(json_t *to, const char *name, const char *text, size_t size)
{
    if (size > 0 && text[0] != '\0') { /* mesh_json_dump would print text after a NUL as a number */
        json_object_set_new(to, name, json_stringn(text, size)); /* omitted if it is not valid UTF-8 */
    }
}

static void put_string(json_t *to, const char *name, const char *text)
{
    put_text(to, name, text, strlen(text));
}

static void put_number(json_t *to, const char *name, uint64_t number)
{
    if (number > 0) {
        json_object_set_new(to, name, json_integer((json_int_t)number));
    }
}

static void put_true(json_t *to, const char *name, bool value)
{
    if (value) {
        json_object_set_new(to, name, json_true());
    }
}

static void put_list(json_t *to, const char *name, json_t *list)
{
    if (json_array_size(list) > 0) {
        json_object_set_new(to, name, list);
    } else {
        json_decref(list);
    }
}

static void put_metadata(json_t *to, const char *text)
{
    if (text[0] != '\0') {
        json_object_set_new(to, "metadata", mesh_json_load(text, strlen(text), NULL));
    }
}

static void put_patched_keys(json_t *to, const Mesh__Entry *entry)
{
    json_t *list = json_array();
    for (size_t i = 0; i < entry->n_patched_keys; i++) {
        json_array_append_new(list, mesh_json_load_string(entry->patched_keys[i]));
    }
    put_list(to, "patched_keys", list);
}

static void put_users(json_t *to, const char *name, char *const *users, size_t n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        json_array_append_new(list, json_string(mesh_qid_bare(users[i])));
    }
    put_list(to, name, list);
}

/* Returns the name of an entry's kind in webhook payloads. A deletion entry with a user in its `users` field hides the
 * message for that user only, so its kind is reported as "hidden". */
static const char *kind_name(const Mesh__Entry *entry)
{
    static const char *const names[] = { "unknown", "text",    "created", "added",  "removed", "left", "renamed",
                                         "edited",  "deleted", "reacted", "pinned", "role",    "rules" };
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED && entry->n_users > 0) {
        return "hidden";
    }
    return (size_t)entry->kind < sizeof names / sizeof *names ? names[entry->kind] : names[0];
}

static void put_url(json_t *to, const Mesh__Attachment *file, const mesh_webhook_signer *signer)
{
    mesh_buf url = { 0 };
    signer->put_url(signer->arg, file, &url);
    put_text(to, "url", (const char *)url.data, url.size);
    mesh_buf_fini(&url);
}

/* Without a signer, the attachments get no URL. */
static void put_attachments(json_t *to, Mesh__Attachment *const *attachments, size_t n,
                            const mesh_webhook_signer *signer)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        const Mesh__Attachment *from = attachments[i];
        json_t *one = json_object();
        put_string(one, "ref", from->ref);
        put_string(one, "name", from->name);
        put_string(one, "content_type", from->content_type);
        put_number(one, "size", from->size);
        put_number(one, "width", from->width);
        put_number(one, "height", from->height);
        put_true(one, "preview", from->preview);
        if (signer != NULL) {
            put_url(one, from, signer);
        }
        json_array_append_new(list, one);
    }
    put_list(to, "attachments", list);
}

/* Adds a 64-bit ID as a JSON string, because many JSON parsers lose precision for numbers above 2^53. */
static void put_id(json_t *to, const char *name, uint64_t id)
{
    char text[24];
    (void)snprintf(text, sizeof text, "%" PRIu64, id);
    put_string(to, name, text);
}

static void put_role(json_t *to, const char *name, Mesh__Role role)
{
    static const char *const names[] = { "", "owner", "admin", "member" };
    put_string(to, name, (size_t)role < sizeof names / sizeof *names ? names[role] : "");
}

/* Adds an enum field as a string: `first` for the value 1 and `second` for 2. The value 0 (unset) is omitted. */
static void put_choice(json_t *to, const char *name, unsigned value, const char *first, const char *second)
{
    put_string(to, name, value == 1 ? first : value == 2 ? second : "");
}

static void put_locks(json_t *to, uint32_t from)
{
    if (from != 0) {
        json_t *locks = json_object();
        put_true(locks, "chat_metadata", from & MESH_LOCK_METADATA);
        put_true(locks, "editing", from & MESH_LOCK_EDITING);
        put_true(locks, "deleting", from & MESH_LOCK_DELETING);
        put_true(locks, "leaving", from & MESH_LOCK_LEAVING);
        json_object_set_new(to, "locks", locks);
    }
}

static void put_rules(json_t *to, const char *name, const Mesh__Rules *from)
{
    if (from == NULL) {
        return;
    }
    json_t *rules = json_object();
    put_role(rules, "add", from->add);
    put_role(rules, "rename", from->rename);
    put_role(rules, "pin", from->pin);
    put_role(rules, "post", from->post);
    put_role(rules, "mention_all", from->mention_all);
    put_locks(rules, from->locks);
    put_number(rules, "keep_days", from->keep_days);
    put_number(rules, "disappear_s", from->disappear_s);
    put_string(rules, "encrypted", from->encrypted ? "on" : "");
    put_choice(rules, "join", from->join, "members", "anyone");
    put_choice(rules, "read", from->read, "members", "anyone");
    put_choice(rules, "grow", from->grow, "on", "off");
    put_choice(rules, "list_subscribers", from->list_subscribers, "on", "off");
    put_choice(rules, "listed", from->listed, "on", "off");
    put_choice(rules, "notify", from->notify, "all", "mentions");
    put_number(rules, "slow_s", from->slow_s);
    json_object_set_new(to, name, rules);
}

static void put_stream(json_t *to, Mesh__StreamState state)
{
    static const char *const names[] = { "", "open", "finished", "stopped", "interrupted" };
    put_string(to, "stream", names[state]);
}

static void put_poll(json_t *to, const Mesh__Poll *from)
{
    if (from == NULL) {
        return;
    }
    json_t *poll = json_object();
    put_number(poll, "options", from->options);
    put_number(poll, "choices", from->choices);
    put_number(poll, "until_ms", from->until_ms);
    json_object_set_new(to, "poll", poll);
}

static void put_forwarded(json_t *to, const Mesh__Forwarded *from)
{
    json_t *forwarded = json_object();
    put_string(forwarded, "sender", from->sender[0] != '\0' ? mesh_qid_bare(from->sender) : "");
    put_string(forwarded, "sender_name", from->sender_name);
    put_true(forwarded, "sender_alias", from->sender_alias);
    put_string(forwarded, "via", from->via);
    put_number(forwarded, "ts_ms", from->ts_ms);
    json_object_set_new(to, "forwarded", forwarded);
}

/* Adds the list of user names. Empty names are kept, so that each name has the same index as its user in `users`. */
static void put_user_names(json_t *to, char *const *names, size_t n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        json_array_append_new(list, json_string(names[i]));
    }
    put_list(to, "user_names", list);
}

static void put_quote(json_t *to, const Mesh__Quote *from)
{
    json_t *quote = json_object();
    put_number(quote, "seq", from->seq);
    put_string(quote, "sender", from->sender[0] != '\0' ? mesh_qid_bare(from->sender) : "");
    put_string(quote, "sender_name", from->sender_name);
    put_true(quote, "sender_alias", from->sender_alias);
    put_string(quote, "via", from->via);
    put_text(quote, "body", (const char *)from->body.data, from->body.len);
    put_true(quote, "deleted", from->deleted);
    put_number(quote, "expires_ms", from->expires_ms);
    json_object_set_new(to, "quote", quote);
}

/* Adds the message that an event refers to, if the store included it in the job. */
static void put_about(json_t *to, const Mesh__HookJob *job, uint64_t seq)
{
    size_t i = 0;
    while (i < job->n_about && job->about[i]->seq != seq) {
        i++;
    }
    if (i < job->n_about) {
        put_quote(to, job->about[i]);
    }
}

static void put_reactions(json_t *to, Mesh__Reaction *const *reactions, size_t n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        json_t *one = json_object();
        put_string(one, "reaction", reactions[i]->reaction);
        put_number(one, "count", reactions[i]->count);
        json_array_append_new(list, one);
    }
    put_list(to, "reactions", list);
}

static json_t *event_of_entry(const Mesh__HookJob *job, const char *type, const Mesh__Entry *entry)
{
    json_t *event = json_object();
    put_string(event, "type", type);
    put_number(event, "seq", entry->seq);
    put_id(event, "message_id", entry->id);
    put_number(event, "ts_ms", entry->ts_ms);
    put_string(event, "kind", kind_name(entry));
    put_string(event, "sender", entry->sender[0] != '\0' ? mesh_qid_bare(entry->sender) : "");
    put_string(event, "sender_name", entry->sender_name);
    put_true(event, "sender_alias", entry->sender_alias);
    put_string(event, "via", entry->via);
    put_true(event, "by_admin", entry->by_admin);
    put_true(event, "keep_unread", entry->keep_unread);
    put_string(event, "client_msg_id", entry->client_msg_id);
    put_number(event, "count", entry->count);
    put_true(event, "imported", mesh_content_is_imported(entry));
    put_true(event, "silent", entry->silent);
    put_string(event, "content_type", entry->content_type);
    put_text(event, "body", (const char *)entry->body.data, entry->body.len);
    put_metadata(event, entry->metadata);
    put_patched_keys(event, entry);
    put_true(event, "metadata_only", entry->metadata_only);
    put_true(event, "unedited", mesh_stream_entry_is_unedited(entry));
    put_attachments(event, entry->attachments, entry->n_attachments, NULL);
    put_poll(event, entry->poll);
    put_users(event, "users", entry->users, entry->n_users);
    put_user_names(event, entry->user_names, entry->n_user_names);
    put_users(event, "apps", entry->apps, entry->n_apps);
    put_role(event, "role", entry->role);
    put_rules(event, "rules", entry->rules);
    put_rules(event, "previous_rules", entry->previous_rules);
    if (entry->forwarded != NULL) {
        put_forwarded(event, entry->forwarded);
    }
    put_string(event, "name", entry->name);
    put_number(event, "ref_seq", entry->ref_seq);
    put_number(event, "reply_to", entry->quote != NULL ? entry->quote->seq : 0);
    if (entry->quote != NULL) {
        put_quote(event, entry->quote);
    } else if (entry->kind != MESH__ENTRY_KIND__ENTRY_EDITED && entry->kind != MESH__ENTRY_KIND__ENTRY_TEXT) {
        put_about(event, job, entry->ref_seq);
    }
    put_number(event, "thread", entry->thread);
    put_true(event, "thread_only", entry->thread_only && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT);
    put_users(event, "mentions", entry->mentions, entry->n_mentions);
    put_true(event, "mention_all", entry->mention_all);
    put_string(event, "reaction", entry->reaction);
    put_reactions(event, entry->reactions, entry->n_reactions);
    put_true(event, "off", entry->off);
    put_number(event, "edited_ms", mesh_stream_entry_edited_ms(entry));
    put_stream(event, entry->stream);
    put_number(event, "pieces", mesh_stream_entry_is_open(entry) ? entry->pieces : 0);
    put_number(event, "expires_ms", entry->expires_ms);
    put_true(event, "disappeared", entry->disappeared);
    put_true(event, "deleted", entry->deleted);
    put_true(event, "erased", entry->erased);
    put_true(event, "system", entry->system);
    put_true(event, "chat_deleted", entry->chat_deleted);
    put_true(event, "chat_encrypted", mesh_content_announces_encryption(entry));
    put_true(event, "channel", entry->channel);
    return event;
}

static json_t *event_of_news(const Mesh__HookJob *job, const Mesh__HookNews *news)
{
    json_t *event = json_object();
    put_string(event, "type",
               news->kind == MESH__HOOK_KIND__HOOK_READ       ? "read"
               : news->kind == MESH__HOOK_KIND__HOOK_JOINED   ? "joined"
               : news->kind == MESH__HOOK_KIND__HOOK_LEFT     ? "left"
               : news->kind == MESH__HOOK_KIND__HOOK_REPORTED ? "reported"
               : news->kind == MESH__HOOK_KIND__HOOK_STREAM   ? "stream"
                                                              : "undelivered");
    put_string(event, "user", mesh_qid_bare(news->user));
    put_number(event, "seq", news->seq);
    put_number(event, "ts_ms", news->ts_ms);
    put_string(event, "reason", news->reason);
    put_string(event, "text", news->text);
    put_number(event, "text_from", news->known_bytes);
    put_number(event, "thread", news->thread);
    if (news->kind == MESH__HOOK_KIND__HOOK_REPORTED || news->kind == MESH__HOOK_KIND__HOOK_UNDELIVERED) {
        put_about(event, job, news->seq);
    }
    /* Backends send this event's text by mail, where it would outlive a timer. */
    json_t *quote = json_object_get(event, "quote");
    if (news->kind == MESH__HOOK_KIND__HOOK_UNDELIVERED && json_object_get(quote, "expires_ms") != NULL) {
        json_object_del(quote, "body");
    }
    return event;
}

static json_t *event_of_gap(const Mesh__HookGap *gap)
{
    json_t *event = json_object();
    put_string(event, "type", "gap");
    put_number(event, "seq", gap->first_seq);
    put_number(event, "last_seq", gap->last_seq);
    return event;
}

static json_t *begin(const char *hook, const char *chat)
{
    json_t *root = json_object();
    put_string(root, "hook", hook);
    put_text(root, "tenant", chat, strcspn(chat, "/"));
    put_string(root, "chat", mesh_qid_bare(chat));
    put_string(root, "kind", mesh_id_is_direct(chat) ? "direct" : "group");
    return root;
}

static void finish(json_t *root, mesh_buf *out)
{
    char *text = mesh_json_dump(root, JSON_COMPACT);
    assert(text);
    mesh_buf_puts(out, text);
    free(text);
    json_decref(root);
}

static void put_members(json_t *to, Mesh__Member *const *members, size_t n)
{
    json_t *list = json_array();
    for (size_t i = 0; i < n; i++) {
        json_t *one = json_object();
        put_string(one, "user", mesh_qid_bare(members[i]->user));
        put_string(one, "name", members[i]->name);
        put_true(one, "alias", members[i]->alias);
        put_role(one, "role", members[i]->role);
        put_true(one, "app", members[i]->app);
        put_true(one, "guest", members[i]->guest);
        json_array_append_new(list, one);
    }
    put_list(to, "members", list);
}

/* Removes the fields that can be large from a request or from one of its events. */
static void remove_large_fields(json_t *object)
{
    const char *name;
    json_t *value;
    void *next;
    json_object_foreach_safe(object, next, name, value)
    {
        if (mesh_entry_fields_cell(name, MESH_ENTRY_PATH_WEBHOOK) == 'L') {
            json_object_del(object, name);
        }
    }
    json_object_del(object, "members");
    json_object_del(object, "text");
}

void mesh_webhook_json(const Mesh__HookJob *job, mesh_buf *out)
{
    json_t *root = begin(job->hook, job->chat);
    json_t *events = json_array();
    put_string(root, "name", job->name);
    put_metadata(root, job->metadata);
    put_true(root, "channel", job->channel);
    put_number(root, "member_count", job->member_count);
    put_members(root, job->members, job->n_members);
    put_id(root, "era", job->era);
    for (size_t i = 0; i < job->n_gaps; i++) {
        json_array_append_new(events, event_of_gap(job->gaps[i]));
    }
    for (size_t i = 0; i < job->n_partials; i++) {
        json_array_append_new(events, event_of_entry(job, "partial", job->partials[i]));
    }
    for (size_t i = 0; i < job->n_entries; i++) {
        json_array_append_new(events, event_of_entry(job, "message", job->entries[i]));
    }
    for (size_t i = 0; i < job->n_news; i++) {
        json_array_append_new(events, event_of_news(job, job->news[i]));
    }
    if (job->truncated) {
        remove_large_fields(root);
        for (size_t i = 0; i < json_array_size(events); i++) {
            remove_large_fields(json_array_get(events, i));
        }
        put_true(root, "truncated", true);
    }
    json_object_set_new(root, "events", events);
    finish(root, out);
}

/* ---- moderation webhook ---- */

static void put_body_to_check(json_t *payload, ProtobufCBinaryData body, bool encrypted)
{
    put_true(payload, "encrypted", encrypted);
    if (!encrypted) {
        put_text(payload, "body", (const char *)body.data, body.len);
    }
}

static void put_content_to_check(json_t *to, const Mesh__Send *send, const mesh_webhook_signer *signer)
{
    const bool encrypted = send->epoch != 0;
    put_string(to, "content_type", send->content_type);
    put_body_to_check(to, send->body, encrypted);
    put_metadata(to, send->metadata);
    put_attachments(to, send->attachments, send->n_attachments, encrypted ? NULL : signer);
}

/* The original's text must not be in the payload's `body`. A filter would respond with a masked text, which is invalid
 * for a forward. */
static void put_forward_to_check(json_t *payload, const Mesh__Send *send, const mesh_webhook_signer *signer)
{
    json_t *forward = json_object();
    put_string(forward, "chat", mesh_qid_bare(send->forwarded->chat));
    put_number(forward, "seq", send->forwarded->seq);
    if (send->forwarded->checked_version != 0) {
        put_content_to_check(forward, send, signer);
    }
    put_string(payload, "content_type", "text/plain"); /* the default, because the request cannot have a type */
    json_object_set_new(payload, "forward", forward);
}

static json_t *moderation_of_send(const Mesh__Send *send, const mesh_webhook_signer *signer)
{
    json_t *payload = json_object();
    put_string(payload, "kind", "text");
    put_string(payload, "sender", mesh_qid_bare(send->user));
    put_string(payload, "sender_name", send->user_name);
    put_string(payload, "via", send->via);
    put_string(payload, "to", send->peer[0] != '\0' ? mesh_qid_bare(send->peer) : "");
    put_string(payload, "client_msg_id", send->client_msg_id);
    if (send->forwarded != NULL) {
        put_forward_to_check(payload, send, signer);
    } else {
        put_content_to_check(payload, send, signer);
    }
    put_number(payload, "reply_to", send->reply_to);
    put_true(payload, "thread_only", send->thread_only);
    put_stream(payload, send->stream ? MESH__STREAM_STATE__STREAM_OPEN : MESH__STREAM_STATE__STREAM_NONE);
    put_users(payload, "mentions", send->mentions, send->n_mentions);
    put_true(payload, "mention_all", send->mention_all);
    return payload;
}

static json_t *moderation_of_edit(const Mesh__Change *change)
{
    json_t *payload = json_object();
    put_string(payload, "kind", "edited");
    put_string(payload, "sender", mesh_qid_bare(change->user));
    put_string(payload, "sender_name", change->user_name);
    put_string(payload, "client_msg_id", change->client_msg_id);
    put_number(payload, "ref_seq", change->seq);
    put_body_to_check(payload, change->body, change->epoch != 0);
    put_metadata(payload, change->metadata);
    put_users(payload, "mentions", change->mentions, change->n_mentions);
    put_true(payload, "mention_all", change->mention_all);
    return payload;
}

static json_t *moderation_of_reaction(const Mesh__Change *change)
{
    json_t *payload = json_object();
    put_string(payload, "kind", "reacted");
    put_string(payload, "sender", mesh_qid_bare(change->user));
    put_string(payload, "sender_name", change->user_name);
    put_string(payload, "client_msg_id", change->client_msg_id);
    put_number(payload, "ref_seq", change->seq);
    put_string(payload, "reaction", change->reaction);
    return payload;
}

/* A piece looks like an edit, so that a backend that knows nothing of streams checks it too. */
static json_t *moderation_of_piece(const Mesh__StreamWrite *piece)
{
    json_t *payload = json_object();
    put_string(payload, "kind", "edited");
    put_string(payload, "sender", mesh_qid_bare(piece->user));
    put_number(payload, "ref_seq", piece->seq);
    put_string(payload, "body", piece->body);
    put_number(payload, "body_from", piece->body_from);
    put_stream(payload, piece->state);
    return payload;
}

static json_t *moderation_of_chat_edit(const Mesh__ChatEdit *edit, const mesh_webhook_signer *signer)
{
    json_t *payload = json_object();
    put_string(payload, "kind", edit->op == MESH__EDIT_OP__EDIT_ADD ? "added" : "renamed");
    put_string(payload, "sender", mesh_qid_bare(edit->user));
    put_string(payload, "sender_name", edit->user_name);
    put_string(payload, "client_msg_id", edit->client_msg_id);
    put_string(payload, "name", edit->name);
    put_metadata(payload, edit->metadata);
    put_users(payload, "users", edit->members, edit->n_members);
    put_attachments(payload, &edit->picture, edit->picture != NULL, signer);
    return payload;
}

static json_t *moderation_of_create(const Mesh__ChatCreate *create)
{
    json_t *payload = json_object();
    put_string(payload, "kind", "created");
    put_string(payload, "sender", mesh_qid_bare(create->user));
    put_string(payload, "sender_name", create->user_name);
    put_string(payload, "client_msg_id", create->client_msg_id);
    put_string(payload, "name", create->name);
    put_metadata(payload, create->metadata);
    put_users(payload, "users", create->members, create->n_members);
    return payload;
}

static json_t *moderation_of_event(const Mesh__ChatEvent *event)
{
    json_t *payload = json_object();
    put_string(payload, "kind", "event");
    put_string(payload, "sender", mesh_qid_bare(event->user));
    put_string(payload, "name", event->name);
    put_string(payload, "data", event->data);
    return payload;
}

/* Builds the moderation request for a display name, status text or user's avatar. None belongs to a chat, so the
 * payload has no top-level `chat` and `kind` fields. */
static void put_profile_moderation(const char *hook, const Mesh__Msg *msg, mesh_buf *out)
{
    json_t *root = json_object(), *payload = json_object();
    const char *user;
    if (msg->body_case == MESH__MSG__BODY_STATE_SET) {
        user = msg->state_set->user;
        put_string(payload, "kind", "status");
        put_string(payload, "text", msg->state_set->status->text);
    } else if (msg->body_case == MESH__MSG__BODY_CARD_SET) {
        user = msg->card_set->user;
        put_string(payload, "kind", "avatar");
        put_string(payload, "avatar", msg->card_set->card->avatar);
        put_string(payload, "large_avatar", msg->card_set->large_avatar);
    } else {
        const bool signs_up = msg->body_case == MESH__MSG__BODY_USER_ADD;
        user = signs_up ? msg->user_add->user : msg->profile->user;
        put_string(payload, "kind", "profile");
        put_string(payload, "name", signs_up ? msg->user_add->name : msg->profile->name);
    }
    put_string(root, "hook", hook);
    put_text(root, "tenant", user, strcspn(user, "/"));
    put_string(payload, "sender", mesh_qid_bare(user));
    put_true(payload, "sender_guest", msg->guest);
    json_object_set_new(root, "before", payload);
    finish(root, out);
}

void mesh_webhook_json_moderation(const char *hook, const Mesh__Msg *msg, const mesh_webhook_signer *signer,
                                  mesh_buf *out)
{
    const char *chat;
    json_t *payload;
    switch (msg->body_case) {
    case MESH__MSG__BODY_PROFILE:
    case MESH__MSG__BODY_USER_ADD:
    case MESH__MSG__BODY_STATE_SET:
    case MESH__MSG__BODY_CARD_SET:
        put_profile_moderation(hook, msg, out);
        return;
    case MESH__MSG__BODY_CHANGE:
        chat = msg->change->chat;
        payload = msg->change->op == MESH__CHANGE_OP__CHANGE_REACT ? moderation_of_reaction(msg->change)
                                                                   : moderation_of_edit(msg->change);
        break;
    case MESH__MSG__BODY_STREAM_WRITE:
        chat = msg->stream_write->chat;
        payload = moderation_of_piece(msg->stream_write);
        break;
    case MESH__MSG__BODY_CHAT_EDIT:
    case MESH__MSG__BODY_CHAT_EDIT_MORE:
        chat = msg->chat_edit->chat;
        payload = moderation_of_chat_edit(msg->chat_edit, signer);
        break;
    case MESH__MSG__BODY_CHAT_CREATE:
        chat = msg->chat_create->chat;
        payload = moderation_of_create(msg->chat_create);
        break;
    case MESH__MSG__BODY_CHAT_EVENT:
        chat = msg->chat_event->chat;
        payload = moderation_of_event(msg->chat_event);
        break;
    default:
        chat = msg->send->chat;
        payload = moderation_of_send(msg->send, signer);
        break;
    }
    put_true(payload, "sender_guest", msg->guest);
    json_t *root = begin(hook, chat);
    json_object_set_new(root, "before", payload);
    finish(root, out);
}
