/* Stores each message's reactions and reply count, and which users have deleted it for themselves. Adds this data to a
 * message when the message is fetched. */
#include "store/apply/chat/messages/reactions.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/apply/channel/cleanup.h"
#include "store/apply/common/entry.h"
#include "store/apply/common/entry_resolve.h"

#define KEYCAP "\xef\xb8\x8f\xe2\x83\xa3" /* U+FE0F U+20E3 */
#define KEYCAP_TEN "\xf0\x9f\x94\x9f"     /* U+1F51F */

static char *const poll_options[MESH_POLL_OPTIONS_MAX] = {
    "1" KEYCAP, "2" KEYCAP, "3" KEYCAP, "4" KEYCAP, "5" KEYCAP,
    "6" KEYCAP, "7" KEYCAP, "8" KEYCAP, "9" KEYCAP, KEYCAP_TEN,
};

static mesh_err load_note(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                          Store__NoteRow *note)
{
    store_key key;
    store__note_row__init(note);
    store_key_note(&key, slot, chat, seq);
    return store_rows_fill(fsm->rows, &key, false, arena, &note->base);
}

static mesh_err load_own(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat, uint64_t seq,
                         const char *user, Store__OwnNoteRow *own)
{
    store_key key;
    store__own_note_row__init(own);
    store_key_own_note(&key, slot, chat, seq, user);
    return store_rows_fill(fsm->rows, &key, false, arena, &own->base);
}

static void save_note(store_fsm *fsm, store_message_ref note, const Store__NoteRow *row)
{
    store_key key;
    store_key_note(&key, note.chat->slot, note.chat->id, note.message->seq);
    store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
    if (!note.message->noted) {
        note.message->noted = true;
        store_entry_save(fsm, note.chat, note.message);
    }
}

static void save_own(store_fsm *fsm, store_message_ref note, const char *user, const Store__OwnNoteRow *row)
{
    store_key key;
    store_key_own_note(&key, note.chat->slot, note.chat->id, note.message->seq, user);
    store_rows_pack(fsm->rows, &key, row, STORE_ROW_ENTRY);
}

static mesh_fault broken(store_fsm *fsm)
{
    fsm->error = MESH_CORRUPT;
    return FAULT_UNAVAILABLE;
}

/* ---- reactions ---- */

/* Skips the variation selectors U+FE0E and U+FE0F. */
static const char *skip_selectors(const char *text)
{
    while (strncmp(text, "\xef\xb8\x8e", 3) == 0 || strncmp(text, "\xef\xb8\x8f", 3) == 0) {
        text += 3;
    }
    return text;
}

/* Returns true if a and b are the same reaction. Variation selectors are ignored, because some keyboards send an emoji
 * with them and others without. Danger: the result affects how log entries are applied, so it must not depend on
 * Unicode tables. */
static bool same(const store_fsm *fsm, const char *a, const char *b)
{
    if (fsm->level < STORE_GROUP_LEVEL_REFERENCES) {
        return strcmp(a, b) == 0;
    }
    for (;; a++, b++) {
        a = skip_selectors(a);
        b = skip_selectors(b);
        if (*a != *b || *a == '\0') {
            return *a == *b;
        }
    }
}

static size_t find_own(const store_fsm *fsm, const Store__OwnNoteRow *own, const char *reaction)
{
    size_t i = 0;
    while (i < own->n_reactions && !same(fsm, own->reactions[i], reaction)) {
        i++;
    }
    return i;
}

static size_t find_count(const store_fsm *fsm, const Store__NoteRow *note, const char *reaction)
{
    size_t i = 0;
    while (i < note->n_reactions && !same(fsm, note->reactions[i]->reaction, reaction)) {
        i++;
    }
    return i;
}

/* Merges reactions that differ only in variation selectors, and adds up their counts. Rows written at older feature
 * levels count such spellings separately. The first spelling is kept. */
static void merge_spellings(const store_fsm *fsm, Store__NoteRow *note)
{
    size_t n = note->n_reactions;
    note->n_reactions = 0;
    for (size_t i = 0; i < n; i++) {
        size_t first = find_count(fsm, note, note->reactions[i]->reaction);
        if (first < note->n_reactions) {
            note->reactions[first]->count += note->reactions[i]->count;
        } else {
            note->reactions[note->n_reactions++] = note->reactions[i];
        }
    }
}

/* Increments the reaction's count, or decrements it if `off` is set. Returns false if the message would have too many
 * distinct reactions. */
static bool count(store_fsm *fsm, Store__NoteRow *note, char *reaction, bool off)
{
    size_t i = find_count(fsm, note, reaction);
    if (i < note->n_reactions) {
        Store__ReactionCount *c = note->reactions[i];
        c->count += off ? UINT32_MAX : 1; /* adding UINT32_MAX subtracts one */
        if (c->count == 0) {
            note->n_reactions--;
            memmove(note->reactions + i, note->reactions + i + 1, (note->n_reactions - i) * sizeof *note->reactions);
        }
        return true;
    }
    if (off || note->n_reactions >= STORE_REACTIONS_MAX) {
        return off;
    }
    Store__ReactionCount **list = mesh_arena_alloc(fsm->arena, (note->n_reactions + 1) * sizeof *list);
    for (i = 0; i < note->n_reactions; i++) {
        list[i] = note->reactions[i];
    }
    list[i] = mesh_arena_alloc(fsm->arena, sizeof *list[i]);
    store__reaction_count__init(list[i]);
    list[i]->reaction = reaction;
    list[i]->count = 1;
    note->reactions = list;
    note->n_reactions++;
    return true;
}

char *store_reactions_poll_option(const store_fsm *fsm, const Mesh__Poll *poll, const char *reaction)
{
    for (size_t i = 0; i < poll->options && i < MESH_POLL_OPTIONS_MAX; i++) {
        if (same(fsm, poll_options[i], reaction)) {
            return poll_options[i];
        }
    }
    return NULL;
}

mesh_fault store_reactions_react(store_fsm *fsm, store_message_ref at, const char *user, char **reaction_p,
                                 const char *as_sent, bool off, bool *changed)
{
    Store__OwnNoteRow own;
    Store__NoteRow note;
    char *list[STORE_REACTIONS_OWN];
    const store_chat *chat = at.chat;
    if (load_own(fsm, fsm->arena, chat->slot, chat->id, at.message->seq, user, &own) != MESH_OK ||
        load_note(fsm, fsm->arena, chat->slot, chat->id, at.message->seq, &note) != MESH_OK) {
        return broken(fsm);
    }
    merge_spellings(fsm, &note);
    size_t counted = find_count(fsm, &note, *reaction_p);
    if (as_sent[0] != '\0' && fsm->level >= STORE_GROUP_LEVEL_CHANNELS &&
        (counted == note.n_reactions || find_own(fsm, &own, as_sent) < own.n_reactions)) {
        /* Look for the reaction as the client sent it, before the edge normalized it. Edges of older releases did not
         * normalize reactions, so the reaction may be stored in that form. */
        counted = find_count(fsm, &note, as_sent);
    }
    char *reaction = *reaction_p = counted < note.n_reactions ? note.reactions[counted]->reaction : *reaction_p;
    size_t place = find_own(fsm, &own, reaction);
    *changed = (place < own.n_reactions) == off;
    if (!*changed) {
        return FAULT_NONE;
    }
    const Mesh__Poll *poll = at.message->poll;
    const size_t own_max = poll != NULL ? mesh_min(poll->choices, STORE_REACTIONS_OWN) : STORE_REACTIONS_OWN;
    if ((!off && own.n_reactions >= own_max) || !count(fsm, &note, reaction, off)) {
        return FAULT_INVALID;
    }
    size_t n = 0;
    for (size_t i = 0; i < own.n_reactions && n < STORE_REACTIONS_OWN; i++) {
        if (i != place) {
            list[n++] = own.reactions[i];
        }
    }
    if (!off) {
        list[n++] = reaction;
    }
    if (!off && poll == NULL && fsm->level >= STORE_GROUP_LEVEL_V1_5) {
        own.reacted_ms = fsm->message.imports ? at.message->ts_ms : fsm->stamp;
    }
    own.reactions = list;
    own.n_reactions = n;
    save_own(fsm, at, user, &own);
    save_note(fsm, at, &note);
    return FAULT_NONE;
}

size_t store_reactions_list_own(store_fsm *fsm, const store_chat *chat, uint64_t seq, const char *user,
                                uint64_t until_ms, char ***list_p)
{
    Store__OwnNoteRow own;
    if (load_own(fsm, fsm->arena, chat->slot, chat->id, seq, user, &own) != MESH_OK) {
        (void)broken(fsm);
        return 0;
    }
    *list_p = own.reactions;
    return own.reacted_ms <= until_ms ? own.n_reactions : 0;
}

/* ---- hiding, replies and deletion ---- */

mesh_fault store_reactions_hide(store_fsm *fsm, store_message_ref at, const char *user, bool *changed)
{
    Store__OwnNoteRow own;
    Store__NoteRow note;
    const store_chat *chat = at.chat;
    if (load_own(fsm, fsm->arena, chat->slot, chat->id, at.message->seq, user, &own) != MESH_OK ||
        load_note(fsm, fsm->arena, chat->slot, chat->id, at.message->seq, &note) != MESH_OK) {
        return broken(fsm);
    }
    *changed = !own.hidden;
    if (*changed) {
        own.hidden = true;
        note.hidden++;
        save_own(fsm, at, user, &own);
        save_note(fsm, at, &note);
    }
    return FAULT_NONE;
}

void store_reactions_reply(store_fsm *fsm, store_message_ref at, uint64_t ts_ms)
{
    Store__NoteRow note;
    if (load_note(fsm, fsm->arena, at.chat->slot, at.chat->id, at.message->seq, &note) != MESH_OK) {
        (void)broken(fsm);
        return;
    }
    note.replies++;
    note.last_reply_ms = fsm->level >= STORE_GROUP_LEVEL_V1_2 ? ts_ms : 0;
    save_note(fsm, at, &note);
}

/* The thread's first message may be cold, but its row here is always local. */
void store_reactions_reply_deleted(store_fsm *fsm, const store_chat *chat, uint64_t thread)
{
    store_key key;
    store_key_note(&key, chat->slot, chat->id, thread);
    Store__NoteRow *note = store_row_load(fsm, &key, &store__note_row__descriptor, fsm->arena);
    if (note != NULL && note->deleted_replies < note->replies) {
        note->deleted_replies++;
        store_rows_pack(fsm->rows, &key, note, STORE_ROW_ENTRY);
    }
}

/* If this member's row hides the message, removes the reactions from the row and returns true. */
static bool keep_hidden(store_fsm *fsm, const store_key *key)
{
    Store__OwnNoteRow own = STORE__OWN_NOTE_ROW__INIT;
    if (store_rows_fill(fsm->rows, key, false, fsm->arena, &own.base) != MESH_OK) {
        (void)broken(fsm);
        return false;
    }
    if (own.hidden) {
        own.n_reactions = 0;
        store_rows_pack(fsm->rows, key, &own, STORE_ROW_ENTRY);
    }
    return own.hidden;
}

/* Deletes the message's per-member reaction rows. Rows written earlier in the same Raft log entry are not in LevelDB
 * yet, so the scan misses them. That is harmless: they contain no message text and affect no count. In a channel,
 * at most STORE_REACTIONS_CLEARED rows are deleted here, and a background cleanup deletes the rest. */
bool store_reactions_clear(store_fsm *fsm, store_message_ref at)
{
    Store__NoteRow note;
    store_key key;
    if (!at.message->noted) {
        return false;
    }
    if (load_note(fsm, fsm->arena, at.chat->slot, at.chat->id, at.message->seq, &note) != MESH_OK) {
        (void)broken(fsm);
        return false;
    }
    bool hidden = note.hidden > 0;
    note.n_reactions = 0;
    /* A member who has hidden the message must not get it back as "This message was deleted". */
    note.hidden = fsm->level >= STORE_GROUP_LEVEL_V1 ? note.hidden : 0;
    save_note(fsm, at, &note);
    store_key_own_notes(&key, at.chat->slot, at.chat->id, at.message->seq);
    store_scan scan = store_scan_prefix(fsm->kv, &key);
    size_t left = store_cleanup_covers(at.chat) ? STORE_REACTIONS_CLEARED : SIZE_MAX;
    for (; store_scan_next(&scan) && left > 0; left--) {
        store_key_from(&key, scan.key);
        if (note.hidden == 0 || !keep_hidden(fsm, &key)) {
            store_rows_delete(fsm->rows, &key);
        }
    }
    store_fsm_close_scan(fsm, &scan);
    return hidden;
}

/* ---- reading ---- */

static void fill_reactions(const store_fsm *fsm, mesh_arena *arena, Store__NoteRow *note, const Store__OwnNoteRow *own,
                           Mesh__Entry *message)
{
    merge_spellings(fsm, note);
    message->n_reactions = note->n_reactions;
    message->reactions = mesh_arena_alloc(arena, (note->n_reactions + 1) * sizeof *message->reactions);
    for (size_t i = 0; i < note->n_reactions; i++) {
        Mesh__Reaction *r = message->reactions[i] = mesh_arena_alloc(arena, sizeof *r);
        mesh__reaction__init(r);
        r->reaction = note->reactions[i]->reaction;
        r->count = note->reactions[i]->count;
        r->mine = find_own(fsm, own, r->reaction) < own->n_reactions;
    }
}

mesh_err store_reactions_fill(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *user, Mesh__Entry *message)
{
    Store__NoteRow note;
    Store__OwnNoteRow own = STORE__OWN_NOTE_ROW__INIT;
    if (!message->noted) {
        return MESH_OK;
    }
    mesh_err err = load_note(fsm, arena, slot, message->chat, message->seq, &note);
    if (err == MESH_OK && (note.n_reactions > 0 || note.hidden > 0)) {
        err = load_own(fsm, arena, slot, message->chat, message->seq, user, &own);
    }
    if (err != MESH_OK) {
        return err;
    }
    message->replies = note.replies;
    message->deleted_replies = note.deleted_replies;
    message->last_reply_ms = note.last_reply_ms;
    if (own.hidden) {
        Mesh__Entry gone = *message;
        gone.deleted = true;
        store_entry_resolve_update_copy(arena, message, &gone);
        message->hidden = true;
    } else {
        fill_reactions(fsm, arena, &note, &own, message);
    }
    return MESH_OK;
}
