/* Creates and destroys libwebsockets contexts for the WebSocket server and client. */
#include "mesh/lws.h"

#include <libwebsockets.h>
#include <pthread.h>
#include <stdbool.h>

#define CLOSE_TURNS_MAX 1000
/* Later releases changed how the event pipe is closed, so the workaround must not be applied to them. */
#define CLOSES_PIPE_TWICE (LWS_LIBRARY_VERSION_NUMBER < 4002000)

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
    struct lws_context *context = lws_create_context(&info);
    if (context != NULL && (info.options & tls) != 0) {
        tls_initialized = true;
    }
    pthread_mutex_unlock(&lock);
    return context;
}

static void note_poll_handle(uv_handle_t *handle, void *arg)
{
    if (handle->type == UV_POLL) {
        *(uv_handle_t **)arg = handle;
    }
}

/* uv_walk visits handles in the order of their creation. */
static uv_handle_t *newest_poll_handle(uv_loop_t *loop)
{
    uv_handle_t *newest = NULL;
    uv_walk(loop, note_poll_handle, &newest);
    return newest;
}

mesh_err mesh_lws_open(mesh_lws *lws, uv_loop_t *loop, const struct lws_context_creation_info *info)
{
    void *loops[] = { loop };
    struct lws_context_creation_info full = *info;
    full.options |= LWS_SERVER_OPTION_LIBUV | LWS_SERVER_OPTION_EXPLICIT_VHOSTS;
    full.foreign_loops = loops;
    const uv_handle_t *before = newest_poll_handle(loop);
    *lws = (mesh_lws){ .loop = loop, .context = create_context(full) };
    if (lws->context == NULL) {
        return MESH_IO;
    }
    lws->vhost = lws_create_vhost(lws->context, &full);
    /* Without a listener or connections, the event pipe is the only descriptor that the context polls. */
    const uv_handle_t *added = newest_poll_handle(loop);
    lws->event_pipe = added != before ? added->data : NULL;
    if (lws->vhost == NULL) {
        mesh_lws_close(lws);
        return MESH_IO;
    }
    return MESH_OK;
}

/* Marks the descriptor of wsi as closed. libwebsockets has a getter for that field but no setter, and the layout of
 * struct lws is private. This function therefore searches for the field: it overwrites each int that equals the
 * descriptor, and restores it if the getter's result does not change. The search stops at the field, so it never leaves
 * the struct. */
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
    /* On a loop that libwebsockets does not own, lws_context_destroy must be called twice. The first call starts
     * closing the handles, and the second frees the context once the loop has closed them. The first call also closes
     * the event pipe (unless it is descriptor 0) but leaves the descriptor in its wsi, so the close callback would
     * close it again. */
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
    *lws = (mesh_lws){ 0 };
}
