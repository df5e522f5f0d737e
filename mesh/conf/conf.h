/* Cluster configuration: a ZPL file (parsed by zconfig) with environment overrides (PARLEY_SECTION_KEY).
 *
 *   cluster
 *       name = "demo"
 *       hash_key = "<32 hex>"                # assigns IDs to slots; never changes; part of every backup
 *       tenants = "default"                  # space-separated
 *   node
 *       <name>
 *           role = edge|router|store|push|operator
 *           endpoint = tcp://127.0.0.1:7101  # listen address (or host name, or [IPv6]); not for edges or operators
 *           public_key = <z85, 40 chars>
 *           shard = 0                        # stores only: 1, 3 or 5 per shard; shards are numbered from 0
 *           zone = eu-1a                     # failure domain; no zone may hold a majority of a shard's stores
 *           url = https://eu1.chat.example   # edges only: public URL, returned by GET /v1/connect
 *           region = eu                      # clients get edges of their region first; see also mesh/conf/regions.h
 *           admin = 7901                     # admin port, PORT or HOST:PORT (mesh/admin/admin.h)
 *   hook                                     # webhooks: docs/guides/webhooks.md
 *       <name>
 *           url = "https://app.example/parley"
 *           secret_file = hook.key
 *           events = "message joined left"   # any of changed, chat, joined, left, message, read, reported, stream
 *   tenant                                   # per-tenant limits: docs/guides/rate-limits.md
 *       <name>
 *           new_chats = 100
 *   edge / router / store / log ...          # settings; `parley config defaults` lists them
 *
 * Node names are 1 to 32 characters from [a-z0-9-]. A node's secret key is stored in <data>/keys/<name>.key (mode
 * 0600), never in the config. */
#ifndef MESH_CONF_H
#define MESH_CONF_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "mesh/base/err.h"
#include "mesh/base/id.h"

#define MESH_NODES_MAX 1024
#define MESH_NODE_NAME_MAX 32
#define MESH_ADMIN_MAX 80
#define MESH_NODE_URL_MAX 200
#define MESH_HINTS_ENDPOINT_MAX 160
#define MESH_NO_PEER UINT16_MAX
#define MESH_REPLICAS_MAX 5 /* maximum stores per shard */
/* maximum number of `parley` commands that can be connected to one node at once with the same operator key */
#define MESH_OPERATOR_LINKS 32

/* Identifies a node by its index in the config's node list; see also mesh_conf_peers. The index is valid only within
 * this process. Messages between nodes identify a node by its name. */
typedef uint16_t mesh_peer;
typedef enum mesh_role { MESH_EDGE, MESH_ROUTER, MESH_STORE, MESH_OPERATOR, MESH_PUSH, MESH_ROLES } mesh_role;

typedef struct mesh_node_conf {
    char name[MESH_NODE_NAME_MAX + 1];
    mesh_role role;
    char endpoint[128];  /* empty for edges and operators */
    char public_key[41]; /* z85; empty with inproc */
    /* During a key rotation, one of these is set, and peers accept it too (mesh_conf_second_key). The node itself may
     * already use the next key, but no longer the previous one. */
    char next_public_key[41], previous_public_key[41];
    /* Unix socket through which operator commands reach the node; set by mesh_conf_open_local, not by the config
     * file */
    char local[64];
    uint32_t shard;
    char admin[MESH_ADMIN_MAX];          /* admin port as HOST:PORT or PORT; empty if none */
    char url[MESH_NODE_URL_MAX + 1];     /* edges only: public HTTP(S) URL; empty if not advertised */
    char region[MESH_NODE_NAME_MAX + 1]; /* same syntax as a node name, or empty; not for operators */
    char zone[MESH_NODE_NAME_MAX + 1];   /* failure domain: same syntax as a node name, or empty */
} mesh_node_conf;

/* Returns the node's next or previous public key, or "" if no rotation is under way. */
const char *mesh_conf_second_key(const mesh_node_conf *node);

typedef struct mesh_conf mesh_conf;

typedef enum mesh_setting_type {
    MESH_SETTING_INT,
    MESH_SETTING_TEXT,      /* up to MESH_SETTING_MAX bytes of UTF-8 without control characters */
    MESH_SETTING_PATH,      /* like TEXT; a file or directory name */
    MESH_SETTING_WORDS,     /* like TEXT; a space-separated list */
    MESH_SETTING_NAME,      /* same syntax as a node name */
    MESH_SETTING_HEX,       /* 32 hex digits */
    MESH_SETTING_TENANTS,   /* space-separated, at least one */
    MESH_SETTING_ORIGINS,   /* see mesh/net/origin.h */
    MESH_SETTING_RANGES,    /* see mesh_ip_filter_parse */
    MESH_SETTING_LEVEL,     /* debug, info, warn, error */
    MESH_SETTING_SWITCH,    /* on (1) or off (0) */
    MESH_SETTING_USERS,     /* known (1) or any (0) */
    MESH_SETTING_CREATORS,  /* backend (1) or anyone (0) */
    MESH_SETTING_ENCRYPTS,  /* backend (1), anyone (0) or unmoderated (2) */
    MESH_SETTING_REACTIONS, /* emoji (1) or any (0) */
    MESH_SETTING_ACCOUNTS   /* off (0), on (1) or known (2) */
} mesh_setting_type;

#define MESH_SETTING_MAX 512
#define MESH_S3_PREFIX_MAX 128
#define MESH_S3_PREFIX_RULE "must be a relative path such as apps/chat, of at most 128 characters from A-Za-z0-9._-/"
#define MESH_S3_REGION_MAX 32
#define MESH_COLD_AFTER_DAYS_MIN 35 /* an entry must stay local for longer than an inbox refers to it */

/* Maximum number of webhooks. Danger: stores use this limit when they apply Raft log entries, so replicas with
 * different values would diverge. To raise it, see proto/README.md, rule 6. */
#define MESH_HOOKS_MAX 8
#define MESH_HOOK_KINDS 11 /* number of bits used in mesh_hook_conf.events, counting bit 0, which is never set */
#define MESH_HOOK_UNDELIVERED (1u << 8)
#define MESH_HOOK_STREAM (1u << 9)
#define MESH_HOOK_VERSIONS (1u << 10)
#define MESH_MODERATION_MS 1000 /* default timeout of the moderation webhook (before_ms) */
#define MESH_MODERATION_MS_MIN 50
#define MESH_MODERATION_MS_MAX 5000
#define MESH_UNDELIVERED_S_MIN 10
#define MESH_UNDELIVERED_S_MAX (30 * 24 * 3600)

/* What happens to a message when the moderation webhook does not respond. */
typedef enum mesh_moderation_default {
    MESH_MODERATION_NONE, /* not a moderation webhook */
    MESH_MODERATION_ALLOW,
    MESH_MODERATION_REFUSE
} mesh_moderation_default;

typedef struct mesh_hook_conf {
    char name[MESH_NODE_NAME_MAX + 1]; /* same syntax as a node name */
    char url[MESH_SETTING_MAX + 1];    /* http or https */
    char secret_file[MESH_SETTING_MAX + 1];
    /* Bit mask of the subscribed events: bit K is set for HookKind K (proto/mesh.proto). The mask is 0 for the
     * moderation webhook. */
    uint32_t events;
    mesh_moderation_default before_default;
    uint32_t before_ms;
    uint32_t before_chats;    /* if 1, the moderation webhook also checks groups' names, avatars and new members */
    uint32_t before_profiles; /* if 1, the moderation webhook also checks users' names, avatars and status texts */
    /* if 1, the moderation webhook also checks the custom events of users */
    uint32_t before_custom_events;
    /* If a message is still undelivered after this many seconds, the webhook receives an `undelivered` event. 0
     * disables the event. */
    uint32_t undelivered_s;
    uint32_t undelivered_threads;     /* if 1, thread-only replies cause that event too */
    char tenant[MESH_TENANT_MAX + 1]; /* tenant whose events the webhook receives; empty for all tenants */
} mesh_hook_conf;

#define MESH_TENANTS_MAX 256 /* maximum number of tenants with their own limits */
#define MESH_TENANT_UNSET (-1)

typedef enum mesh_tenant_limit {
    MESH_TENANT_SOCKETS, /* connections per edge */
    MESH_TENANT_RATE,    /* messages per second from all of the tenant's users on one edge */
    MESH_TENANT_CHATS,   /* new chats per user and day; the next three are also daily per-user quotas */
    MESH_TENANT_INVITATIONS,
    MESH_TENANT_LOOKUPS,
    MESH_TENANT_UPLOADS, /* uploads, in MiB */
    /* Policies; each is 0 or 1 */
    MESH_TENANT_BACKEND_CREATES,   /* only the backend may create chats */
    MESH_TENANT_BACKEND_ENCRYPTS,  /* only the backend may turn on end-to-end encryption */
    MESH_TENANT_BACKEND_STREAMS,   /* only the backend may stream messages */
    MESH_TENANT_CHANGE_NAME,       /* users may change their display name */
    MESH_TENANT_EMOJI_ONLY,        /* a reaction must be an emoji */
    MESH_TENANT_CUSTOM_EVENTS,     /* users may send custom events */
    MESH_TENANT_DISAPPEARING,      /* users may turn on disappearing messages */
    MESH_TENANT_GROUP_PRESENCE,    /* the members of a small group see each other's presence */
    MESH_TENANT_LIST_SUBSCRIBERS,  /* a channel's subscribers may list each other */
    MESH_TENANT_RECREATE_CHATS,    /* a deleted chat may start again */
    MESH_TENANT_PUSH_PREVIEWS,     /* push notifications show previews unless the user opts out */
    MESH_TENANT_PUSH_PER_CHAT,     /* each chat gets its own push notification */
    MESH_TENANT_PUSH_CHAT_IDS,     /* push payloads include the chat ID and seq */
    MESH_TENANT_USER_SEARCH,       /* 1 if users may search for each other */
    MESH_TENANT_FOLLOW_ADDRESSEES, /* users follow a thread whose root mentions them, or that answers them */
    MESH_TENANT_GUESTS_LAST,       /* retired; only part of the fingerprint below */
    /* Add new limits at the end, because their positions are part of the fingerprint in mesh/conf/facts.c. */
    MESH_TENANT_ENCRYPTED_MEMBERS, /* members of an encrypted group */
    MESH_TENANT_BACKEND_LISTS,     /* policy: only the backend may list a chat in the directory */
    MESH_TENANT_BLOCKS_EVERYWHERE, /* retired; only part of that fingerprint */
    MESH_TENANT_LIMITS
} mesh_tenant_limit;

/* How a node reports a setting to `parley doctor` (mesh/conf/facts.h). */
enum {
    MESH_FACT_LOCAL = 1,    /* the value, or the content of the file, may differ between nodes */
    MESH_FACT_RELOADED = 2, /* an edge reloads it on SIGHUP */
    MESH_FACT_OPTIONAL = 4, /* the file need not exist */
    MESH_FACT_HIDDEN = 8    /* the value may be secret, so only its fingerprint is reported */
};

typedef struct mesh_setting { /* one row of the table in mesh/conf/conf_settings.c */
    const char *name;         /* section.key */
    unsigned roles;           /* bit mask of the roles that use the value or file and report it to `parley doctor` */
    unsigned flags;           /* MESH_FACT_* */
    mesh_setting_type type;
    const char *fallback; /* default, as text */
    int64_t min, max;     /* valid range, for MESH_SETTING_INT only */
    const char *comment;
} mesh_setting;

/* Returns row i of the settings table, or NULL past the end. The rows of a section are adjacent. */
const mesh_setting *mesh_conf_setting(unsigned i);

mesh_conf *mesh_conf_new(void); /* defaults, no nodes */
void mesh_conf_destroy(mesh_conf **conf_p);
/* Loads the file at `path` over the defaults, then applies environment overrides. The file or the environment must set
 * cluster.hash_key. Retired settings are ignored (conf_retired.c). On error, the buffer `why` receives the location and
 * reason, and `conf` may only be destroyed. Errors: MESH_IO; MESH_MALFORMED for a syntax error, an unknown or duplicate
 * key, an invalid value or a duplicate node. */
mesh_err mesh_conf_load(mesh_conf *conf, const char *path, char *why, size_t why_size);
const char *mesh_conf_path(const mesh_conf *conf); /* the loaded file; empty if none was loaded */
/* Called once per problem. `what` is one line that begins with the node or setting, and is valid only during the
 * call. */
typedef void mesh_conf_problem(void *arg, const char *what);
/* Like mesh_conf_load, but skips unknown settings and keys. `skipped` receives their dotted names, such as edge.later
 * or hook.app.later. */
mesh_err mesh_conf_load_known(mesh_conf *conf, const char *path, mesh_conf_problem *skipped, void *arg, char *why,
                              size_t why_size);
/* Checks that the config describes a working cluster. All roles must be present. Shards must be numbered from 0 without
 * gaps. Each shard must have 1, 3 or 5 stores and, if replicated, survive the loss of a zone. With TCP links, every
 * node needs a public key. Includes mesh_regions_check. Reads no files. Returns the number of problems. */
size_t mesh_conf_check(const mesh_conf *conf, mesh_conf_problem *problem, void *arg);
/* The part of mesh_conf_check that covers the cold.* settings. */
size_t mesh_conf_check_cold(const mesh_conf *conf, mesh_conf_problem *problem, void *arg);
bool mesh_conf_is_bucket_url(const char *url); /* true if valid as media.s3_url or cold.s3_url */
bool mesh_conf_is_bucket_prefix(const char *prefix);
bool mesh_conf_has_cold(const mesh_conf *conf); /* true if cold.dir or cold.s3_url is set */
/* Returns true if backup.dir or backup.s3_url is set, except in a trial copy, which archives nothing. */
bool mesh_conf_has_archive(const mesh_conf *conf);
size_t mesh_conf_check_archive(const mesh_conf *conf, mesh_conf_problem *problem, void *arg);   /* the section backup */
const char *mesh_conf_section_str(const mesh_conf *conf, const char *section, const char *key); /* see mesh_conf_str */
/* Reports settings that are valid but have no effect, such as a list entry that matches nothing, or the unsafe value of
 * a retired setting. Returns their number. */
size_t mesh_conf_check_ineffective(const mesh_conf *conf, mesh_conf_problem *problem, void *arg);
extern const char *const mesh_conf_new_settings[]; /* those that the previous release lacks; ends with NULL */
/* Reports a note for each use of one of `new_settings`, which the previous release rejects as unknown. */
void mesh_conf_check_downgrade(const mesh_conf *conf, const char *const *new_settings, mesh_conf_problem *problem,
                               void *arg);
/* Warns about each tenant whose users can stream a text that its message webhook never receives. */
void mesh_conf_check_streams(const mesh_conf *conf, mesh_conf_problem *warn, void *arg);
/* Warns about each webhook that `encrypt_chats = anyone` lets users bypass. */
void mesh_conf_check_encryption(const mesh_conf *conf, mesh_conf_problem *warn, void *arg);
/* Reports misspelled settings (such as PARLEY_EDGE_PROT) in an environ-style list. Returns their number. */
size_t mesh_conf_check_environment(char *const *environment, mesh_conf_problem *problem, void *arg);

/* Returns a checksum of the cluster name, tenants, home regions and nodes, ignoring all other settings. It is the same
 * on all nodes of a cluster. */
uint32_t mesh_conf_checksum(const mesh_conf *conf);
/* Returns a checksum of the node names in their order. Configs with the same checksum number their peers alike. */
uint32_t mesh_conf_names_checksum(const mesh_conf *conf);

void mesh_conf_dump(const mesh_conf *conf, FILE *to); /* prints every setting with its value and description */

/* These return the value of a setting. `name` is "section.key" and must be a known setting (asserted). With
 * cluster.accounts = on, the value of cluster.users is always `known`. */
int64_t mesh_conf_int(const mesh_conf *conf, const char *name);
const char *mesh_conf_str(const mesh_conf *conf, const char *name);           /* borrowed */
mesh_err mesh_conf_set(mesh_conf *conf, const char *name, const char *value); /* MESH_MALFORMED if invalid */

/* Returns true if the config file, the environment or mesh_conf_set has set `name`, even to its default value. */
bool mesh_conf_is_explicit(const mesh_conf *conf, const char *name);
const mesh_hash_key *mesh_conf_hash_key(const mesh_conf *conf);
size_t mesh_conf_nodes(const mesh_conf *conf);
/* These return the highest number of nodes, and of shards, that the config can grow to at run time. Use them to size
 * arrays. If mesh_conf_allow_growth was not called, they return the current numbers. */
size_t mesh_conf_capacity(const mesh_conf *conf);
size_t mesh_conf_shard_capacity(const mesh_conf *conf); /* at least 1 */
/* Returns the number of possible mesh_peer values. The first mesh_conf_capacity values identify nodes. After those come
 * MESH_OPERATOR_LINKS - 1 extra values for each operator node, so that several `parley` commands can be connected at
 * once with the same operator key. */
size_t mesh_conf_peers(const mesh_conf *conf);
/* Returns the node with index `peer`. If `peer` is one of an operator's extra values (see mesh_conf_peers), returns
 * that operator node. */
const mesh_node_conf *mesh_conf_node(const mesh_conf *conf, mesh_peer peer);
mesh_peer mesh_conf_find(const mesh_conf *conf, const char *name); /* MESH_NO_PEER if not found */
size_t mesh_conf_shards(const mesh_conf *conf);                    /* highest shard number + 1 */
/* Fills `stores` with up to MESH_REPLICAS_MAX stores of a shard, in node list order. Returns their number. */
size_t mesh_conf_stores(const mesh_conf *conf, uint32_t shard, mesh_peer stores[MESH_REPLICAS_MAX]);
/* Appends a copy of node to the node list. Errors: MESH_FULL if there are already MESH_NODES_MAX nodes; MESH_MALFORMED
 * if a field is invalid; MESH_CONFLICT if another node has the same name, key or endpoint. */
mesh_err mesh_conf_add_node(mesh_conf *conf, const mesh_node_conf *node);
/* Computes the endpoint on which a router publishes hints: best-effort updates such as typing indicators
 * (mesh/link/hint_socket.h). Its port is the router's port plus router.hints_offset, or minus the offset if the sum
 * exceeds 65535. Returns false if the node publishes no hints. */
bool mesh_conf_hints(const mesh_conf *conf, const mesh_node_conf *node, char endpoint[MESH_HINTS_ENDPOINT_MAX]);
/* Returns true if all nodes run in one process and use inproc links, as under `parley serve`. Other processes can reach
 * such nodes only through the sockets that mesh_conf_open_local adds. */
bool mesh_conf_one_process(const mesh_conf *conf);
/* Makes a single-process cluster reachable for operator commands. Each listening node gets an additional Unix
 * socket, <dir>/<name>. Also adds the node "operator", and the node "push1" if there is no push node. `parley serve`
 * and the operator command must both call it with the same directory. Errors: MESH_TOO_BIG if dir is longer than 24
 * bytes, and the errors of mesh_conf_add_node. */
mesh_err mesh_conf_open_local(mesh_conf *conf, const char *dir);
const char *mesh_role_name(mesh_role role);

/* ---- adding nodes at run time (conf_growth.c) ---- */
/* Reserves mesh_peer values for MESH_NODES_MAX nodes. Call this before allocating any array whose size depends on this
 * config. */
void mesh_conf_allow_growth(mesh_conf *conf);
/* Appends the new nodes of `next` to conf. `next` must list conf's nodes first, so that existing mesh_peer values stay
 * valid. On error, nothing changes and `why` receives the reason. Errors: MESH_CONFLICT if `next` belongs to another
 * cluster, adds an operator, or changes, reorders or omits a node; MESH_MALFORMED if mesh_conf_check rejects `next`;
 * MESH_FULL if `next` has more than mesh_conf_capacity nodes. */
mesh_err mesh_conf_grow(mesh_conf *conf, const mesh_conf *next, char *why, size_t why_size);

/* ---- tenants, their families and their limits (conf_tenants.c) ---- */
/* Returns true if cluster.tenants has exactly this word, which is a tenant or a family. */
bool mesh_conf_lists_tenant(const mesh_conf *conf, const char *name);
/* Returns true if `tenant`, or the tenant of a qualified ID, belongs to a family in cluster.tenants. Families do not
 * overlap, so there is at most one. */
bool mesh_conf_in_family(const mesh_conf *conf, const char *tenant);
/* Returns true if one of the two functions above does. Only a verified credential may name a tenant of a family. */
bool mesh_conf_has_tenant(const mesh_conf *conf, const char *name);
/* Returns the number of different tenants that cluster.tenants lists by name. Families do not count. */
size_t mesh_conf_named_tenants(const mesh_conf *conf);
/* Sets one limit of a tenant or a family. Errors: MESH_NOT_FOUND for an unknown key; MESH_MALFORMED for an invalid name
 * or value; MESH_FULL if there are already MESH_TENANTS_MAX tenants. */
mesh_err mesh_conf_set_tenant(mesh_conf *conf, const char *tenant, const char *key, const char *value);
/* Returns the first that is set: the tenant's own limit, that of its family, or the global setting. MESH_TENANT_SOCKETS
 * has no global setting, so a tenant without that limit gets MESH_TENANT_UNSET. */
int64_t mesh_conf_tenant(const mesh_conf *conf, const char *tenant, mesh_tenant_limit limit);
/* The same for the tenant of a user or chat ID of the form tenant/id. */
int64_t mesh_conf_tenant_of(const mesh_conf *conf, const char *qid, mesh_tenant_limit limit);
/* Returns the name of tenant i among those with their own limits, or NULL past the end. */
const char *mesh_conf_tenant_name(const mesh_conf *conf, size_t i);
/* A plan is a section with the same keys, which a tenant's row selects (mesh/msg/tenant_table.h). Its name follows the
 * rules for tenants. Adds the plan if needed, and sets one limit unless `key` is NULL. The errors are those of
 * mesh_conf_set_tenant. */
mesh_err mesh_conf_set_plan(mesh_conf *conf, const char *plan, const char *key, const char *value);
bool mesh_conf_has_plan(const mesh_conf *conf, const char *plan);
bool mesh_conf_any_plan_sets(const mesh_conf *conf, mesh_tenant_limit limit);
/* Returns the limit that `plan` gives to `tenant`, which replaces that of its family and the global setting. Returns
 * MESH_TENANT_UNSET if the plan is unknown or lacks the limit, or if the tenant's own section sets it. */
int64_t mesh_conf_plan(const mesh_conf *conf, const char *plan, const char *tenant, mesh_tenant_limit limit);

/* ---- webhooks (conf_webhooks.c) ---- */
/* Appends a copy of hook to the webhook list. Errors: MESH_FULL if there are already MESH_HOOKS_MAX webhooks;
 * MESH_MALFORMED if a field is invalid; MESH_CONFLICT if the name is taken. Adding a second moderation webhook
 * (before_default is set) or a second webhook with undelivered_s is also a MESH_CONFLICT. */
mesh_err mesh_conf_add_hook(mesh_conf *conf, const mesh_hook_conf *hook);
size_t mesh_conf_webhooks(const mesh_conf *conf);
const mesh_hook_conf *mesh_conf_hook(const mesh_conf *conf, size_t i); /* NULL past the end */
/* Sets the secret file path of webhook i. Errors: MESH_MALFORMED. */
mesh_err mesh_conf_hook_secret(mesh_conf *conf, size_t i, const char *path);
const mesh_hook_conf *mesh_conf_moderation_hook(const mesh_conf *conf); /* the moderation webhook, or NULL */
/* Parses an event list such as "message joined left". Errors: MESH_MALFORMED if the list is empty or has an unknown
 * event; *events_p is then unchanged. */
mesh_err mesh_conf_webhooks_parse_events(const char *text, uint32_t *events_p);
const char *mesh_conf_webhooks_event_name(unsigned kind); /* the event's name in the config; empty if it has none */

#endif
