/* Authenticates nodes by their CURVE keys. For every connection, libzmq consults the ZAP handler (ZeroMQ RFC 27), which
 * runs in its own thread. link_receive.c then checks each frame against the node name that the handler returned.
 *
 * libzmq accepts every key unless the listener has a ZAP handler, a ZAP domain and domain enforcement. Every listener
 * is therefore configured by mesh_link_auth_guard. Setup also runs a self-test: it connects with a new random key, and
 * startup fails unless that key is rejected. */
#include "mesh/link/link_auth.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

#include "mesh/base/alloc.h"
#include "mesh/link/link.h"
#include "mesh/os/log.h"
#include "mesh/os/thread.h"

#define RAW_KEY 32
#define ZAP_ENDPOINT "inproc://zeromq.zap.01"
#define ZAP_PARTS 7 /* version, request, domain, address, identity, mechanism, key */
/* Limit on ZeroMQ sockets: 16 per node. Each peer that this node dials needs 6 of them, 3 for the link and 3 for
 * best-effort updates (mesh/link/hint_socket.h). The other 10 leave room for sockets that are still closing. */
#define MAX_SOCKETS (16 * MESH_NODES_MAX)
#define KEYS_MAX (2 * MESH_NODES_MAX) /* a node has two keys during a rotation */
#define SELF_TEST_MS 5000

typedef struct known_key {
    uint8_t key[RAW_KEY];
    char name[MESH_NODE_NAME_MAX + 1];
} known_key;

/* Process-wide state: inproc requires one context for all links, and ZeroMQ allows one ZAP handler per context. */
static struct {
    pthread_mutex_t lock;
    void *context;
    pthread_t thread;
    bool running;
    char keys_dir[PATH_MAX];
    /* `node`, `known` and `n_known` need no lock. `node` is written before the ZAP handler's thread starts. The array
     * `known` only grows, and each entry is filled in before the count `n_known` is raised to include it. */
    char node[MESH_NODE_NAME_MAX + 1]; /* node name in the handler's log lines */
    known_key *known;
    atomic_size_t n_known;
    atomic_uint_fast64_t refused;
    uint8_t probe[RAW_KEY]; /* the self-test's key; its rejection is neither logged nor counted */
    atomic_bool probe_set;
} auth = { .lock = PTHREAD_MUTEX_INITIALIZER };

void *mesh_link_auth_context(void)
{
    pthread_mutex_lock(&auth.lock);
    if (auth.context == NULL) {
        auth.context = zmq_ctx_new();
        assert(auth.context != NULL);
        zmq_ctx_set(auth.context, ZMQ_MAX_SOCKETS, MAX_SOCKETS);
        zmq_ctx_set(auth.context, ZMQ_IO_THREADS, 1);
    }
    void *context = auth.context;
    pthread_mutex_unlock(&auth.lock);
    return context;
}

uint64_t mesh_link_auth_refused(void)
{
    return atomic_load(&auth.refused);
}

/* ---- ZAP handler ---- */

static const char *name_of(const uint8_t *key)
{
    for (size_t i = 0; i < atomic_load(&auth.n_known); i++) {
        if (memcmp(auth.known[i].key, key, RAW_KEY) == 0) {
            return auth.known[i].name;
        }
    }
    return NULL;
}

static bool is_probe_key(const uint8_t *key)
{
    return atomic_load(&auth.probe_set) && memcmp(auth.probe, key, RAW_KEY) == 0;
}

static void zap_reply(void *socket, zmq_msg_t *request_id, const char *status, const char *text, const char *user)
{
    zmq_send(socket, "1.0", 3, ZMQ_SNDMORE);
    zmq_send(socket, zmq_msg_data(request_id), zmq_msg_size(request_id), ZMQ_SNDMORE);
    zmq_send(socket, status, 3, ZMQ_SNDMORE);
    zmq_send(socket, text, strlen(text), ZMQ_SNDMORE);
    zmq_send(socket, user, strlen(user), ZMQ_SNDMORE);
    zmq_send(socket, "", 0, 0);
}

static bool part_is(zmq_msg_t *part, const char *text)
{
    return zmq_msg_size(part) == strlen(text) && memcmp(zmq_msg_data(part), text, strlen(text)) == 0;
}

static void zap_answer(void *socket, zmq_msg_t parts[ZAP_PARTS], size_t n)
{
    const char *user = NULL;
    bool is_probe = false;
    if (n == ZAP_PARTS && part_is(&parts[0], "1.0") && part_is(&parts[2], MESH_LINK_ZAP_DOMAIN) &&
        part_is(&parts[5], "CURVE") && zmq_msg_size(&parts[6]) == RAW_KEY) {
        user = name_of(zmq_msg_data(&parts[6]));
        is_probe = is_probe_key(zmq_msg_data(&parts[6]));
    }
    if (user != NULL) {
        zap_reply(socket, &parts[1], "200", "OK", user);
        return;
    }
    if (!is_probe) {
        mesh_log(MESH_WARN, "link_key_refused", "address=%.*s", n > 3 ? (int)zmq_msg_size(&parts[3]) : 0,
                 n > 3 ? (const char *)zmq_msg_data(&parts[3]) : "");
        atomic_fetch_add(&auth.refused, 1); /* incremented last, so the log line exists once the count is visible */
    }
    zap_reply(socket, &parts[1], "400", "Unknown key", "");
}

/* Receives one complete request and stores its number of parts in *n_p. Only the first ZAP_PARTS are kept. Returns
 * false if the context is shutting down. */
static bool zap_receive(void *socket, zmq_msg_t parts[ZAP_PARTS], size_t *n_p)
{
    size_t n = 0;
    zmq_msg_t spill;
    zmq_msg_init(&spill);
    bool more = true;
    bool ok = true;
    while (more && ok) {
        zmq_msg_t *part = n < ZAP_PARTS ? &parts[n] : &spill;
        if (zmq_msg_recv(part, socket, 0) >= 0) {
            more = zmq_msg_more(part) != 0;
            n++;
        } else {
            ok = zmq_errno() == EINTR;
        }
    }
    zmq_msg_close(&spill);
    *n_p = n;
    return ok;
}

static void *zap_run(void *arg)
{
    mesh_thread_name("link-auth");
    void *socket = arg;
    bool running = true;
    mesh_log_node_set(auth.node);
    while (running) {
        zmq_msg_t parts[ZAP_PARTS];
        for (size_t i = 0; i < ZAP_PARTS; i++) {
            zmq_msg_init(&parts[i]);
        }
        size_t n;
        running = zap_receive(socket, parts, &n);
        if (running) {
            zap_answer(socket, parts, n);
        }
        for (size_t i = 0; i < ZAP_PARTS; i++) {
            zmq_msg_close(&parts[i]);
        }
    }
    zmq_close(socket);
    return NULL;
}

/* ---- listener security and self-test ---- */

void mesh_link_auth_guard(void *socket, const mesh_link_keys *keys)
{
    const int on = 1;
    int rc = zmq_setsockopt(socket, ZMQ_CURVE_SERVER, &on, sizeof on);
    assert(rc == 0);
    rc = zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, keys->secret_key, MESH_LINK_KEY_SIZE);
    assert(rc == 0);
    rc = zmq_setsockopt(socket, ZMQ_ZAP_DOMAIN, MESH_LINK_ZAP_DOMAIN, strlen(MESH_LINK_ZAP_DOMAIN));
    assert(rc == 0);
    rc = zmq_setsockopt(socket, MESH_LINK_ZAP_ENFORCE_DOMAIN, &on, sizeof on);
    assert(rc == 0);
}

/* Waits for the next handshake event of the monitored socket. Returns true if the key was rejected. */
static bool monitor_reports_refusal(void *monitor)
{
    const int limit = SELF_TEST_MS;
    zmq_setsockopt(monitor, ZMQ_RCVTIMEO, &limit, sizeof limit);
    uint8_t event[6] = { 0 };
    int n;
    do {
        n = zmq_recv(monitor, event, sizeof event, 0);
    } while (n < 0 && zmq_errno() == EINTR);
    uint16_t kind;
    memcpy(&kind, event, sizeof kind);
    return n == (int)sizeof event && kind == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;
}

static bool probe_is_rejected(void *server, void *probe, void *monitor)
{
    mesh_link_keys ours;
    mesh_link_keys theirs;
    if (zmq_curve_keypair(ours.public_key, ours.secret_key) != 0 ||
        zmq_curve_keypair(theirs.public_key, theirs.secret_key) != 0) {
        return false;
    }
    bool decoded = zmq_z85_decode(auth.probe, theirs.public_key) != NULL;
    assert(decoded);
    atomic_store(&auth.probe_set, true);
    mesh_link_auth_guard(server, &ours);
    zmq_setsockopt(probe, ZMQ_CURVE_SERVERKEY, ours.public_key, MESH_LINK_KEY_SIZE);
    zmq_setsockopt(probe, ZMQ_CURVE_PUBLICKEY, theirs.public_key, MESH_LINK_KEY_SIZE);
    zmq_setsockopt(probe, ZMQ_CURVE_SECRETKEY, theirs.secret_key, MESH_LINK_KEY_SIZE);
    char endpoint[64];
    size_t size = sizeof endpoint;
    return zmq_socket_monitor(server, "inproc://parley.self-test",
                              ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH |
                                  ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL) == 0 &&
           zmq_connect(monitor, "inproc://parley.self-test") == 0 && zmq_bind(server, "tcp://127.0.0.1:*") == 0 &&
           zmq_getsockopt(server, ZMQ_LAST_ENDPOINT, endpoint, &size) == 0 && zmq_connect(probe, endpoint) == 0 &&
           monitor_reports_refusal(monitor);
}

static mesh_err self_test(void *context)
{
    void *server = zmq_socket(context, ZMQ_ROUTER);
    void *probe = zmq_socket(context, ZMQ_DEALER);
    void *monitor = zmq_socket(context, ZMQ_PAIR);
    assert(server != NULL && probe != NULL && monitor != NULL);
    const int none = 0;
    zmq_setsockopt(probe, ZMQ_LINGER, &none, sizeof none);
    zmq_setsockopt(server, ZMQ_LINGER, &none, sizeof none);

    bool ok = probe_is_rejected(server, probe, monitor);
    zmq_close(probe);
    zmq_socket_monitor(server, NULL, 0);
    zmq_close(server);
    zmq_close(monitor);
    if (!ok) {
        mesh_log(MESH_ERROR, "link_self_test_failed", "reason=%s", "an unknown key was not rejected");
        return MESH_DENIED;
    }
    return MESH_OK;
}

/* ---- setup ---- */

static void admit_key(const mesh_node_conf *node, const char *key)
{
    known_key *known = &auth.known[atomic_load(&auth.n_known)];
    if (strlen(key) == MESH_LINK_KEY_SIZE - 1 && zmq_z85_decode(known->key, key) != NULL) {
        memcpy(known->name, node->name, sizeof known->name);
        atomic_fetch_add(&auth.n_known, 1);
    }
}

void mesh_link_auth_admit(const mesh_node_conf *node)
{
    if (auth.known != NULL) {
        admit_key(node, node->public_key);
        admit_key(node, mesh_conf_second_key(node));
    }
}

const char *mesh_link_auth_server_key(const mesh_node_conf *node, uint64_t attempt)
{
    const char *second = mesh_conf_second_key(node);
    return second[0] != '\0' && attempt % 2 == 1 ? second : node->public_key;
}

static void load_known_keys(const mesh_conf *conf)
{
    auth.known = mesh_alloc(KEYS_MAX * sizeof *auth.known);
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        mesh_link_auth_admit(mesh_conf_node(conf, (mesh_peer)i));
    }
}

static bool have_a_key(const mesh_conf *conf, const char *keys_dir)
{
    for (size_t i = 0; i < mesh_conf_nodes(conf); i++) {
        char path[PATH_MAX];
        int n = snprintf(path, sizeof path, "%s/%s.key", keys_dir, mesh_conf_node(conf, (mesh_peer)i)->name);
        if (n > 0 && n < PATH_MAX && access(path, R_OK) == 0) {
            return true;
        }
    }
    return false;
}

mesh_err mesh_link_setup(const mesh_conf *conf, const char *keys_dir)
{
    assert(!auth.running);
    if (strlen(keys_dir) >= sizeof auth.keys_dir || !have_a_key(conf, keys_dir)) {
        mesh_log(MESH_ERROR, "no_key", "dir=%s", keys_dir);
        return MESH_IO;
    }
    memcpy(auth.keys_dir, keys_dir, strlen(keys_dir) + 1);
    (void)snprintf(auth.node, sizeof auth.node, "%s", mesh_log_node());
    atomic_store(&auth.probe_set, false);
    load_known_keys(conf);
    void *context = mesh_link_auth_context();
    void *handler = zmq_socket(context, ZMQ_REP);
    assert(handler != NULL);
    const int none = 0;
    zmq_setsockopt(handler, ZMQ_LINGER, &none, sizeof none);
    int rc = zmq_bind(handler, ZAP_ENDPOINT);
    assert(rc == 0);
    rc = pthread_create(&auth.thread, NULL, zap_run, handler);
    assert(rc == 0);
    auth.running = true;
    mesh_err err = self_test(context);
    if (err != MESH_OK) {
        mesh_link_teardown();
    }
    return err;
}

void mesh_link_teardown(void)
{
    if (auth.context != NULL) {
        zmq_ctx_shutdown(auth.context);
        if (auth.running) {
            pthread_join(auth.thread, NULL);
        }
        while (zmq_ctx_term(auth.context) != 0 && zmq_errno() == EINTR) {
        }
    }
    auth.context = NULL;
    auth.running = false;
    free(auth.known);
    auth.known = NULL;
    atomic_store(&auth.n_known, 0);
}

mesh_err mesh_link_auth_own(const mesh_node_conf *node, mesh_link_keys *keys)
{
    if (!auth.running) {
        mesh_log(MESH_ERROR, "no_key", "node=%s reason=%s", node->name, "no key directory was set up");
        return MESH_IO;
    }
    mesh_err err = mesh_link_keys_read(auth.keys_dir, node->name, keys);
    if (err == MESH_OK && strcmp(keys->public_key, node->public_key) != 0 &&
        strcmp(keys->public_key, node->next_public_key) != 0) {
        mesh_log(MESH_ERROR, "key_refused", "node=%s reason=%s", node->name,
                 "the secret key does not match public_key in the config");
        err = MESH_IO;
    }
    return err;
}
