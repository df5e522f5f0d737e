/* Builds the reference model: orders the requests of each chat by the seq in their acks and replays them. */
#include "tests/simulator/model.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/num.h"
#include "tests/simulator/impl.h"

/* These are also the first three options of a poll. */
const char *const sim_model_reactions[MODEL_REACTIONS] = { "1\ufe0f\u20e3", "2\ufe0f\u20e3", "3\ufe0f\u20e3" };

static size_t user_index(const model *m, const char *name)
{
    size_t user = 0;
    while (user < m->n_users && strcmp(m->connected[user]->user, name) != 0) {
        user++;
    }
    return user;
}

model_users sim_model_users(const model *m, char *const *names, size_t n)
{
    model_users users = 0;
    for (size_t i = 0; i < n; i++) {
        users |= MODEL_BIT(user_index(m, names[i]));
    }
    return users;
}

size_t sim_model_reaction(const char *reaction)
{
    size_t i = 0;
    while (i + 1 < MODEL_REACTIONS && strcmp(sim_model_reactions[i], reaction) != 0) {
        i++;
    }
    return i;
}

model_chat *sim_model_chat(const model *m, const char *id)
{
    for (size_t i = 0; i < m->n_chats; i++) {
        if (strcmp(m->chats[i].id, id) == 0) {
            return &m->chats[i];
        }
    }
    return NULL;
}

/* ---- ordering the requests ---- */

/* Returns the request's client_msg_id, or NULL if this type of request creates no entry. */
static const char *client_msg_id(const Client__Request *r)
{
    switch (r->body_case) {
    case CLIENT__REQUEST__BODY_SEND:
        return r->send->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_CREATE:
        return r->chat_create->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_UPDATE:
        return r->chat_update->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_RULES:
        return r->chat_rules->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_ADD:
        return r->chat_add->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_REMOVE:
        return r->chat_remove->client_msg_id;
    case CLIENT__REQUEST__BODY_CHAT_LEAVE:
        return r->chat_leave->client_msg_id;
    case CLIENT__REQUEST__BODY_MESSAGE_EDIT:
        return r->message_edit->client_msg_id;
    case CLIENT__REQUEST__BODY_MESSAGE_DELETE:
        return r->message_delete->client_msg_id;
    case CLIENT__REQUEST__BODY_MESSAGE_REACT:
        return r->message_react->client_msg_id;
    case CLIENT__REQUEST__BODY_MESSAGE_PIN:
        return r->message_pin->client_msg_id;
    default:
        return NULL;
    }
}

/* Returns the seq of the entry that the request created, or 0 if it created none. Two kinds of response do not show
 * whether an entry was created:
 * - An ack with `dup` set means either that the request was a retry or that it had no effect.
 * - A rejection may be for a retry whose delayed first attempt was stored.
 * In both cases, the function looks for the request's client_msg_id among the entries that the sender has received. */
static uint64_t created_entry(const sim_op *op, const char **chat_p)
{
    const Client__Sent *sent = sim_sent(op);
    const char *id = client_msg_id(op->request);
    if (sent && !sent->dup) {
        *chat_p = sent->chat;
        return sent->seq;
    }
    for (size_t i = 0; id && (sent || op->tries > 1) && i < op->by->n_got; i++) {
        const Client__Message *entry = op->by->got[i].message;
        if (strcmp(entry->client_msg_id, id) == 0) {
            *chat_p = entry->chat;
            return entry->seq;
        }
    }
    return 0;
}

static void place(model *m, const sim_op *op, const char *id, uint64_t seq)
{
    model_chat *chat = sim_model_chat(m, id);
    if (!chat) {
        m->chats = mesh_realloc(m->chats, (m->n_chats + 1) * sizeof *m->chats);
        chat = &m->chats[m->n_chats++];
        *chat = (model_chat){ .id = id };
    }
    if (seq > chat->head) {
        chat->entries = mesh_realloc(chat->entries, (seq + 1) * sizeof *chat->entries);
        memset(chat->entries + chat->head + 1, 0, (seq - chat->head) * sizeof *chat->entries);
        chat->head = seq;
    }
    if (chat->entries[seq].op) {
        sim_violation(m->s, "model: two requests were acked as %s %" PRIu64, id, seq);
    }
    chat->entries[seq] = (model_entry){ .op = op, .sender = user_index(m, op->by->user) };
}

static bool is_discard(const sim_op *start, const Client__Message *deletion)
{
    return start->request->send->stream && !deletion->client_msg_id[0] && !deletion->disappeared &&
           strcmp(deletion->sender, start->by->user) == 0;
}

/* No ack names the entry that ends a stream, because the server may end it by itself. */
static void place_stream_end(model *m, const sim_op *op)
{
    const Client__Message *end = sim_model_stream_end(op);
    if (op->request->body_case == CLIENT__REQUEST__BODY_SEND && end && (end->ends_stream || is_discard(op, end))) {
        place(m, op, end->chat, end->seq);
        sim_model_chat(m, end->chat)->entries[end->seq].ends = end->ref_seq;
        const sim_got *next = sim_find(op->by, end->chat, end->seq + 1);
        if (next && next->message->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED &&
            next->message->ref_seq == end->ref_seq && !next->message->client_msg_id[0]) {
            place(m, op, end->chat, end->seq + 1);
            sim_model_chat(m, end->chat)->entries[end->seq + 1].repeats_end = true;
        }
    }
}

/* The creator of a chat receives the deletions that its timer causes. */
static void place_expiries(model *m, const sim_op *op, const char *id)
{
    for (size_t i = 0; op->request->body_case == CLIENT__REQUEST__BODY_CHAT_CREATE && i < op->by->n_got; i++) {
        const Client__Message *entry = op->by->got[i].message;
        if (!entry->disappeared || strcmp(entry->chat, id) != 0) {
            continue;
        }
        uint64_t timer_ms = 1000 * (uint64_t)op->request->chat_create->disappear_s;
        const Client__Message *message = sim_find(op->by, id, entry->ref_seq)->message;
        if (!timer_ms || entry->ts_ms < message->expires_ms ||
            (!message->stream && !message->deleted && message->expires_ms != message->ts_ms + timer_ms)) {
            sim_violation(m->s, "model: %s %" PRIu64 " disappeared at the wrong time", id, entry->ref_seq);
        }
        place(m, op, id, entry->seq);
        sim_model_chat(m, id)->entries[entry->seq].expires = entry->ref_seq;
    }
}

static bool removes_reaction_of_other(const sim_op *op)
{
    return op->request->body_case == CLIENT__REQUEST__BODY_MESSAGE_REACT && op->request->message_react->user[0];
}

/* Such an entry is the reactor's, and has no client_msg_id. Only a group's owner may cause it. */
static void place_reaction_removals(model *m, const sim_op *op)
{
    const Client__MessageReact *r = op->request->message_react;
    const model_chat *chat = sim_model_chat(m, r->chat);
    const sim_op *first = chat->entries[1].op;
    if (!first || first->request->body_case != CLIENT__REQUEST__BODY_CHAT_CREATE || first->by != op->by) {
        return;
    }
    for (size_t i = 0; i < op->by->n_got; i++) {
        const Client__Message *entry = op->by->got[i].message;
        if (entry->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED && entry->off && entry->ref_seq == r->seq &&
            strcmp(entry->chat, r->chat) == 0 && strcmp(entry->sender, r->user) == 0 &&
            strcmp(entry->reaction, r->reaction) == 0 && (entry->seq > chat->head || !chat->entries[entry->seq].op)) {
            place(m, op, r->chat, entry->seq);
            chat->entries[entry->seq].sender = user_index(m, r->user);
            chat->entries[entry->seq].moderated = true;
        }
    }
}

/* ---- replaying the requests ---- */

static void join(model_chat *chat, uint64_t seq, model_users users)
{
    for (size_t user = 0; user < MODEL_USERS; user++) {
        chat->joined[user] = users & ~chat->members & MODEL_BIT(user) ? seq : chat->joined[user];
    }
    chat->members |= users;
}

static void replay_send(const model *m, model_chat *chat, uint64_t seq, const Client__Send *send)
{
    model_entry *e = &chat->entries[seq];
    if (send->to[0]) {
        join(chat, seq, MODEL_BIT(e->sender) | sim_model_users(m, &send->to, 1));
    }
    e->text = send->body; /* for a forwarded message, resolve_forward sets the text later */
    e->mentions = sim_model_users(m, send->mentions, send->n_mentions) & chat->members;
    e->mention_all = send->mention_all;
    e->silent = send->silent;
    e->keep_unread = send->keep_unread;
    e->poll = sim_model_poll(send->poll);
    e->thread_only = send->thread_only;
    e->reply_to = send->reply_to;
    if (e->reply_to) {
        const model_entry *quoted = &chat->entries[e->reply_to];
        e->quote_closed = chat->from_join && (chat->members & ~quoted->audience);
        e->thread = quoted->thread ? quoted->thread : e->reply_to;
        model_entry *root = &chat->entries[e->thread];
        root->replies++;
        if (!root->tracked && e->thread_only && !e->silent) {
            root->tracked = seq;
            root->addressees = root->deleted_seq ? 0 : root->mentions;
        }
    }
}

static void replay_change(const model *m, model_chat *chat, uint64_t seq, const Client__Request *r)
{
    model_users sender = MODEL_BIT(chat->entries[seq].sender);
    if (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_EDIT && r->message_edit->metadata_only) {
        model_entry *e = &chat->entries[r->message_edit->seq];
        sim_model_replay_patch(m, &e->metadata, r->message_edit->metadata_patch, r->message_edit->if_metadata);
        e->edited_seq = seq;
        /* Before the upgrade, a patch is an ordinary edit. Only its entry tells when it was applied. */
        if (sim_find(m->connected[chat->entries[seq].sender], chat->id, seq)->message->metadata_only) {
            e->unlisted = sim_model_unpatched(e->unlisted, r->message_edit->metadata_patch);
        } else {
            e->unlisted = e->metadata;
            e->mentions &= chat->members;
            e->text_seq = seq;
        }
    } else if (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_EDIT) {
        model_entry *e = &chat->entries[r->message_edit->seq];
        e->text = r->message_edit->body;
        e->mentions = sim_model_users(m, r->message_edit->mentions, r->message_edit->n_mentions) & chat->members;
        e->mention_all = r->message_edit->mention_all;
        e->edited_seq = e->text_seq = seq;
        if (r->message_edit->metadata[0] != '\0') {
            e->metadata = e->unlisted = sim_model_metadata(r->message_edit->metadata);
        }
    } else if (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_DELETE) {
        model_entry *e = &chat->entries[r->message_delete->seq];
        e->hidden |= r->message_delete->for_me ? sender : 0;
        e->deleted_seq = r->message_delete->for_me ? e->deleted_seq : seq;
        e->pinned = e->pinned && !e->deleted_seq;
    } else if (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_REACT) {
        model_entry *e = &chat->entries[r->message_react->seq];
        model_users *users = &e->reacted[sim_model_reaction(r->message_react->reaction)];
        *users = r->message_react->off ? *users & ~sender : *users | sender;
    } else {
        chat->entries[r->message_pin->seq].pinned = !r->message_pin->off;
    }
}

static void replay(const model *m, model_chat *chat, uint64_t seq)
{
    model_entry *e = &chat->entries[seq];
    const Client__Request *r = e->op->request;
    model_users before = chat->members;
    switch (r->body_case) {
    case CLIENT__REQUEST__BODY_CHAT_CREATE:
        if (e->expires) {
            chat->entries[e->expires].deleted_seq = seq;
            chat->entries[e->expires].pinned = false;
            break;
        }
        chat->disappear_s = r->chat_create->disappear_s;
        chat->from_join = r->chat_create->history == CLIENT__HISTORY_RULE__HISTORY_RULE_FROM_JOIN;
        join(chat, seq, MODEL_BIT(e->sender) | sim_model_users(m, r->chat_create->members, r->chat_create->n_members));
        break;
    case CLIENT__REQUEST__BODY_CHAT_UPDATE:
        sim_model_replay_patch(m, &chat->metadata, r->chat_update->metadata_patch, r->chat_update->if_metadata);
        break;
    case CLIENT__REQUEST__BODY_CHAT_RULES:
        sim_model_replay_rules(m, chat, r->chat_rules);
        break;
    case CLIENT__REQUEST__BODY_CHAT_ADD:
        join(chat, seq, sim_model_users(m, r->chat_add->members, r->chat_add->n_members));
        break;
    case CLIENT__REQUEST__BODY_CHAT_REMOVE:
        chat->members &= ~sim_model_users(m, r->chat_remove->members, r->chat_remove->n_members);
        break;
    case CLIENT__REQUEST__BODY_CHAT_LEAVE:
        chat->members &= ~MODEL_BIT(e->sender);
        break;
    case CLIENT__REQUEST__BODY_SEND:
        if (!e->repeats_end) {
            e->ends ? sim_model_end_stream(m, chat, seq) : replay_send(m, chat, seq, r->send);
        }
        break;
    default:
        replay_change(m, chat, seq, r);
        sim_model_check_poll_rule(m, chat, seq);
    }
    e->audience = before | chat->members;
    for (size_t user = 0; user < m->n_users; user++) {
        chat->last[user] = e->audience & MODEL_BIT(user) ? seq : chat->last[user];
    }
}

/* Applies an acknowledged request whose effect does not depend on its position in the chat. */
static void replay_unordered(const model *m, const sim_op *op)
{
    const Client__Request *r = op->request;
    size_t user = user_index(m, op->by->user);
    if (r->body_case == CLIENT__REQUEST__BODY_READ) {
        uint64_t *read = &sim_model_chat(m, r->read->chat)->read[user];
        *read = r->read->seq > *read ? r->read->seq : *read;
    } else if (r->body_case == CLIENT__REQUEST__BODY_CHAT_CLEAR) {
        uint64_t *cleared = &sim_model_chat(m, r->chat_clear->chat)->cleared[user];
        *cleared = mesh_max(*cleared, r->chat_clear->seq);
    } else if (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_DELETE && r->message_delete->for_me) {
        model_entry *e = &sim_model_chat(m, r->message_delete->chat)->entries[r->message_delete->seq];
        e->hidden_outside |= MODEL_BIT(user) & ~e->hidden;
    }
}

/* ---- versions of a text ---- */

/* Returns the text that the entry at seq `by` set for message `seq`. Returns "" if that entry deleted the message, and
 * NULL if it did not change the text. */
static const char *text_set_by(const model_chat *chat, uint64_t by, uint64_t seq)
{
    const Client__Request *r = chat->entries[by].op->request;
    if (chat->entries[by].ends == seq) {
        return chat->entries[by].streamed;
    }
    if (by == seq && r->body_case == CLIENT__REQUEST__BODY_SEND) {
        return r->send->forward ? chat->entries[seq].text : r->send->body;
    }
    if (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_EDIT && r->message_edit->seq == seq &&
        !r->message_edit->metadata_only) {
        return r->message_edit->body;
    }
    return by == chat->entries[seq].deleted_seq ? "" : NULL;
}

uint64_t sim_model_version(const model_chat *chat, uint64_t seq, const char *text, bool prefix)
{
    for (uint64_t by = seq; by <= chat->head; by++) {
        const char *set = text_set_by(chat, by, seq);
        if (set && strncmp(set, text, strlen(text) + !prefix) == 0) {
            return by;
        }
    }
    return 0;
}

/* Returns true if a later edit or deletion of message `seq` was acknowledged before `time`. "Later" means after
 * `version`, the seq of the entry that set the text in question. */
static bool was_replaced(const model_chat *chat, uint64_t seq, uint64_t version, mesh_ms time)
{
    for (uint64_t by = version + 1; by <= chat->head; by++) {
        const sim_op *op = chat->entries[by].op;
        if (text_set_by(chat, by, seq) && sim_sent(op) && op->answered < time) {
            return true;
        }
    }
    return false;
}

/* Returns the text of a message as the users' always-connected devices received it. Uses the first non-empty text
 * found, or "" if there is none. */
static const char *received_text(const model *m, const char *chat, uint64_t seq)
{
    for (size_t user = 0; user < m->n_users; user++) {
        const sim_got *got = sim_find(m->connected[user], chat, seq);
        if (got && got->message->body[0]) {
            return got->message->body;
        }
    }
    return "";
}

/* Determines the text of a forwarded message. The original is in another chat, so the acks do not show whether an edit
 * of the original came before or after the forward. The model therefore accepts any version of the original that the
 * sender may see and that was current during the request. */
static void resolve_forward(const model *m, model_chat *chat, uint64_t seq)
{
    model_entry *e = &chat->entries[seq];
    const Client__MessageAt *at = e->op->request->send->forward;
    const model_chat *source = sim_model_chat(m, at->chat);
    e->text = received_text(m, chat->id, seq);
    uint64_t version = e->text[0] ? sim_model_version(source, at->seq, e->text, false) : 0;
    bool valid = version && version <= source->last[e->sender] && !was_replaced(source, at->seq, version, e->op->asked);
    if (!valid && (e->text[0] || !e->deleted_seq)) {
        sim_violation(m->s, "model: %s %" PRIu64 " forwards %s %" PRIu64 " with the wrong text \"%.16s\"", chat->id,
                      seq, at->chat, at->seq, e->text);
    }
}

/* ---- the model ---- */

static void find_devices(model *m)
{
    for (sim_client *c = m->s->clients; c; c = c->next) {
        /* sim_client_new creates the checker's device just before the user's first client, so that client is
         * c->next. */
        if (strcmp(c->device, SIM_READER) == 0) {
            assert(m->n_users < MODEL_USERS);
            m->offline[m->n_users] = c;
            m->connected[m->n_users++] = c->next;
        }
    }
}

bool sim_model_build(model *m, sim *s)
{
    *m = (model){ .s = s };
    find_devices(m);
    for (const sim_op *op = s->ops; op; op = op->next_all) {
        const char *id = NULL;
        uint64_t seq = removes_reaction_of_other(op) ? 0 : created_entry(op, &id);
        if (seq) {
            place_expiries(m, op, id);
            place(m, op, id, seq);
            place_stream_end(m, op);
        }
    }
    for (const sim_op *op = s->ops; op; op = op->next_all) {
        if (removes_reaction_of_other(op)) {
            place_reaction_removals(m, op);
        } else if (op->request->body_case == CLIENT__REQUEST__BODY_BLOCK) {
            m->blocked[user_index(m, op->by->user)] |= sim_model_users(m, &op->request->block->user, 1);
        }
    }
    for (size_t i = 0; i < m->n_chats; i++) {
        for (uint64_t seq = 1; seq <= m->chats[i].head; seq++) {
            if (!m->chats[i].entries[seq].op) {
                sim_violation(s, "model: no request was acked as %s %" PRIu64, m->chats[i].id, seq);
                return false;
            }
            replay(m, &m->chats[i], seq);
        }
    }
    for (const sim_op *op = s->ops; op; op = op->next_all) {
        if (op->state == OP_DONE) {
            replay_unordered(m, op);
        }
    }
    for (size_t i = 0; i < m->n_chats; i++) {
        for (uint64_t seq = 1; seq <= m->chats[i].head; seq++) {
            const model_entry *e = &m->chats[i].entries[seq];
            if (e->op->request->body_case == CLIENT__REQUEST__BODY_SEND && e->op->request->send->forward) {
                resolve_forward(m, &m->chats[i], seq);
            }
        }
    }
    return true;
}

static size_t author(const model *m, const model_entry *message)
{
    const Client__MessageAt *source = message->op->request->send->forward;
    return source ? sim_model_chat(m, source->chat)->entries[source->seq].sender : message->sender;
}

void sim_model_erase(const model *m, size_t user)
{
    for (size_t i = 0; i < m->n_chats; i++) {
        const model_chat *chat = &m->chats[i];
        for (uint64_t seq = 1; seq <= chat->head; seq++) {
            model_entry *e = &chat->entries[seq];
            if (e->text && (e->sender == user || author(m, e) == user)) {
                e->deleted_seq = chat->head + 1;
            }
        }
    }
}

void sim_model_ban(const model *m, size_t user)
{
    for (size_t i = 0; i < m->n_chats; i++) {
        model_chat *chat = &m->chats[i];
        chat->listed = chat->listed && chat->entries[1].sender != user; /* the creator is the only admin */
        for (uint64_t seq = 1; seq <= chat->head; seq++) {
            model_entry *e = &chat->entries[seq];
            if (e->text && e->sender == user) {
                e->deleted_seq = chat->head + 1;
            }
            for (size_t r = 0; r < MODEL_REACTIONS && !e->poll.options; r++) {
                e->reacted[r] &= ~MODEL_BIT(user);
            }
        }
    }
}

void sim_model_fini(model *m)
{
    for (size_t i = 0; i < m->n_chats; i++) {
        for (uint64_t seq = 1; seq <= m->chats[i].head; seq++) {
            free(m->chats[i].entries[seq].streamed);
        }
        free(m->chats[i].entries);
    }
    free(m->chats);
}

/* ---- what a user sees ---- */

bool sim_model_may_read(const model_chat *chat, size_t user, uint64_t seq)
{
    return chat->from_join ? (chat->entries[seq].audience & MODEL_BIT(user)) != 0 : seq <= chat->last[user];
}

bool sim_model_in_history(const model_chat *chat, size_t user, uint64_t seq)
{
    return seq > chat->cleared[user] && sim_model_may_read(chat, user, seq);
}

/* A former member sees no text for a message that was edited after the member left. */
static bool has_text(const model_chat *chat, size_t user, const model_entry *e)
{
    return !e->deleted_seq && e->text_seq <= chat->last[user];
}

model_view sim_model_view(const model_chat *chat, size_t user, uint64_t seq)
{
    const model_entry *e = &chat->entries[seq];
    bool member = chat->members & MODEL_BIT(user);
    model_view view = { .text = "", .quote = "", .pinned = member && e->pinned, .replies = member ? e->replies : 0 };
    for (uint64_t reply = seq + 1; view.replies && reply <= chat->head; reply++) {
        view.deleted_replies += chat->entries[reply].thread == seq && chat->entries[reply].deleted_seq;
    }
    view.thread_only = e->thread_only;
    view.deleted = e->deleted_seq || chat->disappear_s || ((e->hidden | e->hidden_outside) & MODEL_BIT(user));
    if (view.deleted) {
        return view;
    }
    view.edited = e->edited_seq != 0 && !chat->entries[e->edited_seq].ends;
    view.text_edited = e->text_seq != 0 && !chat->entries[e->text_seq].ends;
    view.stream = e->stream;
    view.silent = e->silent;
    view.poll = e->poll;
    if (has_text(chat, user, e)) {
        view.text = e->text;
        view.metadata = e->edited_seq <= chat->last[user] ? e->metadata : e->unlisted;
        view.unlisted = e->unlisted;
        view.mentions = e->mentions;
        view.mention_all = e->mention_all;
    }
    view.reply_to = e->reply_to;
    if (e->reply_to && !e->quote_closed) {
        const model_entry *quoted = &chat->entries[e->reply_to];
        view.quote = has_text(chat, user, quoted) ? quoted->text : "";
        view.quote_deleted = quoted->deleted_seq != 0;
    }
    for (size_t i = 0; member && i < MODEL_REACTIONS; i++) {
        for (size_t other = 0; other < MODEL_USERS; other++) {
            view.reactions[i] += (e->reacted[i] & MODEL_BIT(other)) != 0;
        }
        view.mine[i] = e->reacted[i] & MODEL_BIT(user);
    }
    return view;
}
