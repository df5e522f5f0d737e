/* Merges equal marks, and divides the queue and the write slots among users. */
#include "edge/media/media_marks.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "mesh/base/alloc.h"
#include "mesh/base/table.h"

#define NAME_SIZE (EDGE_MEDIA_ID + 2 * MESH_QID_MAX + MESH_ID_MAX + 4)

enum { USER, GROUP, EDGE, LEVELS };

static const struct {
    size_t references, writes;
} limits[LEVELS] = {
    [USER] = { EDGE_MEDIA_MARKS_USER_MAX, EDGE_MEDIA_MARKS_USER_WRITES },
    [GROUP] = { EDGE_MEDIA_MARKS_GROUP_MAX, EDGE_MEDIA_MARKS_GROUP_WRITES },
    [EDGE] = { EDGE_MEDIA_MARKS_MAX, EDGE_MEDIA_MARKS_WRITES },
};

TAILQ_HEAD(mark_list, mark);

typedef struct account { /* exists while it has references */
    size_t n_references, n_slots;
    struct mark_list queued; /* marks that wait for one of this account's slots */
    char name[];
} account;

typedef struct mark {
    edge_media_use use;
    mesh_buf corrs;
    account *accounts[LEVELS]; /* those of the first request */
    unsigned level;            /* the mark has a slot in each account below this level */
    bool is_started;
    TAILQ_ENTRY(mark) link; /* in the queue of accounts[level], or in `ready` */
    char name[];
} mark;

struct edge_media_marks {
    mesh_table *by_name;
    mesh_table *accounts[LEVELS];
    struct mark_list ready; /* marks that have all their slots, and have not started */
};

edge_media_marks *edge_media_marks_new(const mesh_hash_key *key)
{
    edge_media_marks *marks = mesh_alloc(sizeof *marks);
    marks->by_name = mesh_table_new(key);
    for (unsigned level = 0; level < LEVELS; level++) {
        marks->accounts[level] = mesh_table_new(key);
    }
    TAILQ_INIT(&marks->ready);
    return marks;
}

void edge_media_marks_destroy(edge_media_marks **marks_p)
{
    edge_media_marks *marks = *marks_p;
    for (mark *m; (m = mesh_table_take(marks->by_name)) != NULL;) {
        mesh_buf_fini(&m->corrs);
        free(m);
    }
    mesh_table_destroy(&marks->by_name);
    for (unsigned level = 0; level < LEVELS; level++) {
        for (account *a; (a = mesh_table_take(marks->accounts[level])) != NULL;) {
            free(a);
        }
        mesh_table_destroy(&marks->accounts[level]);
    }
    free(marks);
    *marks_p = NULL;
}

/* Only the sender can contain a space, so different references have different names. */
static mesh_slice name_of(const edge_media_use *use, char name[NAME_SIZE])
{
    snprintf(name, NAME_SIZE, "%s %s %s %s", use->id, use->chat.s, use->client_msg_id, use->sender.s);
    return mesh_table_str(name);
}

static account *get_account(mesh_table *accounts, mesh_slice name)
{
    account *a = mesh_table_get(accounts, name);
    if (a == NULL) {
        a = mesh_alloc(sizeof *a + name.size + 1);
        memcpy(a->name, name.data, name.size);
        TAILQ_INIT(&a->queued);
        mesh_table_put(accounts, mesh_table_str(a->name), a);
    }
    return a;
}

/* Takes the slots that m still needs, and queues it at the first account that has none free. */
static void advance(edge_media_marks *marks, mark *m)
{
    for (; m->level < LEVELS; m->level++) {
        account *a = m->accounts[m->level];
        if (a->n_slots == limits[m->level].writes) {
            TAILQ_INSERT_TAIL(&a->queued, m, link);
            return;
        }
        a->n_slots++;
    }
    TAILQ_INSERT_TAIL(&marks->ready, m, link);
}

bool edge_media_marks_add(edge_media_marks *marks, const edge_media_use *use, uint64_t corr, const char *user,
                          const char *key_user)
{
    char text[NAME_SIZE];
    const mesh_slice name = name_of(use, text);
    const mesh_slice tenant = { (const uint8_t *)user, (size_t)(mesh_qid_bare(user) - user) };
    const mesh_slice names[LEVELS] = { [USER] = mesh_table_str(user),
                                       [GROUP] = key_user != NULL ? mesh_table_str(key_user) : tenant,
                                       [EDGE] = mesh_table_str("edge") };
    mark *m = mesh_table_get(marks->by_name, name);
    for (unsigned level = 0; level < LEVELS; level++) {
        const account *a = m != NULL ? m->accounts[level] : mesh_table_get(marks->accounts[level], names[level]);
        if (a != NULL && a->n_references == limits[level].references) {
            return false;
        }
    }
    if (m == NULL) {
        m = mesh_alloc(sizeof *m + name.size + 1);
        m->use = *use;
        memcpy(m->name, name.data, name.size);
        mesh_table_put(marks->by_name, mesh_table_str(m->name), m);
        for (unsigned level = 0; level < LEVELS; level++) {
            m->accounts[level] = get_account(marks->accounts[level], names[level]);
        }
        advance(marks, m);
    }
    for (unsigned level = 0; level < LEVELS; level++) {
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): a mark has an account at every level */
        m->accounts[level]->n_references++;
    }
    mesh_buf_put(&m->corrs, &corr, sizeof corr);
    return true;
}

/* Frees a mark that has all its slots, and passes them on. Returns its `corrs`. */
static mesh_buf release(edge_media_marks *marks, mark *m)
{
    const mesh_buf corrs = m->corrs;
    /* From the top, so that a mark that gets the user's slot queues behind those that already wait for the others. */
    for (unsigned level = LEVELS; level-- > 0;) {
        account *a = m->accounts[level];
        mark *next = TAILQ_FIRST(&a->queued);
        a->n_slots--;
        a->n_references -= corrs.size / sizeof(uint64_t);
        if (next != NULL) {
            TAILQ_REMOVE(&a->queued, next, link);
            advance(marks, next);
        } else if (a->n_references == 0) {
            free(mesh_table_remove(marks->accounts[level], mesh_table_str(a->name)));
        }
    }
    free(mesh_table_remove(marks->by_name, mesh_table_str(m->name)));
    return corrs;
}

static bool is_needed(const mark *m, edge_media_marks_is_waiting *is_waiting, const void *arg)
{
    const uint64_t *corrs = (const void *)m->corrs.data;
    for (size_t i = 0; i < m->corrs.size / sizeof *corrs; i++) {
        if (is_waiting(arg, corrs[i])) {
            return true;
        }
    }
    return false;
}

bool edge_media_marks_has_next(const edge_media_marks *marks)
{
    return !TAILQ_EMPTY(&marks->ready);
}

bool edge_media_marks_next(edge_media_marks *marks, edge_media_marks_is_waiting *is_waiting, const void *arg,
                           edge_media_use *use)
{
    for (mark *m; (m = TAILQ_FIRST(&marks->ready)) != NULL;) {
        TAILQ_REMOVE(&marks->ready, m, link);
        if (is_needed(m, is_waiting, arg)) {
            m->is_started = true;
            *use = m->use;
            return true;
        }
        mesh_buf corrs = release(marks, m);
        mesh_buf_fini(&corrs);
    }
    return false;
}

mesh_buf edge_media_marks_finish(edge_media_marks *marks, const edge_media_use *use)
{
    char text[NAME_SIZE];
    mark *m = mesh_table_get(marks->by_name, name_of(use, text));
    return m != NULL && m->is_started ? release(marks, m) : (mesh_buf){ 0 };
}
