/* Builds and reads the index of pending chats. */
#include "store/apply/user/unread/pending_page.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/array.h"
#include "mesh/base/num.h"
#include "store/apply/notice/notice.h"
#include "store/apply/user/state/state_feed.h"
#include "store/apply/user/unread/pending_chats.h"
#include "store/apply/user/unread/totals.h"

/* ---- building ---- */

typedef struct builder {
    store_fsm *fsm;
    const store_user *user;
    Store__TotalsRow *sums;
} builder;

static mesh_err index_chat(void *arg, const char *chat)
{
    const builder *b = arg;
    b->sums->indexed_upto = mesh_arena_strdup(b->fsm->arena, chat);
    if (store_totals_is_open(b->sums, chat)) {
        return MESH_OK;
    }
    return store_pending_chats_set_included(b->fsm, b->user, b->sums, chat, true);
}

static mesh_err build_step(store_fsm *fsm, const store_user *user, Store__TotalsRow *sums)
{
    builder b = { fsm, user, sums };
    size_t left = STORE_SCAN_ROWS;
    bool done;
    store_key key;
    store_key_user_chats(&key, user->slot, user->id);
    const mesh_err err = store_totals_scan(fsm, &key, sums->indexed_upto, &left, index_chat, &b, &done);
    if (err != MESH_OK) {
        return err;
    }
    if (done) {
        sums->indexed = true;
        sums->indexed_upto = (char *)"";
    }
    store_key_totals(&key, user->slot, user->id);
    store_rows_pack(fsm->rows, &key, sums, STORE_ROW_HOT);
    return MESH_OK;
}

/* ---- reading ---- */

typedef struct collector {
    mesh_arena *arena;
    const char *after;
    char **chats;
    size_t n, capacity;
} collector;

static mesh_err collect(void *arg, const char *chat)
{
    collector *c = arg;
    if (strcmp(chat, c->after) > 0 && mesh_qid_chat_valid(chat)) {
        MESH_ARRAY_GROW(c->chats, c->n, c->capacity, 16);
        c->chats[c->n++] = mesh_arena_strdup(c->arena, chat);
    }
    return MESH_OK;
}

/* Adds the chats that may be pending although a scan of the index does not find them. */
static void collect_recent(const store_fsm *fsm, const store_user *user, const Store__TotalsRow *sums, collector *c)
{
    for (size_t i = 0; i < sums->n_open; i++) {
        (void)collect(c, sums->open[i]);
    }
    for (const struct store_pending_chat *added = fsm->entry.pending_chats; added != NULL; added = added->next) {
        if (added->user == user) {
            (void)collect(c, added->chat);
        }
    }
    /* A changed item opens its chat only at the end of the log entry. */
    for (const store_state_item *item = user->state != NULL ? user->state->items : NULL; item; item = item->next) {
        if (item->changed && item->row.chat != NULL) {
            (void)collect(c, item->name);
        }
    }
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static void take_page(collector *c, store_pending_page *list)
{
    list->chats = mesh_arena_alloc(c->arena, (c->n + 1) * sizeof *list->chats);
    if (c->n > 0) {
        qsort(c->chats, c->n, sizeof *c->chats, compare_ids);
    }
    for (size_t i = 0; i < c->n; i++) {
        if (i == 0 || strcmp(c->chats[i], c->chats[i - 1]) != 0) {
            list->chats[list->n++] = c->chats[i];
        }
    }
    list->has_more = list->n > STORE_SCAN_CHATS;
    list->n = mesh_min(list->n, STORE_SCAN_CHATS);
}

static mesh_err read_page(store_fsm *fsm, const store_user *user, const Store__TotalsRow *sums, const char *after,
                          store_pending_page *list)
{
    collector c = { .arena = fsm->arena, .after = after };
    size_t left = STORE_SCAN_CHATS + 1; /* one extra, to detect has_more */
    bool done;
    store_key prefix;
    store_pending_chats_key(&prefix, user, "");
    const mesh_err err = store_totals_scan(fsm, &prefix, after, &left, collect, &c, &done);
    collect_recent(fsm, user, sums, &c);
    *list = (store_pending_page){ .total = sums->pending + sums->n_open };
    take_page(&c, list);
    free(c.chats);
    return err;
}

bool store_pending_page_read(store_fsm *fsm, const store_user *user, const char *after, store_pending_page *list)
{
    if (!store_pending_chats_apply_to(fsm, user)) {
        return false;
    }
    Store__TotalsRow sums;
    mesh_err err = store_totals_get(fsm, fsm->arena, user->slot, user->id, &sums);
    /* The step's scan would miss a chat that the user has joined in this log entry. */
    if (err == MESH_OK && !sums.indexed && user->joined_entry != fsm->applied + 1) {
        err = build_step(fsm, user, &sums);
    }
    if (err == MESH_OK && sums.indexed) {
        err = read_page(fsm, user, &sums, after, list);
    }
    if (err != MESH_OK) {
        fsm->error = MESH_CORRUPT;
    }
    return err == MESH_OK && sums.indexed;
}
