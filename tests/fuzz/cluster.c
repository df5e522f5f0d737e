/* Connects the three cores, and stands in for the edge's worker threads and the moderation webhook. */
#include "tests/fuzz/cluster.h"

#include <assert.h>
#include <stdio.h>

#include "edge/api/login.h"
#include "edge/auth/jwt.h"
#include "edge/core/response.h"
#include "edge/handler/moderation.h"
#include "edge/media/media.h"
#include "mesh/base/alloc.h"
#include "mesh/http/webhook_json.h"
#include "mesh/version.h"
#include "router/core/core.h"
#include "store/core/core.h"
#include "store/core/core_state.h"
#include "tests/fuzz/fuzz.h"
#include "tests/simulator/kv_mem.h"

#define TOKEN_KEY "0123456789abcdef0123456789abcdef"
#define TOKEN_TTL_S INT64_C(3600)
#define BOOT 7
#define STEP_MS 20
#define ROUNDS_MAX 200 /* per run; what is left waits for the next one */

enum { EDGE, ROUTER, STORE, NODES };

enum { TOKEN, GUEST, READER, AGENT, LIMITED, KEY, FAMILY, CREDENTIALS };

static fuzz_cluster cluster;
static struct {
    mesh_conf *conf;
    edge_media *media;
    edge_api_keys api_keys;
    char *credentials[CREDENTIALS];
    mesh_arena *arena;
    mesh_out *out[NODES];
    router_core *router;
    store_core *store;
    store_kv *kv;
    sim_disk *disk;
    uint64_t caller; /* of the latest HTTP request */
    unsigned status; /* of its response */
} state;

mesh_time mesh_clock_now(void)
{
    return cluster.now;
}

uint64_t mesh_clock_us(void)
{
    return (uint64_t)cluster.now.mono * 1000;
}

static void deliver_to_edge(Mesh__Msg *msg, mesh_slice packed)
{
    mesh_buf changed = { 0 };
    ProtobufCMessage *decoded = &msg->base;
    mesh_err err = MESH_OK;
    if (cluster.intercept != NULL) {
        cluster.intercept(msg, state.arena);
        mesh_wire_pack(msg, &changed);
        packed = mesh_buf_slice(&changed);
        err = mesh_wire_unpack(&mesh__msg__descriptor, packed, state.arena, &decoded);
    }
    if (err == MESH_OK) {
        edge_core_prefetch(cluster.edge, &(const Mesh__Msg *){ (Mesh__Msg *)decoded }, 1);
        edge_core_message(cluster.edge, ROUTER, (Mesh__Msg *)decoded, packed, cluster.now, cluster.out);
    }
    mesh_buf_fini(&changed);
}

static void deliver(void *arg, mesh_peer to, Mesh__Msg *msg, mesh_slice packed)
{
    mesh_peer from = *(const mesh_peer *)arg;
    if (to == EDGE) {
        deliver_to_edge(msg, packed);
    } else if (to == ROUTER) {
        router_core_prefetch(state.router, &(const Mesh__Msg *){ msg }, 1);
        router_core_message(state.router, from, msg, packed, cluster.now, state.out[ROUTER]);
    } else {
        store_core_prefetch(state.store, &(const Mesh__Msg *){ msg }, 1);
        store_core_message(state.store, from, msg, packed, cluster.now, state.out[STORE]);
    }
}

static void moderate(void)
{
    const Mesh__Msg *msg;
    for (uint64_t ticket; edge_moderation_next(cluster.edge, &ticket, &msg);) {
        mesh_buf body = { 0 };
        mesh_webhook_json_moderation("unused", msg, NULL, &body);
        mesh_buf_fini(&body);
        mesh_buf packed = { 0 };
        mesh_wire_pack(msg, &packed);
        edge_verdict_kind kind = memmem(packed.data, packed.size, "refuse", 6) != NULL   ? EDGE_VERDICT_REFUSE
                                 : memmem(packed.data, packed.size, "change", 6) != NULL ? EDGE_VERDICT_CHANGE
                                                                                         : EDGE_VERDICT_ALLOW;
        mesh_buf_fini(&packed);
        edge_moderation_on_verdict(cluster.edge, ticket, &(edge_verdict){ kind, "text" }, cluster.now, cluster.out);
    }
}

static void turn_edge(void)
{
    moderate();
    (void)edge_core_turn(cluster.edge, cluster.now, cluster.out);
    for (edge_password_job *job; (job = edge_login_next(cluster.edge)) != NULL;) { /* a real hash takes 0.1 s */
        job->matches = job->password == NULL || strcmp(job->password, "password") == 0;
        (void)snprintf(job->new_hash, sizeof job->new_hash, "%s", EDGE_PASSWORD_DUMMY_HASH);
        edge_login_job_done(cluster.edge, &job, cluster.now, cluster.out);
    }
    for (edge_media_use use; edge_handle_media_next(cluster.edge, &use);) {
        edge_response_marked(cluster.edge, &use, cluster.now, cluster.out);
    }
    for (edge_reply reply; edge_api_request_next(cluster.edge, cluster.now, cluster.out, &reply);) {
        assert(reply.caller > 0 && reply.caller <= state.caller && reply.status >= 200);
        state.status = reply.caller == state.caller ? reply.status : state.status;
        mesh_buf_fini(&reply.body);
    }
}

void fuzz_cluster_run(mesh_ms passed)
{
    cluster.now.mono += passed;
    cluster.now.wall += passed;
    bool busy = true;
    for (unsigned i = 0; busy && i < ROUNDS_MAX; i++) {
        turn_edge();
        (void)router_core_turn(state.router, cluster.now, state.out[ROUTER]);
        (void)router_core_hints(state.router, cluster.now, state.out[ROUTER]);
        busy = store_core_turn(state.store, cluster.now, state.out[STORE]) <= cluster.now.mono;
        busy = sim_disk_flush(state.disk) || busy;
        for (mesh_peer from = 0; from < NODES; from++) {
            busy = fuzz_drain_to(state.out[from], state.arena, deliver, &from) || busy;
        }
    }
    assert(store_core_error(state.store) == MESH_OK);
}

unsigned fuzz_cluster_call(edge_api_request call)
{
    call.caller = ++state.caller;
    state.status = 0;
    if (edge_api_request_take(cluster.edge, &call, cluster.now, cluster.out) == MESH_OK) {
        for (int i = 0; i < 4 && state.status == 0; i++) {
            fuzz_cluster_run(STEP_MS);
        }
    }
    return state.status;
}

unsigned fuzz_cluster_post(mesh_slice line)
{
    const mesh_slice name = fuzz_split(&line, ' '), key = fuzz_slice(state.credentials[KEY]);
    return fuzz_cluster_call((edge_api_request){ .name = name, .token = key, .codec = EDGE_JSON, .body = line });
}

char *fuzz_cluster_credential(mesh_slice name)
{
    static const char *const names[CREDENTIALS] = { "", "guest", "reader", "agent", "limited", "key", "family" };
    for (size_t i = 0; i < CREDENTIALS; i++) {
        if (name.size == strlen(names[i]) && (name.size == 0 || memcmp(name.data, names[i], name.size) == 0)) {
            return state.credentials[i];
        }
    }
    return NULL;
}

static char *add_api_key(edge_api_key settings)
{
    char secret[EDGE_API_KEY_MAX + 1];
    edge_api_key *key = &state.api_keys.all[state.api_keys.n++];
    *key = settings;
    (void)edge_permissions_parse(EDGE_PERMISSIONS_ALL, &key->rights);
    edge_api_key_generate(key, secret);
    return mesh_strdup(secret);
}

static void create_credentials(void)
{
    const mesh_slice key = fuzz_slice(TOKEN_KEY);
    const mesh_ms now = cluster.now.wall;
    const edge_jwt_claims reader = { .user = "ann",
                                     .tenant = "default",
                                     .jti = "reader",
                                     .issued_ms = now,
                                     .exp_ms = now + TOKEN_TTL_S * 1000,
                                     .rights = EDGE_RIGHTS_READ_ONLY };
    const edge_jwt_agent agent = { .name = "helper" }, limited = { .name = "helper", .n_chats = 1, .chats = { "g" } };
    state.credentials[TOKEN] = edge_jwt_create(key, "ann", NULL, "Ann", now / 1000, TOKEN_TTL_S);
    state.credentials[GUEST] = edge_jwt_issue(key, "ann", NULL, "Ann", now, TOKEN_TTL_S, EDGE_JWT_AS_GUEST);
    state.credentials[READER] = edge_jwt_sign(key, &reader);
    state.credentials[AGENT] = edge_jwt_delegate(key, "ann", NULL, &agent, now, TOKEN_TTL_S, 0);
    state.credentials[LIMITED] = edge_jwt_delegate(key, "ann", NULL, &limited, now, TOKEN_TTL_S, 0);
    state.credentials[KEY] = add_api_key((edge_api_key){ .name = "backend", .tenant = "default", .user = "app" });
    state.credentials[FAMILY] = add_api_key((edge_api_key){ .name = "family", .tenant = "org-*", .user = "app" });
}

static void configure(void)
{
    static const mesh_node_conf nodes[NODES] = {
        [EDGE] = { .name = "edge1", .role = MESH_EDGE },
        [ROUTER] = { .name = "router1", .role = MESH_ROUTER, .endpoint = "inproc://router1" },
        [STORE] = { .name = "store1", .role = MESH_STORE, .endpoint = "inproc://store1" },
    };
    const char *const settings[][2] = {
        { "cluster.accounts", "on" },         { "cluster.users", "known" },   { "edge.user_search", "1" },
        { "media.dir", fuzz_dir() },          { "media.free_min_mib", "1" },  { "media.user_mib", "1" },
        { "router.presence_cache_mib", "1" }, { "edge.compress_http", "on" }, { "cluster.tenants", "default org-*" },
        { "edge.stream_messages", "anyone" }, { "edge.reactions", "any" },    { "edge.encrypt_chats", "anyone" },
    };
    static const mesh_hook_conf hook = {
        .name = "unused",
        .url = "http://127.0.0.1/",
        .secret_file = "unused",
        .before_default = MESH_MODERATION_ALLOW,
        .before_chats = 1,
        .before_profiles = 1,
        .before_custom_events = 1,
    };
    state.arena = mesh_arena_new();
    state.conf = mesh_conf_new();
    for (size_t i = 0; i < NODES; i++) {
        fuzz_must(mesh_conf_add_node(state.conf, &nodes[i]));
    }
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        fuzz_must(mesh_conf_set(state.conf, settings[i][0], settings[i][1]));
    }
    fuzz_must(mesh_conf_set_plan(state.conf, "pro", "follow_addressees", "off"));
    fuzz_must(mesh_conf_add_hook(state.conf, &hook));
    fuzz_must(edge_media_new(state.conf, &state.media));
    create_credentials();
    store_fsm_totals_limits.min_chats = 4;
    store_fsm_totals_limits.open_chats = 2;
    cluster.router = ROUTER;
}

static void start_nodes(void)
{
    char why[256];
    const mesh_time now = cluster.now;
    const store_core_conf store = { .conf = state.conf, .self = STORE, .seed = 1 };
    const edge_core_conf edge = {
        .conf = state.conf, .self = EDGE, .seed = 1, .keys = edge_jwt_keys_of_text(fuzz_slice(TOKEN_KEY))
    };
    for (size_t i = 0; i < NODES; i++) {
        state.out[i] = mesh_out_new(NODES);
    }
    state.disk = sim_disk_new("fuzz", 1);
    fuzz_must(store_kv_open("fuzz", &store.options, &state.kv, why, sizeof why));
    fuzz_must(store_core_new(&store, state.kv, now, &state.store, why, sizeof why));
    state.store->min_level = STORE_GROUP_LEVEL;
    state.router = router_core_new(&(router_core_conf){ .conf = state.conf, .self = ROUTER, .boot = BOOT }, now);
    cluster.out = state.out[EDGE];
    cluster.edge = edge_core_new(&edge, now);
    edge_core_set_api_keys(cluster.edge, &state.api_keys);
    edge_handle_media_open(cluster.edge, state.media);
    store_core_up(state.store, ROUTER, BOOT, now, state.out[STORE]);
    edge_core_up(cluster.edge, ROUTER, BOOT, now, cluster.out);
    router_core_peer_level(state.router, STORE, STORE_GROUP_LEVEL, 0);
    router_core_peer_level(state.router, EDGE, STORE_GROUP_LEVEL, 0);
    router_core_up(state.router, STORE, BOOT, now, state.out[ROUTER]);
    router_core_up(state.router, EDGE, BOOT, now, state.out[ROUTER]);
}

fuzz_cluster *fuzz_cluster_start(void)
{
#define AS_ANN "{\"as\":\"ann\",\"as_name\":\"Ann\",\"client_msg_id\":"
    static const char *const setup[] = {
        "user.set {\"user\":\"ann\"}",
        "user.set {\"user\":\"bob\"}",
        "user.set {\"user\":\"cyd\"}",
        "chat.create " AS_ANN "\"0\",\"chat\":\"c\",\"name\":\"c\",\"members\":[\"bob\",\"cyd\"],\"channel\":true}",
        "chat.create " AS_ANN "\"1\",\"chat\":\"g\",\"name\":\"g\",\"members\":[\"bob\",\"cyd\"]}",
        "send " AS_ANN "\"2\",\"chat\":\"g\",\"body\":\"hello world\",\"metadata\":{\"a\":1}}",
        "send " AS_ANN "\"3\",\"chat\":\"g\",\"stream\":true}",
    };
    cluster.now = (mesh_time){ 1000, 1800000000000 };
    cluster.intercept = NULL;
    state.caller = 0;
    if (state.conf == NULL) {
        configure();
    }
    start_nodes();
    for (int i = 0; i < 100 && !edge_core_connected(cluster.edge); i++) {
        fuzz_cluster_run(100);
    }
    for (size_t i = 0; i < sizeof setup / sizeof *setup; i++) {
        unsigned status = fuzz_cluster_post(fuzz_slice(setup[i]));
        assert(status == 200);
    }
    return &cluster;
}

void fuzz_cluster_stop(void)
{
    edge_core_destroy(&cluster.edge);
    router_core_destroy(&state.router);
    store_core_destroy(&state.store);
    store_kv_close(&state.kv);
    sim_disk_destroy(&state.disk);
    for (size_t i = 0; i < NODES; i++) {
        mesh_out_destroy(&state.out[i]);
    }
}
