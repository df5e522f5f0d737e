/* Creates and destroys libwebsockets contexts for the WebSocket server and client. */
#include "mesh/net/lws.h"

#include <libwebsockets.h>
#include <pthread.h>
#include <stdbool.h>
#include <unistd.h>

#define CLOSE_TURNS_MAX 1000
/* True for libwebsockets before 4.2, which closes its event pipe twice when a context is destroyed. mesh_lws_close
 * works around that bug, and must not do so for later releases. */
#define CLOSES_PIPE_TWICE (LWS_LIBRARY_VERSION_NUMBER < 4002000)
/* Version 4.3.5 never closes that pipe. Other versions are not assumed to leak, because a second close is worse. */
#define LEAKS_PIPE (LWS_LIBRARY_VERSION_NUMBER == 4003005)

/* Creates the context. Only the first context that uses TLS runs the process-wide TLS initialization. Later contexts
 * still get TLS, because a vhost enables it through its own options. */
static struct lws_context *create_context(struct lws_context_creation_info info)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static bool tls_initialized;
    const uint64_t tls = LWS_SERVER_OPTION_DO_SSL_GLOBAL_INIT;
    pthread_mutex_lock(&lock);
    if (tls_initialized) {
        info.options &= ~tls;
    }
    /* Without this device, as in a chroot, libwebsockets does not return an error but takes the process down. */
    struct lws_context *context = access("/dev/urandom", R_OK) == 0 ? lws_create_context(&info) : NULL;
    if (context != NULL && (info.options & tls) != 0) {
        tls_initialized = true;
    }
    pthread_mutex_unlock(&lock);
    return context;
}

typedef struct poll_handles {
    size_t n, wanted;
    const uv_handle_t *found;
} poll_handles;

static void note_poll_handle(uv_handle_t *handle, void *arg)
{
    poll_handles *handles = arg;
    if (handle->type == UV_POLL && handles->n++ == handles->wanted) {
        handles->found = handle;
    }
}

/* Counts the loop's poll handles, and finds the one with this index. Relies on uv_walk visiting handles in creation
 * order. */
static poll_handles find_poll_handle(uv_loop_t *loop, size_t index)
{
    poll_handles handles = { .wanted = index };
    uv_walk(loop, note_poll_handle, &handles);
    return handles;
}

mesh_err mesh_lws_open(mesh_lws *lws, uv_loop_t *loop, const struct lws_context_creation_info *info)
{
    void *loops[] = { loop };
    struct lws_context_creation_info full = *info;
    full.options |= LWS_SERVER_OPTION_LIBUV | LWS_SERVER_OPTION_EXPLICIT_VHOSTS;
    full.foreign_loops = loops;
    size_t before = find_poll_handle(loop, 0).n;
    *lws = (mesh_lws){ .loop = loop, .context = create_context(full) };
    if (lws->context == NULL) {
        return MESH_IO;
    }
    lws->vhost = lws_create_vhost(lws->context, &full);
    /* Find the context's internal event pipe, for mesh_lws_close. It has the context's first poll handle. */
    const uv_handle_t *added = find_poll_handle(loop, before).found;
    lws->event_pipe = added != NULL ? added->data : NULL;
    if (lws->vhost == NULL) {
        mesh_lws_close(lws);
        return MESH_IO;
    }
    return MESH_OK;
}

/* Sets the file descriptor stored in `wsi` to -1, so that libwebsockets does not close it again.
 *
 * The descriptor field has no setter, and the layout of struct lws is private, so this function searches the struct. It
 * overwrites each int that equals the descriptor with -1. If lws_get_socket_fd() still returns the descriptor, that int
 * was a different field and is restored. The search stops at the right field, so it never reads beyond the struct. */
static void forget_descriptor(struct lws *wsi)
{
    const int fd = lws_get_socket_fd(wsi);
    for (int *field = (int *)(void *)wsi; lws_get_socket_fd(wsi) != -1; field++) {
        if (*field == fd) {
            *field = -1;
            if (lws_get_socket_fd(wsi) != -1) {
                *field = fd;
            }
        }
    }
}

static void note_closing(uv_handle_t *handle, void *arg)
{
    bool *closing = arg;
    *closing = *closing || uv_is_closing(handle);
}

void mesh_lws_close(mesh_lws *lws)
{
    if (lws->context == NULL) {
        return;
    }
    int leaked = LEAKS_PIPE && lws->event_pipe != NULL ? lws_get_socket_fd(lws->event_pipe) : -1;
    /* On a loop that libwebsockets does not own, lws_context_destroy must be called twice. The first call starts
     * closing the handles, and the second frees the context once the loop has closed them.
     *
     * The first call also closes the event pipe, unless it is descriptor 0. It leaves the closed descriptor in the
     * pipe's struct lws, where the close callback would find it and close it again. */
    lws_context_destroy(lws->context);
    if (CLOSES_PIPE_TWICE && lws->event_pipe != NULL && lws_get_socket_fd(lws->event_pipe) > 0) {
        forget_descriptor(lws->event_pipe);
    }
    bool closing = true;
    for (int i = 0; i < CLOSE_TURNS_MAX && closing; i++) {
        uv_run(lws->loop, UV_RUN_NOWAIT);
        closing = false;
        uv_walk(lws->loop, note_closing, &closing);
    }
    lws_context_destroy(lws->context);
    if (leaked >= 0) {
        close(leaked);
    }
    *lws = (mesh_lws){ 0 };
}
