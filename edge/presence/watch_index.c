/* Index of the subscriptions to each user, newest first, and storage of status messages. It must scale to a million
 * users, so subscriptions are linked by 32-bit numbers (list index and position) instead of pointers. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "edge/presence/watch.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"

/* A subscription is identified by a number: the index of its watch list * PLACES + its position in that list. */
#define PLACES 256u
static_assert(EDGE_WATCH_MAX < PLACES, "every position must fit in a subscription number");

/* ---- list indexes ---- */

void edge_watch_assign_index(edge_core *core, edge_watch *watch)
{
    edge_watches *all = core->watches;
    if (all->free_list == 0) {
        uint32_t first = all->n_lists > 0 ? all->n_lists : 1; /* index 0 is reserved */
        all->n_lists = 2 * first;
        assert(all->n_lists <= EDGE_WATCH_LISTS);
        all->lists = mesh_realloc(all->lists, all->n_lists * sizeof *all->lists);
        for (uint32_t i = first; i < all->n_lists; i++) {
            all->lists[i].next_free = i + 1 < all->n_lists ? i + 1 : 0;
        }
        all->free_list = first;
    }
    watch->index = all->free_list;
    all->free_list = (uint32_t)all->lists[watch->index].next_free;
    all->lists[watch->index].watch = watch;
}

void edge_watch_free_index(edge_core *core, edge_watch *watch)
{
    core->watches->lists[watch->index].next_free = core->watches->free_list;
    core->watches->free_list = watch->index;
}

static edge_subscription *subscription_of(const edge_core *core, edge_subscription_number number)
{
    return number == 0 ? NULL : &core->watches->lists[number / PLACES].watch->subs[number % PLACES];
}

/* ---- subscriptions ---- */

edge_subscription *edge_watch_newest(const edge_core *core, const edge_watched_user *person)
{
    return subscription_of(core, person->newest);
}

edge_subscription *edge_watch_older(const edge_core *core, const edge_subscription *sub)
{
    return subscription_of(core, sub->older);
}

void edge_watch_link(edge_core *core, edge_subscription *sub)
{
    edge_subscription *second = edge_watch_newest(core, sub->user);
    sub->older = sub->user->newest;
    sub->newer = 0;
    sub->user->newest = edge_watch_of(sub)->index * PLACES + sub->position;
    if (second != NULL) {
        second->newer = sub->user->newest;
    }
}

void edge_watch_unlink(edge_core *core, edge_subscription *sub)
{
    edge_subscription *older = subscription_of(core, sub->older);
    edge_subscription *newer = subscription_of(core, sub->newer);
    if (older != NULL) {
        older->newer = sub->newer;
    }
    *(newer != NULL ? &newer->older : &sub->user->newest) = sub->older;
}

/* ---- status messages ---- */

const edge_status_message *edge_watch_status(const edge_core *core, const edge_watched_user *person)
{
    return person->has_status ? mesh_table_get(core->watches->statuses, mesh_table_str(person->id)) : NULL;
}

void edge_watch_set_status(edge_core *core, edge_watched_user *person, const char *text, uint64_t until_ms)
{
    if (person->has_status) {
        free(mesh_table_remove(core->watches->statuses, mesh_table_str(person->id)));
    }
    person->has_status = text[0] != '\0';
    if (person->has_status) {
        size_t size = strlen(text) + 1;
        edge_status_message *status = mesh_alloc(sizeof *status + size);
        status->until_ms = until_ms;
        memcpy(status->text, text, size);
        mesh_table_put(core->watches->statuses, mesh_table_str(person->id), status);
    }
}
