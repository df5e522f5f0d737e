/* mesh/conf/conf.h: a cluster's config: ZPL through zconfig, then environment overrides (PARLEY_SECTION_KEY).
 *
 *   cluster
 *       name = "demo"
 *       hash_key = "<32 hex>"          # of the slots; never changes; part of every backup
 *       tenants = "default"            # space separated
 *   node
 *       <name>
 *           role = edge|router|store|push|operator
 *           endpoint = tcp://127.0.0.1:7101     # where it listens; edges and operators have none. A name or [IPv6] too
 *           public_key = <z85, 40 chars>
 *           shard = 0                            # stores: 1, 3 or 5 of each; shards are numbered from 0
 *           url = https://eu1.chat.example           # edges: where clients reach this one; GET /v1/connect names it
 *           region = eu                              # edges: a word; clients of a region are sent to its edges first
 *           admin = 7901                         # port, or address and port, for metrics and health
 * (mesh/admin/admin.h) hook                                         # what the app's backend is told: docs/hooks.md
 *       <name>
 *           url = "https://app.example/parley"
 *           secret_file = hook.key
 *           events = "message joined left"       # of changed, chat, joined, left, message, read, reported
 *   tenant                                       # limits of single tenants: docs/limits.md
 *       <name>
 *           new_chats = 100
 *   edge / router / store / log ...              # settings, each with its default: `parley config defaults`
 *
 * Node names are 1..32 of [a-z0-9-]. The secret key of a node is in <data>/keys/<name>.key (mode 0600), never here. */
#ifndef MESH_CONF_H
#define MESH_CONF_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "mesh/err.h"
#include "mesh/id.h"

#define MESH_NODES_MAX 256
#define MESH_NODE_NAME_MAX 32
#define MESH_ADMIN_MAX 80
#define MESH_NODE_URL_MAX 200
#define MESH_HINTS_ENDPOINT_MAX 160
#define MESH_NO_PEER UINT16_MAX
#define MESH_REPLICAS_MAX 5    /* stores of a shard */
#define MESH_OPERATOR_LINKS 32 /* of one operator to one node: so many commands run side by side */

/* A node, as its index in the config's node list; see also mesh_conf_peers. It never leaves the process: on the wire
 * nodes have names. */
typedef uint16_t mesh_peer;
typedef enum mesh_role { MESH_EDGE, MESH_ROUTER, MESH_STORE, MESH_OPERATOR, MESH_PUSH, MESH_ROLES } mesh_role;

typedef struct mesh_node_conf {
    char name[MESH_NODE_NAME_MAX + 1];
    mesh_role role;
    char endpoint[128];  /* empty for edges and operators */
    char public_key[41]; /* z85; empty with inproc */
    char local[64];      /* not in a file: the Unix socket where operators dial it, see mesh_conf_open_local */
    uint32_t shard;
    char admin[MESH_ADMIN_MAX];          /* HOST:PORT or PORT of mesh/admin/admin.h; empty: none */
    char url[MESH_NODE_URL_MAX + 1];     /* of edges; http or https; empty: not told */
    char region[MESH_NODE_NAME_MAX + 1]; /* of edges; like a node's name, or empty */
} mesh_node_conf;

typedef struct mesh_conf mesh_conf;

typedef enum mesh_setting_type {
    MESH_SETTING_INT,
    MESH_SETTING_TEXT,    /* up to MESH_SETTING_MAX bytes of UTF-8 without control characters */
    MESH_SETTING_PATH,    /* the same; the name of a file or directory */
    MESH_SETTING_WORDS,   /* the same; a list, space separated */
    MESH_SETTING_NAME,    /* like a node's name */
    MESH_SETTING_HEX,     /* 32 hex digits */
    MESH_SETTING_TENANTS, /* space separated, at least one */
    MESH_SETTING_ORIGINS, /* see mesh/origin.h */
    MESH_SETTING_RANGES,  /* see mesh_ip_filter_allow */
    MESH_SETTING_LEVEL,   /* debug, info, warn, error */
    MESH_SETTING_SWITCH,  /* on or off; as a number 1 or 0 */
    MESH_SETTING_USERS,   /* known or any; as a number 1 or 0 */
    MESH_SETTING_ACCOUNTS /* off, on or known; as a number 0, 1 or 2 */
} mesh_setting_type;

#define MESH_SETTING_MAX 512

#define MESH_HOOKS_MAX 8  /* Danger: it decides what a log entry does. How to raise it: proto/README.md, rule 6 */
#define MESH_HOOK_KINDS 9 /* bits of mesh_hook_conf.events, with bit 0, which says nothing */
#define MESH_HOOK_UNDELIVERED (1u << 8)
#define MESH_BEFORE_MS 1000 /* how long a message waits for a hook, if before_ms does not say */
#define MESH_BEFORE_MS_MIN 50
#define MESH_BEFORE_MS_MAX 5000
#define MESH_UNDELIVERED_S_MIN 10
#define MESH_UNDELIVERED_S_MAX (30 * 24 * 3600)

/* What becomes of a message when the hook that is asked before does not answer. */
typedef enum mesh_before { MESH_BEFORE_NONE /* it is not asked */, MESH_BEFORE_ALLOW, MESH_BEFORE_REFUSE } mesh_before;

typedef struct mesh_hook_conf {
    char name[MESH_NODE_NAME_MAX + 1]; /* like a node's */
    char url[MESH_SETTING_MAX + 1];    /* http or https */
    char secret_file[MESH_SETTING_MAX + 1];
    uint32_t events; /* 1 << K for each enum HookKind K of proto/mesh.proto; 0: it is asked before a message */
    mesh_before before_default;
    uint32_t before_ms;
    uint32_t before_chats;            /* 1: it is also asked before a group gets a name or a picture */
    uint32_t undelivered_s;           /* 0: not told */
    char tenant[MESH_TENANT_MAX + 1]; /* whose chats; empty: those of all */
} mesh_hook_conf;

#define MESH_TENANTS_MAX 256 /* with limits of their own */
#define MESH_TENANT_UNSAID (-1)

typedef enum mesh_tenant_limit {
    MESH_TENANT_SOCKETS, /* at one edge */
    MESH_TENANT_RATE,    /* ordinary messages a second of all its users at one edge */
    MESH_TENANT_CHATS,   /* this and the following ones: of each user in 24 hours */
    MESH_TENANT_PEOPLE,
    MESH_TENANT_LOOKUPS,
    MESH_TENANT_UPLOADS, /* MiB */
    MESH_TENANT_LIMITS
} mesh_tenant_limit;

typedef struct mesh_setting { /* one row of the table in mesh/conf/conf.c */
    const char *name;         /* section.key */
    mesh_setting_type type;
    const char *fallback; /* default, as text */
    int64_t min, max;     /* INT only */
    const char *comment;
} mesh_setting;

/* Row i of the table; NULL: there is none. The rows of a section stand together. */
const mesh_setting *mesh_conf_setting(unsigned i);

mesh_conf *mesh_conf_new(void); /* defaults, no nodes */
void mesh_conf_destroy(mesh_conf **conf_p);
/* Read the file at path over the defaults, and then the environment. One of the two must set cluster.hash_key. On an
 * error, why (of size why_size) names the place and the reason, and conf can only be destroyed.
 * Errors: MESH_IO, MESH_MALFORMED syntax, unknown or duplicate key, bad value, duplicate node. */
MESH_MUST mesh_err mesh_conf_load(mesh_conf *conf, const char *path, char *why, size_t why_size);
const char *mesh_conf_path(const mesh_conf *conf); /* of that file; empty: none was read */
/* Called once per problem. `what` is a line that begins with the node or setting; borrowed for the call. */
typedef void mesh_conf_problem(void *arg, const char *what);
/* Check that this config can be a cluster: it has every role, 1, 3 or 5 stores per shard, shards numbered from 0
 * without a hole, and keys where links need them. Reads no file. Returns the number of problems. */
size_t mesh_conf_check(const mesh_conf *conf, mesh_conf_problem *problem, void *arg);
/* Find misspelt settings (PARLEY_EDGE_PROT) in a list like environ. Returns their number. */
size_t mesh_conf_check_environment(char *const *environment, mesh_conf_problem *problem, void *arg);

/* A checksum of the cluster's name, tenants and nodes; other settings do not count. Nodes of one cluster
 * have the same. */
uint32_t mesh_conf_sum(const mesh_conf *conf);

void mesh_conf_dump(const mesh_conf *conf, FILE *to); /* every setting with its value and a comment */

/* The value of a setting. `name` is "section.key" and must be in the table of mesh/conf/conf.c (asserted). */
int64_t mesh_conf_int(const mesh_conf *conf, const char *name);
const char *mesh_conf_str(const mesh_conf *conf, const char *name);                     /* borrowed */
MESH_MUST mesh_err mesh_conf_set(mesh_conf *conf, const char *name, const char *value); /* MESH_MALFORMED */

const mesh_hash_key *mesh_conf_hash_key(const mesh_conf *conf);
bool mesh_conf_has_tenant(const mesh_conf *conf, const char *tenant);
size_t mesh_conf_nodes(const mesh_conf *conf);
/* How many peers a link can have: the nodes, and behind them MESH_OPERATOR_LINKS - 1 more for each operator. The nodes
 * of these are the operators' own. */
size_t mesh_conf_peers(const mesh_conf *conf);
const mesh_node_conf *mesh_conf_node(const mesh_conf *conf, mesh_peer peer); /* peer: below mesh_conf_peers */
mesh_peer mesh_conf_find(const mesh_conf *conf, const char *name);           /* MESH_NO_PEER: there is none */
size_t mesh_conf_shards(const mesh_conf *conf);                              /* the highest shard of a store, plus 1 */
/* The stores of a shard, in the order of the node list, the first MESH_REPLICAS_MAX of them. Returns how many. */
size_t mesh_conf_stores(const mesh_conf *conf, uint32_t shard, mesh_peer stores[MESH_REPLICAS_MAX]);
/* Copy a node to the end of the list. Errors: MESH_FULL MESH_NODES_MAX are there; MESH_MALFORMED a field is not valid;
 * MESH_CONFLICT another node has the same name, key or endpoint. */
MESH_MUST mesh_err mesh_conf_add_node(mesh_conf *conf, const mesh_node_conf *node);
/* Where a router publishes hints (mesh/link/hint_socket.h): beside its endpoint, `router.hints_offset` above it, or
 * below it where there is no such port. False: nowhere. */
bool mesh_conf_hints(const mesh_conf *conf, const mesh_node_conf *node, char endpoint[MESH_HINTS_ENDPOINT_MAX]);
/* All links are inproc: `parley serve` runs such a config, and other processes reach none of its nodes ... */
bool mesh_conf_one_process(const mesh_conf *conf);
/* ... but by this: add the nodes "push1", if there is no push node, and "operator", and give each node that
 * listens the socket <dir>/<name> beside its endpoint. Both processes call it, with the same directory. Errors:
 * MESH_TOO_BIG dir has more than 24 bytes; mesh_conf_add_node's. */
MESH_MUST mesh_err mesh_conf_open_local(mesh_conf *conf, const char *dir);
const char *mesh_role_name(mesh_role role);

/* ---- mesh/conf/conf_tenants.c ---- */
/* Errors: MESH_NOT_FOUND there is no such key; MESH_MALFORMED the tenant's name or the value; MESH_FULL. */
MESH_MUST mesh_err mesh_conf_set_tenant(mesh_conf *conf, const char *tenant, const char *key, const char *value);
/* The tenant's own limit, or that of all. MESH_TENANT_UNSAID: sockets that nobody has limited. */
int64_t mesh_conf_tenant(const mesh_conf *conf, const char *tenant, mesh_tenant_limit limit);
const char *mesh_conf_tenant_name(const mesh_conf *conf, size_t i); /* of those with their own; NULL: no more */

/* ---- mesh/conf/conf_webhooks.c ---- */
/* Copy a hook to the end of the list. Errors: MESH_FULL MESH_HOOKS_MAX are there; MESH_MALFORMED a field is not valid;
 * MESH_CONFLICT another hook has this name, or what only one may have: before_default, undelivered. */
MESH_MUST mesh_err mesh_conf_add_hook(mesh_conf *conf, const mesh_hook_conf *hook);
size_t mesh_conf_webhooks(const mesh_conf *conf);
const mesh_hook_conf *mesh_conf_hook(const mesh_conf *conf, size_t i);                 /* NULL: there is none */
MESH_MUST mesh_err mesh_conf_hook_secret(mesh_conf *conf, size_t i, const char *path); /* Errors: MESH_MALFORMED. */
const mesh_hook_conf *mesh_conf_before(const mesh_conf *conf); /* the one that is asked before; NULL: none is */
/* Read a list like "message joined left". Errors: MESH_MALFORMED unknown words, or none; *events_p is unchanged. */
MESH_MUST mesh_err mesh_hook_parse(const char *text, uint32_t *events_p);
const char *mesh_hook_kind(unsigned kind); /* its word; empty: it has none */

#endif
