/* Of n readers, each reads every nth object, and waits until the caller is done with it. */
#include "command/archive/read_ahead.h"

#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/thread.h"

#define READERS_MIN 4
#define WINDOW_BYTES (4u * 1024 * 1024) /* of sealed objects */

typedef struct reader {
    cmd_read_ahead *ahead;
    cmd_storage *storage;
    size_t first;
    bool has_thread; /* otherwise the caller reads its objects */
    pthread_t thread;
    sem_t ready, released;
    mesh_err err;
    mesh_slice plain;
} reader;

struct cmd_read_ahead {
    cmd_storage *storage;
    cmd_read_ahead_name *name;
    const void *arg;
    size_t first, next, end;
    atomic_bool stop;
    size_t n_readers;
    reader readers[CMD_READ_AHEAD_MAX];
};

static void await(sem_t *semaphore)
{
    while (sem_wait(semaphore) != 0) { /* a signal has interrupted it */
    }
}

static void read_object(reader *r, size_t index)
{
    r->err = cmd_storage_get(r->storage, r->ahead->name(r->ahead->arg, index).s, &r->plain);
}

static void *read_objects(void *arg)
{
    mesh_thread_name("archive-read");
    reader *r = arg;
    for (size_t i = r->first; i < r->ahead->end && !atomic_load(&r->ahead->stop); i += r->ahead->n_readers) {
        read_object(r, i);
        sem_post(&r->ready);
        await(&r->released);
    }
    return NULL;
}

cmd_read_ahead *cmd_read_ahead_new(cmd_storage *storage, cmd_read_ahead_name *name, const void *arg, size_t first,
                                   size_t end, uint64_t mean_size, size_t readers_max)
{
    const size_t wanted = mesh_min(mesh_max(WINDOW_BYTES / (mean_size + 1), READERS_MIN), CMD_READ_AHEAD_MAX);
    cmd_read_ahead *a = mesh_alloc(sizeof *a);
    a->storage = storage;
    a->name = name;
    a->arg = arg;
    a->first = a->next = first;
    a->end = end;
    a->n_readers = mesh_min(mesh_min(wanted, readers_max), end - first);
    for (size_t i = 0; i < a->n_readers; i++) {
        reader *r = &a->readers[i];
        *r = (reader){ .ahead = a, .storage = cmd_storage_clone(storage, &a->stop), .first = first + i };
        sem_init(&r->ready, 0, 0);
        sem_init(&r->released, 0, 0);
        r->has_thread = pthread_create(&r->thread, NULL, read_objects, r) == 0;
    }
    return a;
}

void cmd_read_ahead_destroy(cmd_read_ahead **ahead_p)
{
    cmd_read_ahead *a = *ahead_p;
    if (a == NULL) {
        return;
    }
    atomic_store(&a->stop, true);
    for (reader *r = a->readers; r < a->readers + a->n_readers; r++) {
        if (r->has_thread) {
            sem_post(&r->released);
            pthread_join(r->thread, NULL);
        }
        sem_destroy(&r->ready);
        sem_destroy(&r->released);
        cmd_storage_destroy(&r->storage);
    }
    free(a);
    *ahead_p = NULL;
}

mesh_err cmd_read_ahead_next(cmd_read_ahead *a, mesh_slice *plain_p)
{
    assert(a->next < a->end);
    const size_t taken = a->next - a->first;
    if (taken > 0) {
        sem_post(&a->readers[(taken - 1) % a->n_readers].released);
    }
    reader *r = &a->readers[taken % a->n_readers];
    if (r->has_thread) {
        await(&r->ready);
    } else {
        read_object(r, a->next);
    }
    a->next++;
    *plain_p = r->plain;
    return r->err == MESH_OK ? MESH_OK : cmd_storage_fail(a->storage, r->err, "%s", cmd_storage_why(r->storage));
}
