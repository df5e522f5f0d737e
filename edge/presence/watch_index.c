/* Index of the subscriptions to each user, newest first, and storage of status messages. It must scale to a million
 * users, so subscriptions are linked by 32-bit numbers (list index and position) instead of pointers. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "edge/presence/watch.h"
#include "edge/session/core_state.h"
#include "mesh/alloc.h"

#define PLACES 256u /* positions per list */
static_assert(EDGE_WATCH_MAX < PLACES, "every position must fit in a subscription number");

/* ---- list indexes ---- */

void edge_watch_number(edge_core *core, edge_watch *watch)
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
    watch->at = all->free_list;
    all->free_list = (uint32_t)all->lists[watch->at].next_free;
    all->lists[watch->at].watch = watch;
}

void edge_watch_unnumber(edge_core *core, edge_watch *watch)
{
    core->watches->lists[watch->at].next_free = core->watches->free_list;
    core->watches->free_list = watch->at;
}

static edge_look *look_of(const edge_core *core, edge_look_number number)
{
    return number == 0 ? NULL : &core->watches->lists[number / PLACES].watch->looks[number % PLACES];
}

/* ---- subscriptions ---- */

edge_look *edge_watch_newest(const edge_core *core, const edge_person *person)
{
    return look_of(core, person->newest);
}

edge_look *edge_watch_older(const edge_core *core, const edge_look *look)
{
    return look_of(core, look->older);
}

void edge_watch_put_look(edge_core *core, edge_look *look)
{
    edge_look *second = edge_watch_newest(core, look->person);
    look->older = look->person->newest;
    look->newer = 0;
    look->person->newest = edge_watch_of(look)->at * PLACES + look->place;
    if (second != NULL) {
        second->newer = look->person->newest;
    }
}

void edge_watch_take_look(edge_core *core, edge_look *look)
{
    edge_look *older = look_of(core, look->older);
    edge_look *newer = look_of(core, look->newer);
    if (older != NULL) {
        older->newer = look->newer;
    }
    *(newer != NULL ? &newer->older : &look->person->newest) = look->older;
}

/* ---- status messages ---- */

const edge_words *edge_watch_words(const edge_core *core, const edge_person *person)
{
    return person->speaks ? mesh_table_get(core->watches->words, mesh_table_str(person->id)) : NULL;
}

void edge_watch_say(edge_core *core, edge_person *person, const char *text, uint64_t until_ms)
{
    if (person->speaks) {
        free(mesh_table_remove(core->watches->words, mesh_table_str(person->id)));
    }
    person->speaks = text[0] != '\0';
    if (person->speaks) {
        size_t size = strlen(text) + 1;
        edge_words *words = mesh_alloc(sizeof *words + size);
        words->until_ms = until_ms;
        memcpy(words->text, text, size);
        mesh_table_put(core->watches->words, mesh_table_str(person->id), words);
    }
}
