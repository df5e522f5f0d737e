#include "mesh/os/thread.h"

#include <pthread.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <uv.h>

void mesh_thread_name(const char *name)
{
    (void)prctl(PR_SET_NAME, name);
}

static void do_nothing(uv_work_t *work)
{
    (void)work;
}

/* A new thread inherits the name of the thread that starts it. */
static void *start_pool(void *name)
{
    uv_loop_t loop;
    uv_work_t work;
    mesh_thread_name(name);
    if (uv_loop_init(&loop) == 0) {
        (void)uv_queue_work(&loop, &work, do_nothing, NULL);
        (void)uv_run(&loop, UV_RUN_DEFAULT);
        (void)uv_loop_close(&loop);
    }
    return NULL;
}

void mesh_thread_name_pool(const char *name)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, start_pool, (void *)(uintptr_t)name) == 0) {
        pthread_join(thread, NULL);
    }
}
