/* A binary min-heap of users, ordered by their next deadline. */
#include "mesh/base/array.h"
#include "store/push/state.h"

static void set_at(push_heap *heap, size_t i, push_user *user)
{
    heap->users[i] = user;
    user->place = i + 1;
}

static void sift_up(push_heap *heap, size_t i, push_user *user)
{
    for (; i > 0 && user->due < heap->users[(i - 1) / 2]->due; i = (i - 1) / 2) {
        set_at(heap, i, heap->users[(i - 1) / 2]);
    }
    set_at(heap, i, user);
}

static void sift_down(push_heap *heap, size_t i, push_user *user)
{
    for (size_t child = 2 * i + 1; child < heap->n; child = 2 * i + 1) {
        child += child + 1 < heap->n && heap->users[child + 1]->due < heap->users[child]->due ? 1 : 0;
        if (user->due <= heap->users[child]->due) {
            break;
        }
        set_at(heap, i, heap->users[child]);
        i = child;
    }
    set_at(heap, i, user);
}

void store_push_heap_remove(push_heap *heap, push_user *user)
{
    if (user->place == 0) {
        return;
    }
    size_t i = user->place - 1;
    push_user *last = heap->users[--heap->n];
    user->place = 0;
    if (last != user) {
        sift_down(heap, i, last);
        sift_up(heap, last->place - 1, last);
    }
}

void store_push_heap_put(push_heap *heap, push_user *user, mesh_ms due)
{
    store_push_heap_remove(heap, user);
    MESH_ARRAY_GROW(heap->users, heap->n, heap->cap, 64);
    user->due = due;
    sift_up(heap, heap->n++, user);
}
