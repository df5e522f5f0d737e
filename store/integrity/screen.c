/* Finds the suspects among an entry's writes, and narrows down those that fail their trial. */
#include "store/integrity/screen.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/integrity/dry_run.h"
#include "store/integrity/row_format.h"

/* If this many recipients in a row fail, the bad row is one that the whole delivery needs, and all are skipped. */
#define FAILURES_MAX 16

typedef struct screening {
    store_fsm *fsm;
    store_findings *findings;
    mesh_ms wall;
    mesh_arena *arena;
    store_screened_write **suspects;
    size_t n;
} screening;

/* ---- suspects ---- */

static bool is_in_chat(store_fsm *fsm, const char *user, const char *chat)
{
    const store_chat *cached = store_chats_cached(fsm->chats, chat);
    store_key key;
    store_key_user_chat(&key, mesh_id_slot(fsm->hash_key, user), user, chat);
    return (cached != NULL && store_chat_member(cached, user) != NULL) ||
           store_kv_get(fsm->kv, store_key_slice(&key), &fsm->scratch) != MESH_NOT_FOUND;
}

/* Returns true if one ID is a user's, and the other is a chat in that user's list. */
static bool are_related(store_fsm *fsm, const char *a, const char *b)
{
    return is_in_chat(fsm, a, b) || is_in_chat(fsm, b, a);
}

static bool concerns_bad_row(const screening *s, const store_screened_write *write)
{
    const char *key = write->msg->key;
    if (key[0] != '\0' && store_findings_is_halted(s->findings, mesh_id_slot(s->fsm->hash_key, key))) {
        return true;
    }
    mesh_qid owner, previous = { 0 };
    for (size_t i = 0; i < s->findings->n_rows; i++) {
        if (!store_row_format_owner(store_key_slice(&s->findings->rows[i]), &owner) ||
            strcmp(owner.s, previous.s) == 0) {
            continue;
        }
        if (store_dry_run_names(write->packed, &owner) || (key[0] != '\0' && are_related(s->fsm, key, owner.s))) {
            return true;
        }
        previous = owner;
    }
    return false;
}

/* An earlier suspect can change which rows its chat needs, for example by adding a member. */
static bool follows_suspect(const screening *s, const char *key)
{
    size_t i = 0;
    while (i < s->n && strcmp(s->suspects[i]->msg->key, key) != 0) {
        i++;
    }
    return i < s->n && key[0] != '\0';
}

static bool is_suspect(const screening *s, const store_screened_write *write)
{
    if (write->msg->body_case == MESH__MSG__BODY_CHECK) { /* it names keys, but needs no row */
        return false;
    }
    /* Any write may need an unlisted row. A slot's move names no owner, and reads the whole outbox. */
    return s->findings->n_unlisted > 0 || write->msg->body_case == MESH__MSG__BODY_SLOT_MOVE ||
           follows_suspect(s, write->msg->key) || concerns_bad_row(s, write);
}

/* ---- trials ---- */

static bool passes(const screening *s, const Mesh__Msg *msg)
{
    mesh_buf frame = { 0 };
    mesh_frame_put(&frame, msg);
    const bool fails = store_dry_run_fails(s->fsm, s->findings, mesh_buf_slice(&frame), s->wall);
    mesh_buf_fini(&frame);
    return !fails;
}

static bool rest_passes(const screening *s)
{
    mesh_buf frame = { 0 };
    for (size_t i = 0; i < s->n; i++) {
        if (s->suspects[i]->verdict == STORE_WRITE_PASSED) {
            mesh_frame_put(&frame, s->suspects[i]->msg);
        }
    }
    const bool fails = frame.size > 0 && store_dry_run_fails(s->fsm, s->findings, mesh_buf_slice(&frame), s->wall);
    mesh_buf_fini(&frame);
    return !fails;
}

/* ---- changes that need no trial ---- */

static void skip_bad_subscribers(const screening *s, Mesh__ChannelPass *pass)
{
    store_key prefix;
    store_key_subscribers(&prefix, mesh_id_slot(s->fsm->hash_key, pass->chat), pass->chat);
    pass->skipped = mesh_arena_alloc(s->arena, s->findings->n_rows * sizeof *pass->skipped);
    pass->n_skipped = 0;
    for (size_t i = 0; i < s->findings->n_rows; i++) {
        const store_key *key = &s->findings->rows[i];
        if (key->size > prefix.size && memcmp(key->data, prefix.data, prefix.size) == 0) {
            mesh_qid user = { 0 };
            memcpy(user.s, key->data + prefix.size, mesh_min(key->size - prefix.size, MESH_QID_MAX));
            if (mesh_qid_valid(user.s)) {
                pass->skipped[pass->n_skipped++] = mesh_arena_strdup(s->arena, user.s);
            }
        }
    }
}

/* Every delivery needs these two rows of its recipient. Most are skipped here, which saves the search by trials. */
static void skip_bad_inboxes(const screening *s, const Mesh__Append *append)
{
    for (size_t i = 0; i < append->n_users; i++) {
        Mesh__Recipient *to = append->users[i];
        const mesh_slot slot = mesh_id_slot(s->fsm->hash_key, to->user);
        store_key user, position;
        store_key_user(&user, slot, to->user);
        store_key_user_chat(&position, slot, to->user, append->entry->chat);
        to->skipped = store_findings_has_row(s->findings, store_key_slice(&user)) ||
                      (append->entry->n_marks == 0 && store_findings_has_row(s->findings, store_key_slice(&position)));
    }
}

static void skip_known(const screening *s, Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_APPEND) {
        skip_bad_inboxes(s, msg->append);
    } else if (msg->body_case == MESH__MSG__BODY_CHANNEL_PASS) {
        skip_bad_subscribers(s, msg->channel_pass);
    }
}

/* ---- the search for the writes and recipients that fail ---- */

/* Returns true if the delivery passes with only n of its recipients. */
static bool part_passes(const screening *s, const Mesh__Msg *msg, size_t first, size_t n)
{
    Mesh__Msg part = *msg;
    Mesh__Append append = *msg->append;
    Mesh__Entry entry = *append.entry;
    part.append = &append;
    append.entry = &entry;
    append.users += first;
    append.n_users = n;
    if (entry.n_marks > 0) { /* each recipient has its own notice */
        entry.marks += first;
        entry.n_marks = n;
    }
    return passes(s, &part);
}

/* Tries the recipients in runs, whose length halves after a failure and doubles after a success. */
static void skip_failing(const screening *s, const Mesh__Msg *msg)
{
    const Mesh__Append *append = msg->append;
    size_t first = 0, run = append->n_users, failures = 0;
    while (first < append->n_users) {
        run = mesh_min(run, append->n_users - first);
        if (failures < FAILURES_MAX && part_passes(s, msg, first, run)) {
            first += run;
            run *= 2;
            failures = 0;
        } else if (run > 1) {
            run /= 2;
        } else {
            append->users[first++]->skipped = true;
            failures++;
        }
    }
}

static void refuse_failing(const screening *s)
{
    for (size_t i = 0; i < s->n; i++) {
        const Mesh__Msg *msg = s->suspects[i]->msg;
        if (msg->body_case == MESH__MSG__BODY_APPEND) {
            skip_failing(s, msg);
        }
        if (!passes(s, msg)) {
            s->suspects[i]->verdict = STORE_WRITE_REFUSED;
        }
    }
}

static void keep_only_first(const screening *s)
{
    bool has_first = false;
    for (size_t i = 0; i < s->n; i++) {
        if (s->suspects[i]->verdict == STORE_WRITE_PASSED) {
            s->suspects[i]->verdict = has_first ? STORE_WRITE_POSTPONED : STORE_WRITE_PASSED;
            has_first = true;
        }
    }
}

static void judge(const screening *s)
{
    /* Even if the trial would pass without it. Which inboxes a send reaches directly also depends on other writes. */
    for (size_t i = 0; i < s->n; i++) {
        s->suspects[i]->msg->appends_via_outbox = true;
    }
    if (rest_passes(s)) {
        return;
    }
    for (size_t i = 0; i < s->n; i++) {
        skip_known(s, s->suspects[i]->msg);
    }
    if (rest_passes(s)) {
        return;
    }
    refuse_failing(s);
    if (!rest_passes(s)) {
        keep_only_first(s);
    }
}

void store_screen_writes(store_fsm *fsm, store_findings *findings, store_screened_write *writes, size_t n, mesh_ms wall,
                         mesh_arena *arena)
{
    screening s = { .fsm = fsm, .findings = findings, .wall = wall, .arena = arena };
    s.suspects = mesh_arena_alloc(arena, n * sizeof *s.suspects);
    for (size_t i = 0; i < n; i++) {
        writes[i].verdict = STORE_WRITE_UNSUSPECTED;
        writes[i].msg->notices_via_outbox = true;
        if (is_suspect(&s, &writes[i])) {
            writes[i].verdict = STORE_WRITE_PASSED;
            s.suspects[s.n++] = &writes[i];
        }
    }
    judge(&s);
}
