/* Reloads keys, limits and the TLS certificate on SIGHUP, and applies JWK Sets fetched from the identity provider. */
#include "edge/reload.h"

#include <assert.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "edge/auth/jwks_fetch.h"
#include "edge/auth/key_files.h"
#include "edge/core/key_wait.h"
#include "edge/handler/app_user.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "mesh/os/log.h"

struct edge_reload {
    uv_signal_t hangup;
    const mesh_conf *conf;
    mesh_conf *limits; /* the most recently reloaded config; NULL before the first reload */
    edge_core *core;
    edge_listener *listener; /* NULL until the port is open */
    edge_jwks_fetch *fetch;  /* NULL if edge.token_jwks_url is not set */
    mesh_buf fetched;        /* the last valid JWK Set that was fetched */
    /* Earliest time at which a token with an unknown key may trigger another fetch of the JWK Set. */
    mesh_ms refetch_at;
    mesh_file_stamp api_file;
    /* True if the last check saw a change to the API key file, and the new contents are not loaded yet. */
    bool api_changed;
    mesh_ms check_at;
    /* The API key file as of the last request with an unknown key. `latest` is empty if the file was invalid. */
    mesh_file_stamp latest_file;
    edge_api_keys latest;
};

static void apply_api_keys(edge_reload *r, const edge_api_keys *keys)
{
    edge_app_user_expire_sessions(r->core, keys);
    edge_core_set_api_keys(r->core, keys);
}

mesh_err edge_reload_api_keys(edge_reload *r)
{
    edge_api_keys keys = { .n = 0 };
    (void)mesh_file_changed(mesh_conf_str(r->conf, "edge.api_key_file"), &r->api_file);
    r->api_changed = false;
    mesh_err err = edge_key_files_read_api(r->conf, &keys);
    if (err == MESH_OK) {
        apply_api_keys(r, &keys);
    }
    return err;
}

void edge_reload_new_api_key(edge_reload *r, mesh_slice token)
{
    if (!edge_api_key_has_prefix(token) || edge_api_keys_find(&r->core->api_keys, token) != NULL) {
        return;
    }
    const char *path = mesh_conf_str(r->conf, "edge.api_key_file");
    unsigned line;
    if (mesh_file_changed(path, &r->latest_file) && edge_api_keys_read(path, &r->latest, &line) != MESH_OK) {
        r->latest.n = 0; /* the periodic check logs the error */
    }
    if (edge_api_keys_find(&r->latest, token) != NULL) {
        apply_api_keys(r, &r->latest);
        r->api_changed = true; /* the file may be back in its previous state before the periodic check sees it */
    }
}

/* Reloads the API keys. On failure, keeps the current keys and returns false. */
static bool read_api_keys(edge_reload *r)
{
    bool read = edge_reload_api_keys(r) == MESH_OK;
    if (!read) {
        mesh_log(MESH_ERROR, "token_keys_kept", "reason=%s", "see the previous log line");
    }
    return read;
}

/* Fetches the JWK Set again if a token matched no key. Such fetches are rate limited, so an attacker could use up the
 * limit with forged tokens. A fetch over the limit is therefore delayed instead of dropped, and the edge still loads a
 * new key. */
static void refetch_keys(edge_reload *r, mesh_ms now)
{
    if (edge_core_key_missing(r->core) && now >= r->refetch_at && edge_jwks_fetch_now(r->fetch)) {
        edge_core_clear_key_missing(r->core);
        r->refetch_at = now + EDGE_JWKS_REFETCH_MS;
    }
    bool allowed = r->fetch != NULL && now >= r->refetch_at;
    edge_key_wait_set_fetch(r->core, edge_jwks_fetch_is_running(r->fetch) ? EDGE_KEY_FETCH_RUNNING
                                     : allowed                            ? EDGE_KEY_FETCH_ALLOWED
                                                                          : EDGE_KEY_FETCH_NONE);
}

mesh_ms edge_reload_tick(edge_reload *r, mesh_ms now)
{
    refetch_keys(r, now);
    if (now >= r->check_at) {
        bool changed = mesh_file_changed(mesh_conf_str(r->conf, "edge.api_key_file"), &r->api_file);
        if (r->api_changed && !changed) {
            (void)read_api_keys(r);
        }
        r->api_changed = changed;
        r->check_at = now + EDGE_RELOAD_CHECK_MS;
    }
    return r->refetch_at > now ? mesh_earlier(r->check_at, r->refetch_at) : r->check_at;
}

/* Reloads the JWT keys, including the JWK Set in `fetched`. On failure, keeps the current keys and returns false. */
static bool read_keys(edge_reload *r, mesh_slice fetched)
{
    edge_jwt_keys *keys;
    if (edge_key_files_read(r->conf, fetched, &keys) != MESH_OK) {
        mesh_log(MESH_ERROR, "token_keys_kept", "reason=%s", "see the previous log line");
        return false;
    }
    edge_core_set_keys(r->core, &keys);
    return true;
}

static bool on_fetched(void *arg, mesh_slice text)
{
    edge_reload *r = arg;
    if (text.size == r->fetched.size && (text.size == 0 || memcmp(text.data, r->fetched.data, text.size) == 0)) {
        return text.size > 0;
    }
    if (!read_keys(r, text)) {
        return false;
    }
    mesh_buf_clear(&r->fetched);
    mesh_buf_put(&r->fetched, text.data, text.size);
    return text.size > 0;
}

/* Reloads the limits and the log level from the configuration file. On failure, keeps both and returns false. */
static bool read_limits(edge_reload *r)
{
    char why[512] = "";
    mesh_conf *limits = mesh_conf_new();
    if (mesh_conf_load(limits, mesh_conf_path(r->conf), why, sizeof why) != MESH_OK) {
        mesh_log(MESH_ERROR, "limits_kept", "reason=%s", why);
        mesh_conf_destroy(&limits);
        return false;
    }
    edge_core_set_limits(r->core, limits);
    mesh_log_level(mesh_log_level_of(mesh_conf_str(limits, "log.level")));
    mesh_conf_destroy(&r->limits);
    r->limits = limits;
    return true;
}

static const char *result(bool read)
{
    return read ? "done" : "kept";
}

static void on_hangup(uv_signal_t *signal, int number)
{
    (void)number;
    edge_reload *r = signal->data;
    if (!mesh_loop_hangup()) {
        bool keys = read_keys(r, mesh_buf_slice(&r->fetched));
        keys = read_api_keys(r) && keys;
        (void)mesh_log_audit(STDERR_FILENO, "by=SIGHUP action=reload on=keys result=%s", result(keys));
        (void)mesh_log_audit(STDERR_FILENO, "by=SIGHUP action=reload on=limits result=%s", result(read_limits(r)));
        edge_jwks_fetch_now(r->fetch);
        if (r->listener != NULL) {
            edge_listener_reload(r->listener);
        }
    }
}

void edge_reload_set_listener(edge_reload *r, edge_listener *listener)
{
    r->listener = listener;
}

edge_reload *edge_reload_new(mesh_loop *loop, const mesh_conf *conf, edge_core *core)
{
    edge_reload *r = mesh_alloc(sizeof *r);
    r->conf = conf;
    r->core = core;
    r->hangup.data = r;
    int rc = uv_signal_init(mesh_loop_uv(loop), &r->hangup);
    assert(rc == 0);
    rc = uv_signal_start(&r->hangup, on_hangup, SIGHUP);
    assert(rc == 0);
    r->fetch = edge_jwks_fetch_new(loop, conf, on_fetched, r);
    return r;
}

static void on_closed(uv_handle_t *hangup)
{
    free(hangup->data);
}

void edge_reload_destroy(edge_reload **reload_p)
{
    edge_reload *r = *reload_p;
    if (r != NULL) {
        edge_jwks_fetch_destroy(&r->fetch);
        mesh_conf_destroy(&r->limits);
        mesh_buf_fini(&r->fetched);
        uv_close((uv_handle_t *)&r->hangup, on_closed);
        *reload_p = NULL;
    }
}
