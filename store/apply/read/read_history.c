/* Serves history: a page of the chat entries that the user may see (store/apply/chat/messages/visibility.h), in
 * ascending order. Only an export and `with_hidden` include the entries that the user has cleared.
 *
 * A limit of UINT32_MAX marks an export (edge/api/export_walk.h). An export page has as many entries as fit. In an
 * export, another user's change to one of this user's messages, such as a reaction, gets a quote. The quote has only
 * the seq and author of the changed message. An export omits the blocks that have nothing to do with the user.
 *
 * A page ends before the first entry that needs an uncached cold block. If the page would be empty, the request fails
 * with FAULT_COLD instead, because clients take an empty page for the end of the history. */
#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/stream_entry.h"
#include "store/apply/channel/privacy.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/chat/messages/cleaned_reactions.h"
#include "store/apply/chat/messages/reactions.h"
#include "store/apply/chat/messages/visibility.h"
#include "store/apply/cold/cold_miss.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/common/names.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/message_finder.h"
#include "store/apply/read/read.h"
#include "store/apply/read/search_ahead.h"
#include "store/apply/read/search_criteria.h"
#include "store/apply/search/block_users.h"

#define STORE_EXPORT_BLOCKS 256 /* blocks that one page of an export may skip */
#define STORE_EXPORT_PACKS 4    /* filter packs that it may need, all of which the smallest cache must hold */
/* A message is always searched whole. Beyond STORE_SEARCH_BYTES, this many bytes or comparisons are one unit of work.
 */
#define SEARCH_BYTES_PER_UNIT 16

typedef struct view { /* the part of a chat that one user may see */
    store_fsm *fsm;
    mesh_arena *arena;
    const store_chat *chat;
    const char *user;
    uint64_t left; /* seq of the last entry that a former member received; 0 for a current member */
    /* Set for exports. Another user's change to one of this user's messages, such as a reaction, then gets a quote with
     * that message's seq and author. */
    bool names;
    uint64_t tested_block; /* for exports: first seq of the last block that was looked up in the search index */
    unsigned skipped_blocks;
    store_cold_pack_reader packs;
    uint64_t tested_pack; /* for exports: the last of n_packs packs that have held a tested block */
    unsigned n_packs;
    uint64_t missing_pack; /* the filter pack that an export or a search needs before it can continue; or 0 */
    bool hides_subscribers;
    bool hides_quotes; /* for the export of a non-member, who must not see later edits of other users' messages */
    bool skips_cold;   /* History.skip_cold */
    bool with_hidden;  /* History.with_hidden */
    const Mesh__SearchCriteria *criteria; /* of a search; or NULL */
    uint64_t thread; /* seq of the first message of the only thread to show; 0 to show all entries */
    /* Used to skip edits, reactions and other changes. NULL unless the request sets messages_only. */
    store_message_finder *messages;
    store_visibility visible;
    size_t bytes, elements; /* size of the page so far */
    Mesh__Entry *quoted;    /* the message that was last read for a quote, or NULL */
    size_t quoted_bytes;
    store_on_cold on_cold; /* for the entry that is being read */
} view;

/* Returns the thread's first reply >= seq if `up` is set, and otherwise its last reply <= seq. Returns 0 if there is
 * none. */
static uint64_t reply_at(const view *v, uint64_t seq, bool up)
{
    store_key key;
    store_key_replies(&key, v->chat->slot, v->chat->id, v->thread);
    store_scan scan = store_scan_prefix(v->fsm->kv, &key);
    store_key_reply(&key, v->chat->slot, v->chat->id, v->thread, seq);
    uint64_t found =
        (up ? store_scan_seek : store_scan_seek_back)(&scan, store_key_slice(&key)) ? store_key_number(scan.key) : 0;
    (void)!store_scan_close(&scan, MESH_OK);
    return found;
}

/* Skips entries that the request's `thread` and `messages_only` filters exclude, starting at `seq`. Returns the seq of
 * the first entry that may match, or 0 if no match is left. */
static uint64_t wanted_from(const view *v, uint64_t seq)
{
    uint64_t next = v->thread == 0 ? seq : seq <= v->thread ? v->thread : reply_at(v, seq, true);
    return next == seq && v->messages != NULL ? store_message_finder_from(v->messages, seq) : next;
}

static uint64_t wanted_upto(const view *v, uint64_t seq)
{
    if (seq < v->thread) {
        return 0;
    }
    uint64_t next = v->thread == 0 ? seq : mesh_max(reply_at(v, seq, false), v->thread);
    return next == seq && v->messages != NULL ? store_message_finder_upto(v->messages, seq) : next;
}

/* Like store_visibility_from, but also applies the request's `thread` and `messages_only` filters. */
static uint64_t visible_from(const view *v, uint64_t seq)
{
    for (uint64_t next = store_visibility_from(&v->visible, seq); next != 0;
         next = store_visibility_from(&v->visible, seq)) {
        seq = wanted_from(v, next);
        if (seq == next || seq == 0) {
            return seq;
        }
    }
    return 0;
}

static uint64_t visible_upto(const view *v, uint64_t seq)
{
    for (uint64_t next = store_visibility_upto(&v->visible, seq); next != 0;
         next = store_visibility_upto(&v->visible, seq)) {
        seq = wanted_upto(v, next);
        if (seq == next) {
            return seq;
        }
    }
    return 0;
}

/* For exports: returns true if the block that contains seq may be tested. If its filter is in a pack that is not
 * cached, sets v->missing_pack. */
static bool has_summary(view *v, uint64_t seq)
{
    if (!store_search_index_covers(v->chat, store_search_index_block_of(seq)) ||
        !store_cold_pack_enter(&v->packs, v->fsm, v->chat, seq)) {
        return true;
    }
    v->n_packs += v->packs.first != v->tested_pack ? 1 : 0;
    v->tested_pack = v->packs.first;
    if (v->packs.cached == NULL && v->n_packs <= STORE_EXPORT_PACKS) {
        v->missing_pack = v->packs.first;
    }
    return v->packs.cached != NULL && v->n_packs <= STORE_EXPORT_PACKS;
}

/* For exports: returns the first visible seq >= seq in a block that may concern the user, or 0 if there is none. After
 * STORE_EXPORT_BLOCKS it skips no more, so the page gets an entry from which the next page continues. */
static uint64_t skip_unrelated(view *v, uint64_t seq)
{
    while (seq != 0 && store_search_index_block_of(seq) != v->tested_block && v->skipped_blocks < STORE_EXPORT_BLOCKS) {
        v->tested_block = store_search_index_block_of(seq);
        if (has_summary(v, seq) &&
            store_block_users_is_unrelated(v->fsm, v->chat, &v->packs, v->tested_block, v->user)) {
            v->skipped_blocks++;
            seq = visible_from(v, v->tested_block + STORE_SEARCH_INDEX_ENTRIES);
        }
    }
    return seq;
}

/* Moves the cursor to the visible entry `seq`, or past it if it is missing, which happens only if the data is damaged.
 * Returns the seq of the entry that it found, or 0 if there is none. */
static uint64_t seek_visible(const view *v, store_entry_cursor *cursor, uint64_t seq, bool up)
{
    while (seq != 0) {
        uint64_t at = store_entry_cursor_seek(cursor, seq, up);
        if (at == seq || store_entry_cursor_status(cursor) != MESH_OK) {
            return at == seq ? seq : 0;
        }
        store_entry_log_missing(v->fsm, v->chat->id, seq);
        seq = at == 0 ? 0 : up ? visible_from(v, at) : visible_upto(v, at);
    }
    return 0;
}

/* For exports: if another user changed or reacted to a message by v->user, records which message that was. entry->quote
 * gets the message's seq and author, but no text. */
static mesh_err name_author(const view *v, Mesh__Entry *entry)
{
    Mesh__Entry *message;
    if (entry->ref_seq <= v->chat->expired_seq || entry->quote != NULL || strcmp(entry->sender, v->user) == 0) {
        return MESH_OK;
    }
    mesh_arena_reset(v->fsm->row_arena);
    mesh_err err = store_entry_read_row(v->fsm, v->fsm->row_arena, v->chat->id, entry->ref_seq, v->on_cold, &message);
    if (err == MESH_OK && strcmp(message->sender, v->user) == 0) {
        entry->quote = mesh_arena_alloc(v->arena, sizeof *entry->quote);
        mesh__quote__init(entry->quote);
        entry->quote->seq = entry->ref_seq;
        entry->quote->sender = mesh_arena_strdup(v->arena, v->user);
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Like store_entry_resolve_fill, but consecutive replies to one message share one read of it, and an edit of a
 * cleared message, or of one that an erased user has received, has no text. */
static mesh_err resolve(view *v, Mesh__Entry *entry)
{
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED &&
        entry->ref_seq <= mesh_max(v->visible.cleared_seq, v->visible.erased_seq)) {
        store_entry_resolve_target(entry, NULL, v->fsm->level);
        return MESH_OK;
    }
    store_visibility_filter_quote(&v->visible, entry);
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED || entry->quote == NULL || entry->quote->closed) {
        return store_entry_resolve_fill(v->fsm, v->arena, v->on_cold, entry);
    }
    if (v->quoted == NULL || v->quoted->seq != entry->quote->seq) {
        Mesh__Entry *quoted;
        mesh_err err = store_entry_read_row(v->fsm, v->arena, entry->chat, entry->quote->seq, v->on_cold, &quoted);
        if (err != MESH_OK) {
            return err == MESH_NOT_FOUND ? MESH_OK : err;
        }
        v->quoted = quoted;
        v->quoted_bytes += quoted->body.len;
    }
    store_entry_resolve_target(entry, v->quoted, v->fsm->level);
    return MESH_OK;
}

static bool exports_own(const view *v, const Mesh__Entry *entry)
{
    return v->names && strcmp(entry->sender, v->user) == 0;
}

/* The store still has a message that its author has deleted only for themselves, so the author's export has its text.
 */
static mesh_err fill_reactions(const view *v, Mesh__Entry *entry)
{
    const bool is_exported = exports_own(v, entry);
    Mesh__Entry whole;
    if (is_exported) {
        whole = *entry;
    }
    const mesh_err err = store_reactions_fill(v->fsm, v->arena, v->chat->slot, v->with_hidden ? "" : v->user, entry);
    if (is_exported && entry->hidden) {
        *entry = whole;
        entry->hidden = true;
    }
    return err;
}

/* Unpacks an entry's row into the form that this user may see. */
static mesh_err unpack(view *v, uint64_t seq, mesh_slice value, Mesh__Entry **entry_p)
{
    Mesh__Entry *entry = *entry_p = store_row_unpack(value, &mesh__entry__descriptor, v->arena);
    if (entry == NULL) {
        return MESH_CORRUPT;
    }
    entry->chat = v->chat->id;
    entry->seq = seq;
    mesh_err err = resolve(v, entry);
    if (err == MESH_OK) {
        err = fill_reactions(v, entry);
    }
    if (err == MESH_OK && v->left != 0) {
        store_entry_resolve_former(v->arena, entry, v->left);
    } else if (err == MESH_OK) {
        store_names_fill_sender(v->arena, v->chat, entry);
    }
    if (err == MESH_OK && v->names) {
        err = name_author(v, entry);
    }
    if (v->hides_quotes && entry->quote != NULL && strcmp(entry->quote->sender, v->user) != 0) {
        entry->quote->body.len = 0;
    }
    if (!exports_own(v, entry) && store_cleaned_reactions_is_hidden(v->fsm, v->arena, entry)) {
        store_privacy_clear_entry(entry);
    }
    if (v->hides_subscribers) {
        store_privacy_redact(v->chat, v->user, entry);
    }
    store_read_sanitize(entry, v->arena, v->fsm->read_ms);
    return err;
}

/* Reads up to `limit` entries into `to`, starting at seq and moving up or down. *next_p is the next visible seq that
 * was not read, or 0. Stops at the page's byte and element limits, but always includes the first entry of a page. */
static mesh_err read_entries(view *v, uint64_t seq, bool up, size_t limit, Mesh__Entry **to, size_t *n_p,
                             uint64_t *next_p)
{
    size_t n = 0;
    store_entry_cursor cursor = store_entry_cursor_open(v->fsm, v->chat);
    mesh_err err = MESH_OK;
    uint64_t misses = v->fsm->cold_misses;
    while (n < limit && (seq = seek_visible(v, &cursor, v->names && up ? skip_unrelated(v, seq) : seq, up)) != 0) {
        v->on_cold = v->bytes > 0 ? STORE_ON_COLD_END_PAGE : STORE_ON_COLD_FAIL;
        if (v->missing_pack != 0 || cursor.uncached) {
            store_cold_miss_record(v->fsm, v->chat->id, v->missing_pack != 0 ? v->missing_pack : cursor.block.from,
                                   v->on_cold);
            break;
        }
        Mesh__Entry *entry;
        mesh_slice value = cursor.value;
        if (v->bytes > 0 && (v->bytes + value.size > STORE_PAGE_BYTES || v->quoted_bytes >= STORE_QUOTED_BYTES)) {
            break;
        }
        err = unpack(v, seq, value, &entry);
        if (err != MESH_OK || v->fsm->cold_misses != misses || store_cold_miss_is_pending(v->fsm)) {
            break;
        }
        /* Check the page limits again with the entry's full size. It may exceed the size of the row, because edited
         * text and quotes are now filled in. */
        size_t size = mesh_wire_size(entry);
        size_t elements = store_read_elements(entry);
        if (v->bytes > 0 && (v->bytes + size > STORE_PAGE_BYTES || v->elements + elements > STORE_PAGE_ELEMENTS)) {
            break;
        }
        v->bytes += size;
        v->elements += elements;
        to[n++] = entry;
        seq = up ? visible_from(v, seq + 1) : visible_upto(v, seq - 1);
    }
    *n_p = n;
    *next_p = seq;
    return store_entry_cursor_close(&cursor, err);
}

static void reverse(Mesh__Entry **list, size_t n)
{
    for (size_t i = 0; i < n / 2; i++) {
        Mesh__Entry *swap = list[i];
        list[i] = list[n - 1 - i];
        list[n - 1 - i] = swap;
    }
}

static mesh_err fill_page(view *v, const Mesh__History *history, Mesh__Page *page)
{
    size_t limit = history->limit == 0 ? STORE_HISTORY_ROWS : history->limit;
    limit = mesh_min(limit, STORE_PAGE_ROWS);
    page->entries = mesh_arena_alloc(v->arena, (limit + 1) * sizeof *page->entries);
    uint64_t next;
    mesh_err err;
    uint64_t head = v->chat->head_seq; /* the request may contain any seq, so clamp to the head */
    if (history->after > 0 || history->from_start) {
        uint64_t after = history->after < head ? history->after : head;
        err = read_entries(v, visible_from(v, after + 1), true, limit, page->entries, &page->n_entries, &next);
        page->has_more = next != 0;
        return err;
    }
    uint64_t last = history->before > 0 ? history->before - 1 : history->around > 0 ? history->around : head;
    last = last < head ? last : head;
    size_t older = history->around > 0 && history->before == 0 ? (limit + 1) / 2 : limit;
    err = read_entries(v, visible_upto(v, last), false, older, page->entries, &page->n_entries, &next);
    reverse(page->entries, page->n_entries);
    page->has_more = next != 0;
    if (err == MESH_OK && older < limit) {
        size_t n;
        err = read_entries(v, visible_from(v, last + 1), true, limit - page->n_entries, page->entries + page->n_entries,
                           &n, &next);
        page->n_entries += n;
        page->has_more_after = next != 0;
    } else if (history->around > 0 && history->before == 0) {
        page->has_more_after = visible_from(v, last + 1) != 0;
    }
    return err;
}

static mesh_err fill_messages(view v, const Mesh__History *history, Mesh__Page *page)
{
    store_message_finder finder;
    store_message_finder_init(&finder, v.fsm, v.chat, history->main);
    v.messages = &finder;
    mesh_err err = fill_page(&v, history, page);
    store_message_finder_fini(&finder);
    return err != MESH_OK ? err : finder.error;
}

/* ---- search ---- */

#define SEARCH_COMPARISONS 200000 /* ends a read early: a long phrase can almost match at every word */

/* Returns true if the message meets the criteria, and its text and file names match the search. Also counts the size of
 * the folded (normalized) text in v->bytes, because folding can make a text many times longer. */
static bool is_match(view *v, store_search_text *search, const Mesh__Entry *entry)
{
    if (!store_search_criteria_admit(v->criteria, entry) || !store_search_text_set_entry(search, entry)) {
        return false;
    }
    v->bytes += search->text.size;
    return store_search_text_matches(search);
}

/* Adds the row's entry to the page if it matches the search. The stored text is tested first, which is cheap. If that
 * text matches, the entry is tested again as this user sees it, because the message may be deleted for this user or its
 * text withheld. */
static mesh_err search_row(view *v, store_search_text *search, uint64_t seq, mesh_slice value, Mesh__Page *page)
{
    Mesh__Entry *entry;
    v->bytes += value.size;
    const Mesh__Entry *row = store_row_unpack(value, &mesh__entry__descriptor, v->arena);
    if (row == NULL) {
        return MESH_CORRUPT;
    }
    if (!is_match(v, search, row)) {
        return MESH_OK;
    }
    uint64_t misses = v->fsm->cold_misses;
    mesh_err err = unpack(v, seq, value, &entry);
    if (v->fsm->cold_misses != misses) {
        if (!v->skips_cold) {
            return err;
        }
        page->incomplete = true; /* the match is returned without its quote */
    }
    /* The user sees either the whole text or none of it. */
    bool same = err == MESH_OK && row->body.len > 0 && entry->body.len == row->body.len && row->n_attachments == 0;
    if (err == MESH_OK && (same || is_match(v, search, entry))) {
        page->entries[page->n_entries++] = entry;
        v->bytes += mesh_wire_size(entry);
    }
    return err;
}

typedef struct filters {
    store_search_skipper skipper;
    uint64_t tested; /* first seq of the last block that was looked up */
} filters;

/* Returns the last visible seq up to `seq` that the search index does not rule out, or at which the read must stop. */
static uint64_t skip_blocks(view *v, filters *f, uint64_t seq, Mesh__Page *page)
{
    seq = store_visibility_upto(&v->visible, seq);
    while (seq != 0 && store_search_index_block_of(seq) != f->tested && page->skipped_blocks < STORE_SEARCH_BLOCKS) {
        f->tested = store_search_index_block_of(seq);
        const store_search_verdict verdict = store_search_skipper_test(&f->skipper, f->tested);
        if (verdict == STORE_SEARCH_EXCLUDED) {
            page->skipped_blocks++;
            seq = store_visibility_upto(&v->visible, f->tested - 1);
        } else if (verdict == STORE_SEARCH_NEEDS_PACK && !v->skips_cold) {
            v->missing_pack = f->skipper.pack.first;
        }
    }
    return seq;
}

static bool has_budget(const view *v, const store_search_text *search, const Mesh__Page *page, size_t scanned)
{
    return scanned < STORE_SEARCH_ENTRIES && page->skipped_blocks < STORE_SEARCH_BLOCKS &&
           v->bytes < STORE_SEARCH_BYTES && search->comparisons < SEARCH_COMPARISONS &&
           v->quoted_bytes < STORE_QUOTED_BYTES;
}

/* Scans the visible entries below history->before, newest first. */
static mesh_err search_entries(view *v, store_search_text *search, filters *f, const Mesh__History *history,
                               Mesh__Page *page)
{
    size_t limit = history->limit == 0 ? STORE_HISTORY_ROWS : mesh_min(history->limit, STORE_SEARCH_ENTRIES);
    page->entries = mesh_arena_alloc(v->arena, limit * sizeof *page->entries);
    store_entry_cursor cursor = store_entry_cursor_open(v->fsm, v->chat);
    uint64_t seq = skip_blocks(v, f, history->before > 0 ? history->before - 1 : UINT64_MAX, page);
    mesh_err err = MESH_OK;
    uint64_t misses = v->fsm->cold_misses;
    size_t n = 0;
    for (; err == MESH_OK && seq != 0 && page->n_entries < limit && has_budget(v, search, page, n); n++) {
        const bool has_advanced = n > 0 || (page->skipped_blocks > 0 && f->skipper.pack.first != 0);
        v->on_cold = v->skips_cold ? STORE_ON_COLD_SKIP : has_advanced ? STORE_ON_COLD_END_PAGE : STORE_ON_COLD_FAIL;
        if (v->missing_pack != 0) {
            store_cold_miss_record(v->fsm, v->chat->id, v->missing_pack, v->on_cold);
            break;
        }
        uint64_t at = store_entry_cursor_seek(&cursor, seq, false);
        if (at == seq && !cursor.uncached) {
            err = search_row(v, search, seq, cursor.value, page);
        } else if (at == seq && v->skips_cold) {
            page->incomplete = true;
            at = seq = cursor.block.from;
        } else if (at == seq) {
            store_cold_miss_record(v->fsm, v->chat->id, cursor.block.from, v->on_cold);
        }
        if (v->fsm->cold_misses != misses && !v->skips_cold) {
            break;
        }
        /* Continue with the entry before seq. If the data is damaged and the entry with this seq is missing, the
         * iterator has found an earlier entry, so continue with that one. */
        seq = skip_blocks(v, f, at == seq ? seq - 1 : at, page);
    }
    /* Long messages count as several entries. */
    size_t used = mesh_max(n, mesh_max(v->bytes, v->quoted_bytes) * STORE_SEARCH_ENTRIES / STORE_SEARCH_BYTES);
    used = mesh_max(used, search->comparisons * STORE_SEARCH_ENTRIES / SEARCH_COMPARISONS);
    page->unused_entries = (uint32_t)(STORE_SEARCH_ENTRIES - mesh_min(used, STORE_SEARCH_ENTRIES));
    err = store_entry_cursor_close(&cursor, err);
    page->next_before = seq != 0 ? seq + 1 : 0;
    return err;
}

static void plan_prefetch(const view *v, filters *f, const Mesh__Page *page)
{
    if (v->visible.n_ranges > 0 && page->oldest_available <= v->chat->cold_seq) {
        (void)snprintf(v->fsm->cold_miss.chat, sizeof v->fsm->cold_miss.chat, "%s", v->chat->id);
        const store_span seqs = { page->oldest_available, mesh_min(page->last_seq, v->chat->cold_seq) };
        store_search_ahead_plan(&f->skipper, seqs, STORE_SEARCH_AHEAD_PREFETCH);
    }
}

/* Errors: MESH_MALFORMED if the search has no condition or too many words, MESH_CORRUPT. */
static mesh_err fill_matches(view *v, const Mesh__History *history, Mesh__Page *page)
{
    store_search_text search;
    mesh_err err = MESH_MALFORMED;
    if (store_search_criteria_parse(history, &search)) {
        v->criteria = history->criteria;
        filters f = { .skipper = store_search_skipper_open(v->fsm, v->chat, &search, history->criteria) };
        err = history->prefetch ? MESH_OK : search_entries(v, &search, &f, history, page);
        if (history->prefetch) {
            plan_prefetch(v, &f, page);
        } else if (err == MESH_OK && v->fsm->cold_miss.first_seq != 0 && page->next_before != 0) {
            page->awaits_cold = true;
            store_search_ahead_plan(&f.skipper, (store_span){ page->oldest_available, page->next_before - 1 },
                                    STORE_COLD_MISS_AHEAD);
        }
        err = store_search_skipper_close(&f.skipper, err);
    }
    mesh_stats_add(v->fsm->stats, STORE_M_SEARCH_SKIPPED, page->skipped_blocks);
    size_t effort = v->bytes + search.comparisons;
    store_kv_work(v->fsm->kv)->done += (effort - mesh_min(effort, STORE_SEARCH_BYTES)) / SEARCH_BYTES_PER_UNIT;
    store_search_text_fini(&search);
    return err;
}

/* ---- requests ---- */

mesh_err store_read_entries_after(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, uint64_t after,
                                  Mesh__Page *page)
{
    view v = { .fsm = fsm, .arena = arena, .chat = chat, .user = "" };
    Mesh__History history = MESH__HISTORY__INIT;
    history.after = mesh_max(after, chat->expired_seq); /* skips a retained avatar */
    history.from_start = true;
    history.limit = STORE_PAGE_ROWS;
    store_visibility_init_uncleared(&v.visible, chat, NULL);
    return fill_page(&v, &history, page);
}

/* If the page is the one open stream that the request names, removes the text that the reader already has. */
static void omit_known_text(const Mesh__History *history, Mesh__Page *page)
{
    uint64_t seq = history->around != 0   ? history->around
                   : history->before != 0 ? history->before - 1
                                          : history->after + 1;
    Mesh__Entry *message = page->n_entries == 1 ? page->entries[0] : NULL;
    if (message != NULL && message->seq == seq && message->body.len > 0) {
        page->body_from = mesh_stream_entry_known(message, history->known_pieces, history->known_bytes);
        message->body.data += page->body_from;
        message->body.len -= page->body_from;
    }
}

/* Returns true for the request with which a download looks up the entry of the current avatar. */
static bool looks_up_avatar(const store_chat *chat, const Mesh__History *history)
{
    return chat->picture_seq != 0 && history->limit == 1 && history->before == chat->picture_seq + 1;
}

/* Starts a page with the bounds of what `reader` may see, and sets v->visible. `reader` is NULL for the whole chat. A
 * client discards what precedes `oldest_available`, so the page reports that bound even if nothing follows it. */
static Mesh__Page *start_page(view *v, const store_member *reader, const Mesh__History *history)
{
    Mesh__Page *page = mesh_arena_alloc(v->arena, sizeof *page);
    mesh__page__init(page);
    page->chat = mesh_arena_strdup(v->arena, v->chat->id);
    store_visibility *visible = &v->visible;
    store_visibility_init_uncleared(visible, v->chat, reader);
    page->last_seq = store_visibility_upto(visible, UINT64_MAX);
    const uint64_t picture = v->chat->picture_seq;
    const bool shows_avatar = looks_up_avatar(v->chat, history) && store_visibility_shows(visible, picture);
    if (reader != NULL && !v->names && !v->with_hidden) {
        store_visibility_init(visible, v->chat, reader);
    }
    page->oldest_available = visible->n_ranges == 0 && visible->cleared_seq > 0 ? visible->cleared_seq + 1
                                                                                : store_visibility_from(visible, 1);
    if (shows_avatar && picture <= visible->cleared_seq) { /* the chat still has that avatar */
        visible->ranges[0] = (store_span){ picture, picture };
        visible->n_ranges = 1;
    }
    return page;
}

void store_read_history(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__History *history = msg->history;
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, history->chat, &chat);
    const store_member *member = err != MESH_OK  ? NULL
                                 : chat->deleted ? store_subscriber_lookup_last(chat, history->user)
                                                 : store_subscriber_lookup_reader(fsm, arena, chat, history->user);
    if ((err != MESH_OK && err != MESH_NOT_FOUND) || fsm->error != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    /* An export must include the posts of a former channel subscriber, who has no member record to grant access. So if
     * the chat has ever removed a user while it was a channel, an export may read all of its entries. The entries are
     * filtered before the user receives the export. The same holds for an author of imported messages. */
    bool exports_all = err == MESH_OK && history->limit == UINT32_MAX &&
                       (chat->removals > 0 || store_chat_imported_author(chat, history->user) != NULL);
    if (member == NULL && !exports_all) {
        store_entry_respond_fault(arena, answer, FAULT_NOT_FOUND);
        return;
    }
    view v = { .fsm = fsm, .arena = arena, .chat = chat, .user = history->user, .thread = history->thread };
    v.names = history->limit == UINT32_MAX;
    v.skips_cold = history->skip_cold;
    v.with_hidden = history->with_hidden;
    if (exports_all) {
        v.hides_quotes = member == NULL || !store_member_present(member);
    } else {
        v.left = store_member_present(member) ? 0 : store_member_end(member, chat->head_seq);
        v.hides_subscribers = store_privacy_hides_subscribers(fsm, chat, member);
    }
    Mesh__Page *page = start_page(&v, exports_all ? NULL : member, history);
    bool searches = store_search_criteria_is_search(history);
    err = searches                 ? fill_matches(&v, history, page)
          : history->messages_only ? fill_messages(v, history, page)
                                   : fill_page(&v, history, page);
    if (searches && err == MESH_MALFORMED) {
        store_entry_respond_fault(arena, answer, FAULT_INVALID);
        return;
    }
    if (err != MESH_OK) {
        store_entry_respond_corrupt(fsm, arena, answer);
        return;
    }
    if (history->prefetch && fsm->cold_miss.n_ahead > 0 && store_cold_block_is_pack(fsm->cold_miss.ahead[0])) {
        store_entry_respond_fault(arena, answer, FAULT_COLD); /* the router's retry finds the blocks in that pack */
        return;
    }
    for (size_t i = 0; i < page->n_entries; i++) {
        page->entries[i]->chat = page->chat;
    }
    omit_known_text(history, page);
    answer->body_case = MESH__MSG__BODY_PAGE;
    answer->page = page;
}
