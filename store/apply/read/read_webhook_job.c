/* Reads a chat's pending webhook events and builds a job for a push node. store/webhooks/webhooks.c calls it on the
 * leader. */
#include "store/apply/read/read_webhook_job.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/entry_blank.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"
#include "store/apply/chat/direct_chat.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/chat/messages/visibility.h"
#include "store/apply/chat/webhook_undelivered.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/common/names.h"
#include "store/apply/read/read.h"
#include "store/apply/user/guest_mark.h"
#include "store/apply/webhooks/webhook_queue.h"
#include "store/apply/webhooks/webhook_versions.h"

typedef struct builder {
    store_fsm *fsm;
    mesh_arena *arena;
    const store_webhook *hook;
    const store_chat *chat;        /* NULL if the chat no longer exists */
    bool probe;                    /* the chat's only member is a test user of `parley probe`, so no events are sent */
    bool versions;                 /* the webhook receives this chat's `versions` */
    const Mesh__HookGap *uncopied; /* from the cursor; may be NULL */
    Mesh__HookJob *job;
    Mesh__HookDone *done;
    size_t max_events, bytes, elements;
    uint64_t now_ms;
} builder;

/* The most events that can accompany one entry: its partials, a gap before it, and one after it. */
#define COMPANIONS (STORE_WEBHOOK_VERSIONS_PARTIALS + 2)

/* Returns true if an event of this size fits into the job. */
static bool fits(const builder *m, size_t bytes, size_t elements)
{
    size_t n = m->job->n_entries + m->job->n_news;
    if (m->versions && n + m->job->n_gaps + m->job->n_partials + COMPANIONS >= STORE_WEBHOOK_QUEUE_EVENTS) {
        return false;
    }
    return n == 0 || (n < m->max_events && m->bytes + bytes <= STORE_WEBHOOK_QUEUE_BYTES &&
                      m->elements + elements <= STORE_PAGE_ELEMENTS);
}

/* Adds a summary of message `seq` to the job, so that the backend does not have to fetch the message. The summary has
 * the author and the start of the text. Sets *of_p to the message, or to NULL if it no longer exists. */
static mesh_err add_about(builder *m, uint64_t seq, Mesh__Entry **of_p)
{
    size_t i = 0;
    mesh_err err = m->chat != NULL && m->chat->deleted
                       ? MESH_NOT_FOUND
                       : store_entry_read_row(m->fsm, m->arena, m->job->chat, seq, STORE_ON_COLD_SKIP, of_p);
    if (err != MESH_OK) {
        *of_p = NULL;
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    mesh_entry_blank_if_overdue(*of_p, m->now_ms);
    while (i < m->job->n_about && m->job->about[i]->seq != seq) {
        i++;
    }
    if (i == m->job->n_about) {
        m->job->about[m->job->n_about++] = store_entry_resolve_quote(m->arena, *of_p, false, m->fsm->level);
    }
    return MESH_OK;
}

/* If the entry is a reaction, pin or deletion, adds a summary of its target message to the job. An edit needs none
 * because it has the text, and a reply already has a quote. */
static mesh_err add_about_entry(builder *m, mesh_slot slot, Mesh__Entry *entry)
{
    Mesh__Entry *of;
    if (entry->ref_seq == 0 || entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT ||
        entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED) {
        return MESH_OK;
    }
    mesh_err err = add_about(m, entry->ref_seq, &of);
    if (err == MESH_OK && of != NULL && entry->kind == MESH__ENTRY_KIND__ENTRY_REACTED) {
        err = store_reactions_fill(m->fsm, m->arena, slot, "", of);
        entry->n_reactions = of->n_reactions;
        entry->reactions = of->reactions;
    }
    return err;
}

/* Replaces the entry that ends a stream with its message. The event keeps the entry's seq, because backends discard an
 * event whose seq is not higher than the last one. Errors: MESH_NOT_FOUND, MESH_CORRUPT. */
static mesh_err read_streamed(builder *m, mesh_slot slot, Mesh__Entry **entry_p)
{
    const Mesh__Entry *end = *entry_p;
    mesh_err err = store_entry_read(m->fsm, m->arena, slot, end->chat, end->ref_seq, STORE_ON_COLD_SKIP, entry_p);
    if (err == MESH_OK) {
        (*entry_p)->seq = end->seq;
        (*entry_p)->ref_seq = end->ref_seq;
    }
    return err;
}

/* Reports that these entries may include lost versions. A gap grows until the job has an entry beyond it. */
static void add_gap(builder *m, uint64_t first, uint64_t last)
{
    Mesh__HookJob *job = m->job;
    const uint64_t last_entry = job->n_entries > 0 ? job->entries[job->n_entries - 1]->seq : 0;
    if (job->n_gaps == 0 || job->gaps[job->n_gaps - 1]->last_seq < last_entry) {
        Mesh__HookGap *gap = job->gaps[job->n_gaps++] = mesh_arena_alloc(m->arena, sizeof *gap);
        mesh__hook_gap__init(gap);
        gap->first_seq = first;
    }
    job->gaps[job->n_gaps - 1]->last_seq = last;
}

/* Call for entries that cannot tell by themselves whether a version is lost, such as those without a row. */
static void add_gap_if_uncopied(builder *m, uint64_t first, uint64_t last)
{
    if (m->uncopied != NULL && first <= last && first <= m->uncopied->last_seq && m->uncopied->first_seq <= last) {
        add_gap(m, mesh_max(first, m->uncopied->first_seq), mesh_min(last, m->uncopied->last_seq));
    }
}

/* Reports a gap if a version without a copy has lost content. `entry` is its event, which the job gets next. */
static mesh_err check_uncopied(builder *m, const Mesh__Entry *entry)
{
    const uint64_t seq = entry->seq;
    Mesh__Entry *message = NULL;
    mesh_err err = MESH_OK;
    if (!entry->chat_deleted) {
        err = store_entry_read_row(m->fsm, m->arena, m->job->chat, entry->ref_seq != 0 ? entry->ref_seq : seq,
                                   STORE_ON_COLD_SKIP, &message);
    }
    if (entry->chat_deleted || entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED) {
        if (message == NULL || message->stream == MESH__STREAM_STATE__STREAM_OPEN) {
            add_gap_if_uncopied(m, seq, seq); /* it may have had partials */
        }
    } else if (entry->deleted && m->chat != NULL && seq == m->chat->head_seq) {
        add_gap_if_uncopied(m, seq, seq); /* retention turns a last entry of any kind into a deleted message */
    } else if (message == NULL || entry->deleted || !store_webhook_versions_is_current(message, seq)) {
        add_gap(m, seq, seq);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Returns false if the job has no room for the entry and these further bytes and elements. Otherwise counts them. */
static bool reserve(builder *m, const Mesh__Entry *entry, size_t bytes, size_t elements)
{
    bytes += mesh_wire_size(entry);
    elements += store_read_elements(entry);
    if (!fits(m, bytes, elements)) {
        return false;
    }
    m->bytes += bytes;
    m->elements += elements;
    return true;
}

/* Adds one entry. Sets *full if it does not fit, in which case the next job starts with it. */
static mesh_err add_entry(builder *m, mesh_slot slot, uint64_t seq, mesh_slice value, bool *full)
{
    Mesh__Entry *entry = store_row_unpack(value, &mesh__entry__descriptor, m->arena);
    if (entry == NULL) {
        return MESH_CORRUPT;
    }
    const bool is_version = m->versions && store_webhook_versions_is_version(entry);
    if (m->probe || !store_webhook_queue_wants(m->fsm, m->hook, m->job->chat, entry)) {
        if (is_version) {
            add_gap_if_uncopied(m, seq, seq); /* a tenant's webhook has taken the event over */
        }
        return MESH_OK;
    }
    entry->chat = m->job->chat;
    entry->seq = seq;
    mesh_err err = entry->ends_stream ? read_streamed(m, slot, &entry)
                                      : store_entry_resolve_fill(m->fsm, m->arena, STORE_ON_COLD_SKIP, entry);
    if (err == MESH_NOT_FOUND && is_version) {
        add_gap(m, seq, seq);
    }
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err; /* the streamed message has expired */
    }
    store_read_sanitize(entry, m->arena, m->now_ms);
    *full = !reserve(m, entry, 0, 0);
    if (*full) {
        return MESH_OK;
    }
    err = is_version ? check_uncopied(m, entry) : MESH_OK;
    m->job->entries[m->job->n_entries++] = entry;
    return err == MESH_OK ? add_about_entry(m, slot, entry) : err;
}

/* Fills in the names and the quote that a copy omits, as far as the chat still has them. `row` may be empty. */
static mesh_err complete_copy(builder *m, Mesh__Entry *version, mesh_slice row)
{
    version->chat = m->job->chat;
    mesh_content_repair(version, m->arena);
    if (row.size == 0) {
        return MESH_OK;
    }
    const Mesh__Entry *stored = store_row_unpack(row, &mesh__entry__descriptor, m->arena);
    if (stored == NULL) {
        return MESH_CORRUPT;
    }
    version->sender_name = stored->sender_name;
    version->sender_alias = stored->sender_alias;
    if (version->kind == MESH__ENTRY_KIND__ENTRY_EDITED) {
        return MESH_OK; /* it would get the current text */
    }
    const mesh_err err = store_entry_resolve_fill(m->fsm, m->arena, STORE_ON_COLD_SKIP, version);
    if (version->quote != NULL) {
        mesh_entry_blank_quote_if_overdue(version->quote, m->now_ms);
    }
    return err;
}

/* Fills in the name that a partial omits, if the chat still has the message. */
static mesh_err complete_partial(builder *m, Mesh__Entry *partial)
{
    Mesh__Entry *stored;
    mesh_arena_reset(m->fsm->row_arena);
    const mesh_err err =
        m->chat == NULL || m->chat->deleted
            ? MESH_NOT_FOUND
            : store_entry_read_row(m->fsm, m->fsm->row_arena, m->job->chat, partial->seq, STORE_ON_COLD_SKIP, &stored);
    if (err == MESH_OK) {
        partial->sender_name = mesh_arena_strdup(m->arena, stored->sender_name);
        partial->sender_alias = stored->sender_alias;
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Like add_entry, for a version that has a copy. `row` is the chat's row of that entry, or empty. */
static mesh_err add_copy(builder *m, mesh_slot slot, mesh_slice value, mesh_slice row, bool *full)
{
    const Mesh__HookCopy *copy = store_row_unpack(value, &mesh__hook_copy__descriptor, m->arena);
    if (copy == NULL || copy->entry == NULL || copy->n_partials > STORE_WEBHOOK_VERSIONS_PARTIALS) {
        return MESH_CORRUPT;
    }
    if (m->probe) {
        return MESH_OK;
    }
    mesh_err err = complete_copy(m, copy->entry, row);
    size_t bytes = 0, elements = 0;
    for (size_t i = 0; i < copy->n_partials && err == MESH_OK; i++) {
        err = complete_partial(m, copy->partials[i]);
        bytes += mesh_wire_size(copy->partials[i]);
        elements += store_read_elements(copy->partials[i]);
    }
    *full = !reserve(m, copy->entry, bytes, elements);
    if (err != MESH_OK || *full) {
        return err;
    }
    if (copy->lacks_partials) {
        add_gap(m, copy->entry->seq, copy->entry->seq);
    }
    for (size_t i = 0; i < copy->n_partials; i++) {
        m->job->partials[m->job->n_partials++] = copy->partials[i];
    }
    m->job->entries[m->job->n_entries++] = copy->entry;
    return add_about_entry(m, slot, copy->entry);
}

static uint64_t seq_of(const store_scan *scan)
{
    return scan->valid ? store_key_number(scan->key) : UINT64_MAX;
}

/* Adds the chat's entries and their copies to the job, in the order of their seqs from `from` on. `copies` is on the
 * first copy, if there is one. Sets *whole if the job reached the end of the chat. */
static mesh_err add_entries(builder *m, mesh_slot slot, uint64_t from, uint64_t head, store_scan *copies, bool *whole)
{
    store_key key;
    mesh_err err = MESH_OK;
    bool full = false;
    store_key_entry(&key, slot, m->job->chat, m->chat != NULL && m->chat->deleted ? head : from);
    store_scan rows = store_scan_numbered(m->fsm->kv, &key);
    store_scan_next(&rows);
    for (size_t n = 0; (rows.valid || copies->valid) && n < STORE_WEBHOOK_QUEUE_SCAN && err == MESH_OK; n++) {
        const uint64_t seq = mesh_min(seq_of(&rows), seq_of(copies));
        const bool has_row = seq_of(&rows) == seq, has_copy = seq_of(copies) == seq;
        add_gap_if_uncopied(m, from, seq - 1);
        m->done->upto = seq - 1;
        if (has_copy) {
            err = add_copy(m, slot, copies->value, has_row ? rows.value : (mesh_slice){ NULL, 0 }, &full);
        } else {
            err = add_entry(m, slot, seq, rows.value, &full);
        }
        if (full) {
            break;
        }
        m->done->upto = seq;
        from = seq + 1;
        if (has_row) {
            store_scan_next(&rows);
        }
        if (has_copy) {
            store_scan_next(copies);
        }
    }
    *whole = !rows.valid && !copies->valid;
    /* If no rows are left, mark everything up to the chat's last seq as done. The webhook then catches up even if the
     * last entries have no rows. */
    if (*whole) {
        add_gap_if_uncopied(m, from, head);
        m->done->upto = head;
    }
    return store_scan_close(&rows, err);
}

static mesh_err add_from_cursor(builder *m, mesh_slot slot, const Mesh__HookNews *cursor, uint64_t head, bool *whole)
{
    m->uncopied = m->versions && !m->probe ? cursor->uncopied : NULL;
    if (!m->versions || cursor->copied_bytes == 0) {
        return add_entries(m, slot, cursor->seq, head, &(store_scan){ .valid = false }, whole);
    }
    store_key key;
    store_key_webhook_copy(&key, slot, m->job->chat, m->hook->name, cursor->seq);
    store_scan copies = store_scan_numbered(m->fsm->kv, &key);
    store_scan_next(&copies);
    const mesh_err err = add_entries(m, slot, cursor->seq, head, &copies, whole);
    return store_scan_close(&copies, err);
}

/* Adds the text of an open stream that the backend lacks. After the end, the `message` event has the text. */
static mesh_err add_stream(builder *m, Mesh__HookNews *news)
{
    Mesh__Entry *message;
    mesh_arena *scratch = m->fsm->row_arena;
    mesh_arena_reset(scratch);
    mesh_err err = m->chat == NULL || m->chat->deleted
                       ? MESH_NOT_FOUND
                       : store_entry_read_row(m->fsm, scratch, m->job->chat, news->seq, STORE_ON_COLD_SKIP, &message);
    if (err == MESH_OK && mesh_stream_entry_is_open(message)) {
        Mesh__HookNews *event = m->job->news[m->job->n_news++] = mesh_arena_alloc(m->arena, sizeof *event);
        *event = *news;
        event->known_bytes = mesh_stream_entry_known(message, news->known_pieces, news->known_bytes);
        event->text = mesh_arena_strdup(m->arena, mesh_stream_entry_join(scratch, message, "") + event->known_bytes);
        m->bytes += strlen(event->text);
        news->known_pieces = message->pieces;
        news->known_bytes = (uint32_t)message->body.len;
    }
    m->done->news[m->done->n_news++] = news;
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Sets *obsolete_p if the user has received the overdue message, or can no longer see it. Below level 15, the
 * second kind of event is sent, because it would suppress the user's later ones even if it were not. */
static mesh_err check_undelivered(builder *m, Mesh__HookNews *news, bool *obsolete_p)
{
    *obsolete_p = m->chat == NULL || store_webhook_undelivered_is_resolved(m->chat, news);
    if (*obsolete_p || m->fsm->level < STORE_GROUP_LEVEL_V1_5) {
        return MESH_OK;
    }
    mesh_arena_reset(m->fsm->row_arena);
    const mesh_err err = store_visibility_is_withdrawn(m->fsm, m->fsm->row_arena, m->chat,
                                                       store_chat_member(m->chat, news->user), news->seq, obsolete_p);
    news->withdrawn = *obsolete_p;
    return err;
}

static mesh_err add_event(builder *m, mesh_slice value)
{
    Mesh__Entry *of;
    Mesh__HookNews *news = store_row_unpack(value, &mesh__hook_news__descriptor, m->arena);
    if (news == NULL) {
        return MESH_CORRUPT;
    }
    bool obsolete = false;
    if (news->kind == MESH__HOOK_KIND__HOOK_UNDELIVERED && check_undelivered(m, news, &obsolete) != MESH_OK) {
        return MESH_CORRUPT;
    }
    if (obsolete || !store_webhook_queue_covers_chat(m->hook, m->job->chat)) {
        news->text = mesh_arena_strdup(m->arena, ""); /* nothing else limits the size of these events */
        m->done->news[m->done->n_news++] = news;      /* the event is obsolete, so mark it as done without sending it */
        return MESH_OK;
    }
    if (news->kind == MESH__HOOK_KIND__HOOK_STREAM) {
        return fits(m, 0, 1) ? add_stream(m, news) : MESH_OK;
    }
    if (fits(m, value.size, 1)) {
        m->job->news[m->job->n_news++] = news;
        m->done->news[m->done->n_news++] = news;
        m->bytes += value.size;
        m->elements++;
        bool quotes = news->kind != MESH__HOOK_KIND__HOOK_READ && !store_webhook_queue_is_roster(news);
        return quotes ? add_about(m, news->seq, &of) : MESH_OK;
    }
    return MESH_OK;
}

/* Adds the chat's current name and members. For a channel, only the staff is listed. */
static void add_chat(builder *m)
{
    const store_chat *chat = m->chat;
    bool direct = chat->kind == MESH__CHAT_KIND__CHAT_DIRECT;
    m->job->name = chat->name;
    m->job->metadata = chat->metadata != NULL ? chat->metadata : m->job->metadata;
    m->job->member_count = direct ? (uint32_t)chat->n_members : store_chat_size(chat);
    m->job->channel = chat->channel;
    if (m->job->member_count - chat->subscribers > STORE_WEBHOOK_QUEUE_MEMBERS) {
        return;
    }
    m->job->members = mesh_arena_alloc(m->arena, STORE_WEBHOOK_QUEUE_MEMBERS * sizeof *m->job->members);
    for (size_t i = 0; i < chat->n_members && m->job->n_members < STORE_WEBHOOK_QUEUE_MEMBERS; i++) {
        const store_member *member = chat->members[i];
        if (store_direct_chat_is_listed(chat, member)) {
            Mesh__Member *one = m->job->members[m->job->n_members++] = mesh_arena_alloc(m->arena, sizeof *one);
            mesh__member__init(one);
            one->user = (char *)(uintptr_t)member->user;
            one->role = direct ? MESH__ROLE__ROLE_MEMBER : member->role;
            one->name = store_names_listed(m->fsm, m->arena, member, &one->alias);
            one->app = member->app;
            one->guest = store_guest_mark_is_set(member->guest_version);
        }
    }
}

/* Returns true if this is the key of a row with pending webhook events. Such a row holds either one event, or the seq
 * of the first chat entry that the webhook has not received. The rows of store/apply/chat/webhook_undelivered.c sort
 * last and do not count. */
static bool is_event(mesh_slice key, const store_key *prefix)
{
    return key.size > 0 && (key.size == prefix->size || key.data[prefix->size] < STORE_WEBHOOK_QUEUE_DUE);
}

/* Adds the webhook's pending events for this chat to the job. Chat entries come first, followed by the events that have
 * their own rows, such as read positions. */
static mesh_err fill(builder *m, mesh_slot slot, bool *pending)
{
    store_chat *chat;
    store_key prefix;
    bool whole = true;
    mesh_err err = store_chats_get(m->fsm->chats, m->job->chat, &chat);
    uint64_t head = err == MESH_OK ? chat->head_seq : UINT64_MAX;
    m->chat = err == MESH_OK ? chat : NULL;
    m->probe = err == MESH_OK && mesh_id_is_direct(m->job->chat) && chat->n_members == 1 &&
               mesh_id_is_probe(chat->members[0]->user);
    err = err == MESH_NOT_FOUND ? MESH_OK : err;
    store_key_webhook(&prefix, slot, m->job->chat, m->hook->name);
    store_scan scan = store_scan_prefix(m->fsm->kv, &prefix);
    *pending = store_scan_next(&scan) && is_event(scan.key, &prefix);
    for (size_t n = 0; n < STORE_WEBHOOK_QUEUE_EVENTS && err == MESH_OK && whole && is_event(scan.key, &prefix); n++) {
        if (scan.key.size > prefix.size) {
            err = add_event(m, scan.value);
        } else {
            const Mesh__HookNews *row = store_scan_unpack(&scan, &mesh__hook_news__descriptor, m->arena);
            err = row != NULL ? add_from_cursor(m, slot, row, head, &whole) : MESH_CORRUPT;
        }
        store_scan_next(&scan);
    }
    return store_scan_close(&scan, err);
}

mesh_err store_read_webhook_job(store_fsm *fsm, mesh_arena *arena, const char *hook, const char *chat,
                                size_t max_events, uint64_t now_ms, Mesh__HookJob **job_p, Mesh__HookDone **done_p)
{
    mesh_slot slot = mesh_id_slot(fsm->hash_key, chat);
    builder m = { .fsm = fsm,
                  .arena = arena,
                  .hook = store_webhook_queue_find(fsm, hook),
                  .max_events = max_events,
                  .now_ms = now_ms };
    bool pending = false;
    *job_p = NULL;
    *done_p = NULL;
    if (m.hook == NULL || !store_fsm_owns(fsm, slot)) {
        return MESH_OK;
    }
    m.job = mesh_arena_alloc(arena, sizeof *m.job);
    mesh__hook_job__init(m.job);
    m.done = mesh_arena_alloc(arena, sizeof *m.done);
    mesh__hook_done__init(m.done);
    m.job->hook = m.done->hook = (char *)(uintptr_t)hook;
    m.job->chat = m.done->chat = (char *)(uintptr_t)chat;
    m.job->era = store_fsm_era(fsm, slot);
    m.job->entries = mesh_arena_alloc(arena, STORE_WEBHOOK_QUEUE_EVENTS * sizeof *m.job->entries);
    m.job->news = mesh_arena_alloc(arena, STORE_WEBHOOK_QUEUE_EVENTS * sizeof *m.job->news);
    m.job->about = mesh_arena_alloc(arena, STORE_WEBHOOK_QUEUE_EVENTS * sizeof *m.job->about);
    m.done->news = mesh_arena_alloc(arena, STORE_WEBHOOK_QUEUE_EVENTS * sizeof *m.done->news);
    m.versions = store_webhook_queue_reads_copies(fsm, m.hook, chat);
    if (m.versions) {
        m.job->gaps = mesh_arena_alloc(arena, STORE_WEBHOOK_QUEUE_EVENTS * sizeof *m.job->gaps);
        m.job->partials = mesh_arena_alloc(arena, STORE_WEBHOOK_QUEUE_EVENTS * sizeof *m.job->partials);
    }
    mesh_err err = fill(&m, slot, &pending);
    if (err != MESH_OK) {
        return MESH_CORRUPT;
    }
    *done_p = pending ? m.done : NULL;
    m.done->sent = m.job->n_entries + m.job->n_news + m.job->n_gaps > 0;
    if (m.done->sent && m.chat != NULL) {
        add_chat(&m);
    }
    *job_p = m.done->sent ? m.job : NULL;
    return MESH_OK;
}
