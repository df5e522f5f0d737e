/* Compares the messages on each of a user's three devices with the reference model. One device was always connected,
 * and one was offline until the check; both build their messages from inbox entries. The third device is new and reads
 * history instead. */
#include "tests/simulator/model.h"

#include <inttypes.h>
#include <string.h>

#include "tests/simulator/impl.h"

#define ANSWER_MS 10000
#define QUOTE_BYTES 200

static model_view view_of(const model *m, const Client__Message *message)
{
    model_view view = { .text = message->body,
                        .quote = message->quote ? message->quote->body : "",
                        .edited = message->edited_ms != 0,
                        .text_edited = message->edited_ms != 0 && !message->unedited,
                        .unlisted = sim_model_unlisted(message),
                        .stream = message->stream,
                        .poll = sim_model_poll(message->poll),
                        .silent = message->silent && !message->deleted,
                        /* The model does not track which version a forward copied. */
                        .metadata = sim_model_metadata(message->forwarded ? "" : message->metadata),
                        .deleted = message->deleted,
                        .mention_all = message->mention_all,
                        .quote_deleted = message->quote && message->quote->deleted,
                        .mentions = sim_model_users(m, message->mentions, message->n_mentions),
                        .reply_to = message->quote ? message->quote->seq : 0,
                        .thread_only = message->thread_only,
                        .replies = message->replies,
                        .deleted_replies = message->deleted_replies };
    for (size_t i = 0; i < message->n_reactions; i++) {
        size_t reaction = sim_model_reaction(message->reactions[i]->reaction);
        view.reactions[reaction] = message->reactions[i]->count;
        view.mine[reaction] = message->reactions[i]->mine;
    }
    return view;
}

static void compare(const sim_client *c, const char *chat, uint64_t seq, const model_view *is, const model_view *due)
{
    const struct {
        const char *name;
        bool differs;
    } fields[] = {
        { "deleted flag", is->deleted != due->deleted },
        { "text", strcmp(is->text, due->text) != 0 },
        { "edited flag", is->edited != due->edited || is->text_edited != due->text_edited },
        { "patched keys", !sim_model_same_metadata(is->unlisted, due->unlisted) },
        { "silent flag", is->silent != due->silent },
        { "metadata", !sim_model_same_metadata(is->metadata, due->metadata) },
        { "stream state", is->stream != due->stream },
        { "poll", memcmp(&is->poll, &due->poll, sizeof is->poll) != 0 },
        { "mentions", is->mentions != due->mentions || is->mention_all != due->mention_all },
        { "quote", is->reply_to != due->reply_to || is->quote_deleted != due->quote_deleted ||
                       strncmp(is->quote, due->quote, QUOTE_BYTES) != 0 },
        { "reactions", memcmp(is->reactions, due->reactions, sizeof is->reactions) != 0 ||
                           memcmp(is->mine, due->mine, sizeof is->mine) != 0 },
        { "reply count", is->replies != due->replies },
        { "count of deleted replies", is->deleted_replies != due->deleted_replies },
        { "thread_only flag", is->thread_only != due->thread_only },
        { "pin", is->pinned != due->pinned },
    };
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        if (fields[i].differs) {
            sim_violation(c->s,
                          "model: %s has the wrong %s for %s %" PRIu64
                          ": \"%.12s\" quoting \"%.12s\"; the model has \"%.12s\" quoting \"%.12s\"",
                          c->name, fields[i].name, chat, seq, is->text, is->quote, due->text, due->quote);
            return;
        }
    }
}

/* ---- texts that a device must never receive ---- */

/* Checks a text that arrived for message `seq`. `late` means that the device connected after all changes were
 * delivered, so the text must be the final one. */
static void check_text(const sim_client *c, size_t user, const model_chat *chat, uint64_t seq, const char *text,
                       bool late)
{
    if (!text[0]) {
        return;
    }
    const model_entry *e = &chat->entries[seq];
    uint64_t version = sim_model_version(chat, seq, text, true);
    bool replaced = version < e->edited_seq && strncmp(e->text, text, strlen(text)) != 0; /* a patch keeps the text */
    const char *problem = !version                               ? "a text that the message never had"
                          : !sim_model_may_read(chat, user, seq) ? "a text from outside the user's membership"
                          : version > chat->last[user]           ? "an edit made after the user left"
                          : late && e->deleted_seq               ? "a deleted text"
                          : late && replaced                     ? "a replaced text"
                                                                 : NULL;
    if (problem) {
        sim_violation(c->s, "model: %s (%s) received %s for %s %" PRIu64 ": \"%.12s\"", c->name,
                      chat->members & MODEL_BIT(user) ? "member" : "former member", problem, chat->id, seq, text);
    }
}

static void check_texts(const sim_client *c, size_t user, const model_chat *chat, const Client__Message *entry,
                        bool late)
{
    check_text(c, user, chat, entry->ref_seq ? entry->ref_seq : entry->seq, entry->body, late);
    if (entry->quote) {
        check_text(c, user, chat, entry->quote->seq, entry->quote->body, late);
    }
}

/* ---- devices that apply their inbox ---- */

typedef struct local { /* a device's copy of one message */
    const Client__Message *message;
    model_view view;
    /* An edit of the message, or of the message that it quotes, arrived without its text. A real device would fetch
     * that text from history. */
    bool fetch_text, fetch_quote;
} local;

static void apply_to_message(const model *m, const sim_client *c, local *l, const Client__Message *change)
{
    size_t reaction = sim_model_reaction(change->reaction);
    switch (change->kind) {
    case CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED:
        l->fetch_text = change->off;
        l->view.text = change->body;
        /* A client may ignore the metadata of a stream's end. */
        l->view.metadata = change->ends_stream ? l->view.metadata : sim_model_metadata(change->metadata);
        l->view.stream = change->stream;
        l->view.unlisted = change->ends_stream ? l->view.unlisted : sim_model_unlisted(change);
        l->view.edited = change->edited_ms != 0;
        l->view.text_edited = l->view.edited && !change->unedited;
        l->view.mentions = sim_model_users(m, change->mentions, change->n_mentions);
        l->view.mention_all = change->mention_all;
        l->view.deleted = l->view.deleted || change->deleted;
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED:
        l->view.deleted = true;
        l->view.pinned = l->view.pinned && change->n_users > 0;
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED:
        l->view.reactions[reaction] = change->off ? l->view.reactions[reaction] - 1 : l->view.reactions[reaction] + 1;
        l->view.mine[reaction] = strcmp(change->sender, c->user) == 0 ? !change->off : l->view.mine[reaction];
        break;
    case CLIENT__ENTRY_KIND__ENTRY_KIND_PINNED:
        l->view.pinned = !change->off;
        break;
    default:
        break;
    }
}

static void apply_to_quote(local *l, const Client__Message *change)
{
    bool deletes = change->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED && change->n_users == 0;
    if (deletes || change->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED) {
        l->view.quote = change->body;
        l->view.quote_deleted = deletes || change->deleted;
        l->fetch_quote = !deletes && change->off;
    }
}

/* Returns the message at inbox index `at`, with the changes from all later inbox entries applied. */
static local fold(const model *m, const sim_client *c, size_t at)
{
    local l = { .message = c->got[at].message, .view = view_of(m, c->got[at].message) };
    const Client__Quote *quote = l.message->quote;
    for (size_t i = at + 1; i < c->n_got; i++) {
        const Client__Message *later = c->got[i].message;
        if (strcmp(later->chat, l.message->chat) != 0) {
            continue;
        }
        if (later->thread == l.message->seq) {
            l.view.replies += later->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT;
            l.view.deleted_replies += later->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED;
        }
        if (later->ref_seq == l.message->seq) {
            apply_to_message(m, c, &l, later);
        } else if (quote && quote->sender[0] && later->ref_seq == quote->seq) {
            apply_to_quote(&l, later);
        }
    }
    if (l.view.deleted) {
        l.view = (model_view){ .text = "",
                               .quote = "",
                               .deleted = true,
                               .thread_only = l.view.thread_only,
                               .pinned = l.view.pinned,
                               .replies = l.view.replies,
                               .deleted_replies = l.view.deleted_replies };
    }
    return l;
}

static void check_local(const model *m, size_t user, const sim_client *c, const model_chat *chat, size_t at)
{
    local l = fold(m, c, at);
    model_view due = sim_model_view(chat, user, l.message->seq);
    /* An edit may arrive without its text only in a group that hides older messages from new members. */
    if (l.fetch_text && chat->from_join) {
        l.view.text = due.text;
        l.view.metadata = due.metadata;
        l.view.unlisted = due.unlisted;
        l.view.edited = due.edited;
        l.view.text_edited = due.text_edited;
        l.view.mentions = due.mentions;
        l.view.mention_all = due.mention_all;
    }
    l.view.quote = l.fetch_quote && chat->from_join ? due.quote : l.view.quote;
    compare(c, chat->id, l.message->seq, &l.view, &due);
}

void sim_model_check_inbox(const model *m, size_t user, const sim_client *c)
{
    size_t due = 0;
    for (size_t i = 0; i < c->n_got; i++) {
        due += c->got[i].message->thread_state != NULL;
    }
    for (size_t i = 0; i < m->n_chats; i++) {
        for (uint64_t seq = 1; seq <= m->chats[i].head; seq++) {
            due += (m->chats[i].entries[seq].audience & MODEL_BIT(user)) != 0;
        }
    }
    if (c->n_got != due) {
        sim_violation(m->s, "model: %s received %zu entries; the model has %zu", c->name, c->n_got, due);
    }
    for (size_t i = 0; i < c->n_got; i++) {
        const Client__Message *entry = c->got[i].message;
        const model_chat *chat = sim_model_chat(m, entry->chat);
        if (entry->thread_state) {
            continue;
        }
        if (!chat || entry->seq > chat->head || !(chat->entries[entry->seq].audience & MODEL_BIT(user))) {
            sim_violation(m->s, "model: %s must not receive %s %" PRIu64, c->name, entry->chat, entry->seq);
            continue;
        }
        check_texts(c, user, chat, entry, c == m->offline[user]);
        /* Check only the messages since the user last joined. The inbox lacks the changes that were made while the user
         * was not a member, so a device reads older messages from history. */
        if (chat->entries[entry->seq].text && (chat->members & MODEL_BIT(user)) && entry->seq >= chat->joined[user]) {
            check_local(m, user, c, chat, i);
        }
    }
}

/* ---- new devices ---- */

static void check_page(const model *m, size_t user, const sim_client *c, const Client__Summary *summary,
                       const Client__Page *page)
{
    const model_chat *chat = sim_model_chat(m, summary->chat);
    for (size_t i = 0; i < page->n_messages; i++) {
        const Client__Message *entry = page->messages[i];
        if (entry->seq > chat->head || !sim_model_in_history(chat, user, entry->seq)) {
            sim_violation(m->s, "model: history shows %s %" PRIu64 " to %s", chat->id, entry->seq, c->user);
            continue;
        }
        check_texts(c, user, chat, entry, true);
        if (chat->entries[entry->seq].text) {
            model_view is = view_of(m, entry), due = sim_model_view(chat, user, entry->seq);
            for (size_t pin = 0; pin < summary->n_pinned; pin++) {
                is.pinned = is.pinned || summary->pinned[pin] == entry->seq;
            }
            compare(c, chat->id, entry->seq, &is, &due);
        }
    }
}

static void check_preview(const sim_client *c, size_t user, const model_chat *chat, const Client__Summary *summary)
{
    const Client__Message *last = summary->last;
    if (last->seq > chat->cleared[user]) {
        check_texts(c, user, chat, last, true);
    } else if (!last->hidden || last->body[0] || last->quote) {
        sim_violation(c->s, "model: %s lists %s with a cleared message", c->name, chat->id);
    }
    for (size_t i = 0; i < summary->n_pinned; i++) {
        if (summary->pinned[i] <= chat->cleared[user]) {
            sim_violation(c->s, "model: %s lists %s with a cleared pin", c->name, chat->id);
        }
    }
}

void sim_model_check_history(const model *m, size_t user, sim_client *c, const Client__Summary *summary)
{
    const model_chat *chat = sim_model_chat(m, summary->chat);
    size_t shown = 0, due = 0;
    uint64_t after = 0;
    if ((chat->members & MODEL_BIT(user)) &&
        !sim_model_same_metadata(sim_model_metadata(summary->metadata), chat->metadata)) {
        sim_violation(m->s, "model: %s has the wrong metadata %s", chat->id, summary->metadata);
    }
    if (summary->last) {
        check_preview(c, user, chat, summary);
    }
    for (bool more = true; more;) {
        const sim_op *op = sim_history(c, chat->id, 0, after, after == 0, 200);
        if (!SIM_WAIT(m->s, ANSWER_MS, op->state != OP_WAITING) || op->state != OP_DONE) {
            sim_violation(m->s, "model: %s cannot read %s: error %u", c->name, chat->id, op->code);
            return;
        }
        const Client__Page *page = op->answer->page;
        check_page(m, user, c, summary, page);
        shown += page->n_messages;
        more = page->has_more && page->n_messages > 0;
        after = more ? page->messages[page->n_messages - 1]->seq : after;
    }
    for (uint64_t seq = 1; seq <= chat->head; seq++) {
        due += sim_model_in_history(chat, user, seq);
    }
    if (shown != due) {
        sim_violation(m->s, "model: history of %s shows %zu entries to %s; the model has %zu", chat->id, shown, c->user,
                      due);
    }
}
