/* Deterministic simulation of a whole cluster in one thread, with a simulated clock, network and disk.
 *
 * The edge, router and store cores (including Raft) are the production code; only their I/O is replaced. Time jumps
 * from event to event, so a simulated minute takes milliseconds. One seed determines every random choice (latency,
 * fsync time, the order of simultaneous events, what a crash loses), so runs are reproducible. Frames between nodes use
 * the real wire format.
 *
 * The network gives only the guarantees of mesh/link/link.h. Each direction is FIFO. A cut holds frames back, and they
 * arrive if it heals in time. After LINK_DEAD_MS of silence a link is down and its queued frames are lost. In addition,
 * sim_noise_set drops, duplicates and delays messages of the types that tolerate it.
 *
 * invariants.c continuously checks leadership and the entries that each replica applies, and reports violations
 * immediately.
 *
 *   sim *s = sim_new((sim_conf){.edges = 2, .routers = 1, .seed = 7});
 *   sim_client *ann = sim_client_new(s, "ann", "phone");
 *   sim_hello(ann, "edge1");
 *   sim_op *hi = sim_send(ann, "bob", "hi");
 *   SIM_WAIT(s, 1000, hi->state == OP_DONE);
 *   sim_destroy(&s);
 *
 * Clients (sim_client.c) keep every event that they receive and report protocol violations with sim_violation. check.c
 * verifies the stores against the ledger of all client requests. */
#ifndef TESTS_SIM_H
#define TESTS_SIM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client.pb-c.h"
#include "edge/core/core.h"
#include "mesh/base/clock.h"
#include "router/core/core.h"
#include "store/core/core.h"
#include "tests/simulator/kv_mem.h"

typedef struct sim sim;
typedef struct sim_client sim_client;
typedef struct sim_bucket sim_bucket;

typedef struct sim_conf {
    unsigned edges, routers; /* number of edges and routers, named edge1, edge2, ... and router1, router2, ... */
    /* Number of shards and of replicas per shard; 0 means 1. Stores are numbered shard by shard: with 2 shards of 3
     * replicas, shard 1 is store4 to store6. */
    unsigned shards, replicas;
    unsigned log_trail_kib; /* KiB of already applied Raft log entries that stores keep; 0 for the default */
    /* Limits on the snapshot transfer rate, and on the Raft log that is retained for lagging replicas; 0 for the
     * defaults. */
    unsigned copy_mib_s, log_hold_mib;
    unsigned keep_days;              /* message retention period (store.keep_days) */
    unsigned forget_s;               /* seconds until deleted texts leave the Raft log; 0 for the default */
    unsigned new_chats, invitations; /* daily quotas per user; 0 means unlimited */
    /* Value of store.balance_leaders_s. If it is not 0, leaders are balanced, and replica n of each shard is in zone
     * n. */
    unsigned balance_leaders_s;
    /* The round trips r1-r2, r1-r3 and r2-r3. If they are set, these are the home regions. The nodes of each role, and
     * the replicas of each shard, are in r1, r2, r3, r1 and so on. */
    unsigned region_trips_ms[3];
    uint64_t seed;
    bool trace;      /* record a readable trace (slow); sim_hash works without it */
    bool echo;       /* also print the trace as it is recorded */
    bool warm_later; /* sim_new returns without waiting for the ring */
    /* Omit the extra device that the checker registers for each user. Stores can then trim inboxes, but sim_check
     * cannot be used. */
    bool no_readers;
    bool retries_busy; /* clients repeat even a read that the server rejects with `busy` */
    unsigned pushes;   /* number of simulated push nodes; see sim_notifications */
    bool hook;         /* configure an event webhook, called by the push nodes; see sim_hook_find */
    /* If set, a webhook for `versions` is configured, and this function gets each job that its backend accepts. */
    void (*on_versions)(void *arg, const Mesh__HookJob *job);
    void *versions_arg;
    unsigned undelivered_s; /* seconds until the webhook reports an undelivered message; 0 disables the event */
    bool before;            /* configure a moderation webhook; see sim_moderation_silent */
    bool known;             /* set cluster.users to "known": only registered users can be messaged */
    bool has_operator;      /* add the node "operator1", for sim_remove_store and sim_transfer_leader */
    bool archives;          /* add an archiver (tests/simulator/archive.h) */
    const char *old_node;   /* a node that states the previous release's level until sim_upgrade is called */
    /* If set, the cluster writes the data of this level, which is below STORE_GROUP_LEVEL_MIN, until sim_upgrade_data.
     */
    uint32_t data_level;
    bool follow_addressees; /* turn on that tenant policy */
    bool no_search_index;   /* building it would fetch cold blocks */
    const char *tenants;    /* cluster.tenants, or NULL */
    mesh_ms password_ms;    /* duration of a password check */
    sim_bucket *bucket;     /* the cold store (tests/simulator/cold.h), or NULL */
} sim_conf;

/* ---- the cluster ---- */
sim *sim_new(sim_conf conf); /* starts all nodes; returns when every edge's ring has every router of the home */
void sim_destroy(sim **s_p);
mesh_ms sim_now(const sim *s); /* monotonic ms; starts at SIM_EPOCH_MS */
uint64_t sim_random(sim *s, uint64_t below);
void sim_run(sim *s, mesh_ms ms);
/* Runs the next event if it is due by `until`. Otherwise advances the clock to `until` and returns false. */
bool sim_step(sim *s, mesh_ms until);
uint64_t sim_hash(const sim *s);    /* hash of all events; equal for two runs of the same seed */
const char *sim_trace_text(sim *s); /* borrowed until the next event */
void sim_trace(sim *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Records a violated guarantee, up to a size limit. sim_violations returns all of them, or "" if there are none. */
void sim_violation(sim *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
const char *sim_violations(const sim *s);

/* Runs until `cond` is true, for at most `ms`. Evaluates to the final value of `cond`. */
#define SIM_WAIT(s, ms, cond)                                                                                          \
    __extension__({                                                                                                    \
        mesh_ms sim_until_ = sim_now(s) + (ms);                                                                        \
        while (!(cond) && sim_step((s), sim_until_)) {                                                                 \
        }                                                                                                              \
        (cond);                                                                                                        \
    })

/* ---- fault injection; nodes are identified by name ---- */
void sim_kill(sim *s, const char *node);  /* like kill -9; a store also loses a random part of its unsynced writes */
void sim_start(sim *s, const char *node); /* restarts the node with a new boot ID and the same disk */
/* Upgrades `node` to this release. It must be stopped, and must be the node named in sim_conf.old_node. */
void sim_upgrade(sim *s, const char *node);
/* Restarts all stores without sim_conf.data_level, as for the first start on older data. Returns when the first shard
 * has risen to the minimum level. */
void sim_upgrade_data(sim *s);
bool sim_alive(sim *s, const char *node);
/* Starts a second process with the name of a running node. It gets the link with `peer`, or all links if that is NULL.
 * A store starts with a copy of the disk, or with an empty one. Only one duplicate runs at a time. */
void sim_duplicate_start(sim *s, const char *node, const char *peer, bool copy_disk);
void sim_duplicate_stop(sim *s); /* kills it; the first process gets its links back, with its old boot ID */
void sim_pause(sim *s, const char *node, mesh_ms ms); /* stops the node's event loop for `ms` */
void sim_busy(sim *s, const char *node, mesh_ms ms);  /* each message takes `ms` to process; 0 turns this off */
void sim_cut(sim *s, const char *a, const char *b);   /* cuts the link in both directions */
void sim_cut_one(sim *s, const char *from, const char *to);
void sim_heal(sim *s, const char *a, const char *b);
void sim_heal_all(sim *s);
void sim_cut_regions(sim *s, const char *a, const char *b); /* cuts every link between the two */
bool sim_linked(sim *s, const char *a, const char *b);      /* true if both nodes see the link as up */
/* Drops the next n messages of this kind (a Mesh__Msg body case) from `from` (NULL for any sender) to `node`. A real
 * link never drops single messages. Tests use this as a shortcut to states that would otherwise need other faults.
 * sim_lose_none cancels it. */
void sim_lose(sim *s, const char *node, const char *from, int kind, unsigned n);
void sim_lose_none(sim *s);
/* Moves the wall clock of all nodes and clients forward or back. Monotonic time is not affected. */
void sim_clock_jump(sim *s, mesh_ms by);
/* Sets how far one store's wall clock is ahead of the others'. The error survives restarts. */
void sim_clock_set_error(sim *s, const char *store, mesh_ms error);
void sim_net_slow(sim *s, unsigned times); /* multiplies all latencies; 1 is normal */
/* Multiplies the latency between two nodes in both directions; 1 is normal. */
void sim_link_slow(sim *s, const char *a, const char *b, unsigned times);
void sim_link_delay(sim *s, const char *from, const char *to, mesh_ms ms); /* adds latency in one direction */
/* Closes the connection between two nodes, and both notice that. A dialer that is running reconnects. */
void sim_link_close(sim *s, const char *a, const char *b);
/* How many of every 10,000 messages are lost, duplicated, or delayed by up to late_ms (and thereby reordered). Noise
 * applies only to the message types that tolerate it; see noise.c. All zero turns it off. */
typedef struct sim_noise {
    unsigned lost, twice, late;
    mesh_ms late_ms;
} sim_noise;
typedef struct sim_noise_counts {
    uint64_t lost, twice, late;
} sim_noise_counts;
void sim_noise_set(sim *s, sim_noise noise);
sim_noise_counts sim_noise_counted(const sim *s); /* since sim_new */
/* Disk faults. They apply to one store, or to all stores if `store` is NULL. */
void sim_disk_slow_at(sim *s, const char *store, unsigned times);        /* multiplies the sync time; 1 is normal */
void sim_disk_speed_at(sim *s, const char *store, sim_disk_speed speed); /* makes reads take time */
/* During the next for_ms, each I/O of this kind takes delay_ms longer. With a delay of for_ms, the disk hangs. Only a
 * store with sim_disk_speed.read_us reads its disk. */
void sim_disk_delay_at(sim *s, const char *store, store_kv_io io, mesh_ms delay_ms, mesh_ms for_ms);
void sim_disk_evict_at(sim *s, const char *store); /* empties the page cache, and the store's own caches */
/* Returns the tables of the disk reads on the store's event loop since the last call; see sim_disk_take_loop_reads. */
const char *sim_loop_reads_at(sim *s, const char *store);
void sim_disk_fill_at(sim *s, const char *store); /* writes and opens fail with MESH_NO_SPACE */
void sim_disk_free_at(sim *s, const char *store); /* repairs a disk that is full or broken */
/* The next write fails with MESH_IO and the node exits. A restart repairs the disk. */
void sim_disk_break_at(sim *s, const char *store);
void sim_disk_wipe_at(sim *s, const char *store); /* gives a stopped store an empty disk */
/* Corrupts a random row; see sim_disk_flip. Returns false if no row was corrupted. */
bool sim_disk_flip_at(sim *s, const char *store, bool at_open);
void sim_disk_keep_at(sim *s, const char *store); /* saves an image of the disk */
/* Replaces a stopped store's disk with the image that sim_disk_keep_at saved. Returns false if there is no image. */
bool sim_disk_stale_at(sim *s, const char *store);
/* Restarts the store on its saved disk image, provided that one of two conditions holds:
 * - The image lacks log entries that the store once acknowledged, and all other replicas are running and know of that
 *   acknowledgement. The store must then quarantine its stale data, or a violation is reported.
 * - All replicas are in sync.
 *
 * If neither holds, returns false without restarting the store. */
bool sim_disk_old_at(sim *s, const char *store);
/* Returns how many replicas of this store's shard have intact data. Excludes replicas that are corrupt or stale, or are
 * still being rebuilt after setting such data aside. */
unsigned sim_disk_sound(sim *s, const char *store);
bool sim_replicas_in_sync(sim *s, const char *store);        /* all replicas of its shard are running and in sync */
unsigned sim_disk_quarantines_at(sim *s, const char *store); /* how often the store has quarantined its data */
unsigned sim_switches_at(sim *s, const char *store);         /* number of snapshots installed */
void sim_disk_hold_at(sim *s, const char *store, bool hold); /* while `hold` is set, no write becomes durable */
void sim_space_at(sim *s, const char *store, bool enough);   /* sets the result of the free space check */
void sim_disk_slow(sim *s, unsigned times);                  /* this and the next functions apply to all stores */
void sim_disk_fill(sim *s);
void sim_disk_free(sim *s);
void sim_disk_hold(sim *s, bool hold);
void sim_space(sim *s, bool enough);
void sim_drain(sim *s, const char *node); /* like SIGTERM for an edge or router, which exits once idle */

edge_core *sim_edge(sim *s, const char *node); /* NULL if the node is down */
router_core *sim_router(sim *s, const char *node);
store_core *sim_store(sim *s);                      /* the core of store1 */
store_core *sim_store_at(sim *s, const char *node); /* NULL if the node is down or its disk is full */
unsigned sim_stores(const sim *s);                  /* number of stores */
const char *sim_leader(sim *s, uint32_t shard);     /* the shard's serving leader, or NULL */
uint64_t sim_epoch(sim *s, const char *edge);       /* epoch of the edge's ring; 0 if it is down */
bool sim_ring_has(sim *s, const char *edge, const char *router);
/* Returns the shard that stores this qualified ID, such as "default/ann", according to the newest ring. */
uint32_t sim_shard(sim *s, const char *qid);
unsigned sim_slot(sim *s, const char *qid);
/* Asks the leader of the slot's current shard to move the slot to `shard`, as an operator would. Returns false if there
 * is no leader. sim_moving and the ring show when the move is complete. */
bool sim_move_slot(sim *s, unsigned slot, uint32_t shard);
/* Starts erasing a user, as `parley user erase` does. Returns false if the user's shard has no leader. sim_erased
 * returns true once the erasure is complete. */
bool sim_erase(sim *s, const char *qid);
/* Sends the user's leader a ban with `delete_messages`, or else lifts the ban. Returns false if there is no leader. */
bool sim_ban_user(sim *s, const char *qid, bool on);
bool sim_erased(sim *s, const char *qid);
/* After sim_erased: returns a new, offline device of the user, whose token is newer than the erasure. */
sim_client *sim_next_owner(sim *s, const char *user);
/* Advances the wall clock by `days`; a client's token lasts four days from its hello. After this call, a resync of an
 * existing client no longer counts as a violation. */
void sim_age(sim *s, unsigned days);
/* Advances the wall clock by `hours`, which must be at most 24. Then waits until each shard's retention clock (the time
 * against which messages expire) has caught up. Call it after sim_age. */
void sim_pass_hours(sim *s, unsigned hours);
/* The final check of a run that called sim_age. Call it after sim_settle, instead of sim_check. */
void sim_check_aged(sim *s);
void sim_disconnect_user(sim *s, const char *user); /* permanently disconnects the user's devices */
/* Checks that the text of every message deleted so far is erased from all Raft logs within `ms`. */
void sim_check_logs(sim *s, mesh_ms ms);
void sim_check_user_erased(sim *s, const char *user); /* after sim_erased: checks that the user's texts are gone */
/* Counts the rows on running stores that contain `text`. Raft logs are not searched. */
size_t sim_rows_with(sim *s, const char *text);
/* Counts the rows of a table on the shard's leader. Returns 0 if there is no leader. */
size_t sim_leader_rows(sim *s, uint32_t shard, char table);
/* The next two functions work like `parley cluster`: the operator sends a command to the leader every 200 ms until it
 * has taken effect. Both return false if another operation is in progress on the shard. sim_remove_store also returns
 * false if a disk of the shard is damaged or a store is not a voter, because the removal could then cost the shard its
 * quorum. */
/* Transfers leadership to the store `to`, or to the most up-to-date replica if `to` is "". Gives up after 5 s. */
bool sim_transfer_leader(sim *s, uint32_t shard, const char *to);
/* Removes a store from its Raft group for `stay_out` and then adds it back. If the removal takes more than 10 s, the
 * store is added back immediately. With `wipe`, it returns with an empty disk. */
bool sim_remove_store(sim *s, const char *store, mesh_ms stay_out, bool wipe);
/* After `ms`, has the operator repeat `finalize` until the leader of shard 0 uses this release's level. */
void sim_finalize(sim *s, mesh_ms ms);
bool sim_operation_pending(sim *s, uint32_t shard); /* a membership operation is in progress */
/* Returns true if the shard has a leader, all of its stores are voters, and its Raft group has no other members. */
bool sim_fully_replicated(sim *s, uint32_t shard);
bool sim_moving(sim *s); /* a slot move is in progress, or a shard has no leader */
/* Returns the router that owns this qualified ID according to the newest ring, or NULL. */
const char *sim_owner(sim *s, const char *qid);

/* ---- clients ---- */
typedef enum sim_op_state {
    OP_WAITING, /* no response yet */
    OP_DONE,    /* succeeded */
    OP_REFUSED, /* failed with the final error in `code` */
    OP_LOST     /* outcome unknown after a disconnect or retryable error; not retried */
} sim_op_state;

/* A request and its outcome. Valid until the simulation is destroyed. */
typedef struct sim_op {
    sim_client *by;
    Client__Request *request; /* the original request; borrowed */
    uint64_t id;              /* request ID of the last attempt */
    unsigned tries;
    bool keep;   /* retry until there is a final response */
    bool undone; /* a restore from backup may have rolled back the request's effect */
    sim_op_state state;
    uint32_t code; /* code of the last error response */
    mesh_ms asked, answered;
    Client__Event *answer;         /* the last response, or NULL; borrowed */
    bool pipelined;                /* see sim_client.pipelines */
    const struct sim_op *previous; /* the client's previous pipelined send to the same target */
    struct sim_op *next;           /* this client's next request */
    struct sim_op *next_all;       /* the next request of any client */
} sim_op;

typedef struct sim_got { /* one inbox entry as received */
    uint64_t era;
    uint64_t inbox_seq;
    mesh_ms at;
    const Client__Message *message;
} sim_got;

typedef enum sim_client_state { SIM_OFFLINE, SIM_CONNECTING, SIM_HELLO, SIM_WELCOME, SIM_LIVE } sim_client_state;

struct sim_client { /* Tests may read all fields, but may write only `codec` and the settings below. */
    sim *s;
    char user[72], device[72];
    edge_codec_kind codec; /* encoding of the connection; tests may set it */
    sim_client_state state;
    char edge[MESH_NODE_NAME_MAX + 1]; /* name of the current or most recent edge */
    /* settings, which tests may change */
    const char *tenant;              /* NULL for "default", the only tenant that sim_check knows */
    bool sticky;                     /* reconnect only to the same edge, instead of any running edge */
    bool stay_away;                  /* do not reconnect */
    bool app;                        /* the token has the claim `app` */
    int64_t issued_s;                /* the token's `iat`; 0 for a time before the simulation */
    bool held_back;                  /* sim_settle does not connect this client */
    bool mute;                       /* does not ack */
    bool uncounted;                  /* hellos omit the attempt number that orders a device's connections */
    mesh_ms ack_ms;                  /* maximum delay before an ack; 0 acks immediately */
    bool polls;                      /* uses long polling (POST /v1/poll) instead of a WebSocket */
    bool plain;                      /* a legacy client that requests no optional protocol features */
    bool channels;                   /* requests the feature "channels" */
    bool threads;                    /* requests the feature "threads" */
    bool pipelines;                  /* new sends name their predecessors, and must keep their order */
    bool resync_fine;                /* a resync is not a violation, even if the client sent a cursor */
    Client__Activity activity;       /* changed by sim_activity */
    Client__Activity hello_activity; /* the activity sent in the last hello */
    /* If set, called after the client has handled an event. */
    void (*observe)(void *observer, const Client__Event *event);
    void *observer;
    /* client state */
    bool has_cursor;
    uint64_t era, cursor; /* inbox position received so far */
    uint64_t acked;
    bool active;                /* has reported to the current edge that the user is active */
    uint64_t looked;            /* highest inbox cursor reached while the user was active */
    uint64_t state_seq;         /* state feed position received so far */
    struct sim_state *state_of; /* local copy of the user's state; see state.c */
    /* The inbox_seq at which the last resync placed the cursor. The client need not receive the entries up to there. */
    uint64_t first;
    mesh_ms synced;            /* time of the last resync */
    mesh_ms connected;         /* start time of the current or last connection */
    struct sim_screen *screen; /* presence of the watched users; see watch.c */
    unsigned sights;           /* number of presence updates other than offline */
    unsigned resyncs, hellos, lives, replaced, reconnects;
    uint16_t close_code; /* close code of the last connection that the server closed */
    sim_got *got;
    size_t n_got;
    Client__Resync *resync; /* the last resync event received; borrowed */
    uint64_t pong_head;
    /* private to sim_client.c */
    struct sim_socket *socket;
    struct mesh_arena *arena;
    sim_op *ops, **ops_end;
    sim_client *next;
    uint64_t next_id, ack_timer, retry_timer;
    size_t got_cap, n_seen;
    bool ack_due, has_hello_cursor, said_hello;
    uint64_t attempt; /* attempt number of the last hello */
    char name[160];
    struct mesh_buf *log;
};

sim_client *sim_client_new(sim *s, const char *user, const char *device); /* the client starts offline */
sim_client *sim_clients(sim *s);                                          /* the first client; iterate with ->next */
void sim_hello(sim_client *c, const char *edge); /* connects (to any edge if NULL) and keeps reconnecting */
void sim_bye(sim_client *c);                     /* closes the connection and stays offline */
void sim_vanish(sim_client *c);                  /* drops the connection without the edge noticing */
/* Moves the cursor back by up to `back` entries, as if local storage had lost them. Acked entries are never lost. */
void sim_forget(sim_client *c, uint64_t back);
void sim_mute(sim_client *c, bool mute);   /* suspends or resumes acks */
void sim_stall(sim_client *c, mesh_ms ms); /* stops reading from the socket for `ms` */
bool sim_live(const sim_client *c);

/* Functions that send a client request. Requests that modify data are retried until there is a final response. All
 * strings are copied. */
sim_op *sim_send(sim_client *c, const char *to_user, const char *text);
sim_op *sim_post(sim_client *c, const char *chat, const char *text);
sim_op *sim_create(sim_client *c, const char *name, const char *members, bool from_join); /* members: space separated */
sim_op *sim_add(sim_client *c, const char *chat, const char *members);
sim_op *sim_remove(sim_client *c, const char *chat, const char *members);
sim_op *sim_leave(sim_client *c, const char *chat);
sim_op *sim_rename(sim_client *c, const char *chat, const char *name);
sim_op *sim_read(sim_client *c, const char *chat, uint64_t seq);
sim_op *sim_clear(sim_client *c, const char *chat, uint64_t seq);
sim_op *sim_delete_chat(sim_client *c, const char *chat, bool forget);
sim_op *sim_history(sim_client *c, const char *chat, uint64_t before, uint64_t after, bool from_start, unsigned limit);
sim_op *sim_members(sim_client *c, const char *chat);
/* Channels, invite links and bans (request_channel.c). */
sim_op *sim_create_timed(sim_client *c, const char *name, const char *members, bool from_join, uint32_t disappear_s);
sim_op *sim_post_silent(sim_client *c, const char *chat, const char *text);
/* Patches the metadata of message `seq`, or of the chat if it is 0. `expected` may be empty. */
sim_op *sim_patch(sim_client *c, const char *chat, uint64_t seq, const char *patch, const char *expected);
sim_op *sim_create_channel(sim_client *c, const char *name);
sim_op *sim_convert(sim_client *c, const char *chat, bool channel);
sim_op *sim_invite(sim_client *c, const char *chat, unsigned uses);
sim_op *sim_join(sim_client *c, const char *invite);
sim_op *sim_ban(sim_client *c, const char *chat, const char *user, bool off);
sim_op *sim_heads(sim_client *c, const char *chat);
/* Threads (request_thread.c). `mentioned` is one user, or "". */
sim_op *sim_thread_reply(sim_client *c, const char *chat, uint64_t to, const char *mentioned, const char *text);
sim_op *sim_thread_follow(sim_client *c, const char *chat, uint64_t thread, bool off);
sim_op *sim_thread_read(sim_client *c, const char *chat, uint64_t thread, uint64_t seq);
sim_op *sim_threads(sim_client *c);
sim_op *sim_chat_threads(sim_client *c, const char *chat, unsigned limit);
sim_op *sim_timeline(sim_client *c, const char *chat, bool forward, uint64_t from, unsigned limit); /* history.main */
/* These return a thread's state from the device's last notice, or from a list. Without one, all fields are zero. */
const Client__ThreadState *sim_thread(const sim_client *c, const char *chat, uint64_t thread);
const Client__ThreadState *sim_thread_listed(const Client__ThreadList *list, const char *chat, uint64_t thread);
/* Changes to a message. The argument `more` of sim_change_message is the new text or the reaction. */
typedef enum sim_change { SIM_EDIT, SIM_DELETE, SIM_HIDE, SIM_REACT, SIM_REACT_OFF, SIM_PIN, SIM_CHANGES } sim_change;
sim_op *sim_change_message(sim_client *c, sim_change change, const char *chat, uint64_t seq, const char *more);
sim_op *sim_reply(sim_client *c, const char *chat, uint64_t to, const char *text);
sim_op *sim_forward(sim_client *c, const char *to_user, const char *chat, uint64_t seq);
/* Posts a message that mentions the space-separated `users`, or everyone if `users` is "". */
sim_op *sim_mention(sim_client *c, const char *chat, const char *users, const char *text);
sim_op *sim_role(sim_client *c, const char *chat, const char *user, Client__Role role);
/* Sets the role that each group action requires. ROLE_NONE leaves that action's rule unchanged. */
sim_op *sim_rules(sim_client *c, const char *chat, Client__ChatRules rules);
sim_op *sim_chats(sim_client *c, uint64_t before);
/* Sends an `unread` request, and reports a violation if the totals in the response differ from `listed`. The caller
 * computes `listed` by summing over the user's chat list. */
void sim_check_totals(sim *s, sim_client *c, Client__UnreadTotals listed);
void sim_add_to_totals(Client__UnreadTotals *totals, const Client__Summary *chat);
sim_op *sim_profile(sim_client *c, const char *name);
sim_op *sim_chat_mute(sim_client *c, const char *chat, uint64_t until_ms);
sim_op *sim_chat_pin(sim_client *c, const char *chat, bool off);
sim_op *sim_chat_archive(sim_client *c, const char *chat, bool off);
sim_op *sim_chat_unread(sim_client *c, const char *chat, bool off);
sim_op *sim_chat_unread_from(sim_client *c, const char *chat, uint64_t seq, uint64_t message_id);
sim_op *sim_draft(sim_client *c, const char *chat, const char *body);
sim_op *sim_read_all(sim_client *c);
sim_op *sim_hide_read(sim_client *c, bool hide);
sim_op *sim_want_requests(sim_client *c, bool on); /* chats from non-contacts arrive as message requests */
sim_op *sim_chat_answer(sim_client *c, const char *chat, bool accept);
sim_op *sim_report(sim_client *c, const char *chat, uint64_t seq, const char *reason);
sim_op *sim_who(sim_client *c, const char *chat, uint64_t seq);
sim_op *sim_block(sim_client *c, const char *user, bool on);
sim_op *sim_contact(sim_client *c, const char *user, bool on);
/* Sets who may see the user's online status and last-seen time. `except` names one user who is an exception to the
 * `online` rule, or is NULL. */
sim_op *sim_audience(sim_client *c, Client__Circle online, Client__Circle last_seen, const char *except);
sim_op *sim_status(sim_client *c, Client__StatusShow show, const char *text, uint64_t until_ms);
void sim_focus(sim_client *c, const char *chat, bool on); /* sim_focus and sim_typing are sent once and not retried */
void sim_typing(sim_client *c, const char *chat, bool on);
void sim_activity(sim_client *c, Client__Activity activity);
/* Subscribes to the presence of these space-separated users, replacing the previous list. Survives reconnects. */
void sim_watch(sim_client *c, const char *users);
typedef struct sim_shown { /* a user's presence as the client displays it */
    char user[72], text[404];
    Client__PresenceState state; /* UNKNOWN until the first update */
    uint64_t last_seen_ms;
    mesh_ms told_at;
    unsigned times; /* number of updates received */
} sim_shown;
const sim_shown *sim_shows(const sim_client *c, const char *user);         /* never NULL */
sim_op *sim_ask(sim_client *c, const Client__Request *request, bool keep); /* sends any request and assigns its ID */
/* Writes a new client_msg_id to `id`, and returns it. See also sim_bucket.timed_ids. */
char *sim_new_id(sim_client *c, char id[32]);
/* Sends the request of `op` again, with the same client_msg_id, and returns it as a new operation. */
sim_op *sim_again(sim_client *c, const sim_op *op);
sim_op *sim_ops(sim *s); /* the first of all clients' requests; iterate with ->next_all */

/* The device's copy of the per-user state. Never returns NULL; a chat without state has all fields zero. */
const Client__ChatState *sim_state(const sim_client *c, const char *chat);
const Client__Settings *sim_settings(const sim_client *c);
bool sim_blocks(const sim_client *c, const char *user);
bool sim_same_state(const sim_client *a, const sim_client *b);

const Client__Sent *sim_sent(const sim_op *op); /* the ack of a successful operation, or NULL */
const char *sim_chat(const sim_op *op);         /* the chat ID in the ack of `op`, or "" */
/* Returns the entry `seq` of the chat as the client first received it, or NULL if it has not arrived. */
const sim_got *sim_find(const sim_client *c, const char *chat, uint64_t seq);
/* Returns the events that `c` received since the last call, one per line, such as "message d:.. 1 ann hi". */
const char *sim_saw(sim_client *c);

/* ---- presence visibility (permit.c) ---- */
/* sim_may returns what `watcher` may see of `user` according to the stores. The result is SIM_MAY_UNSURE if a shard has
 * no leader or the user's slot is being moved. */
enum { SIM_MAY_ONLINE = 1, SIM_MAY_LAST_SEEN = 2, SIM_MAY_UNSURE = 4 };
unsigned sim_may(sim *s, const char *user, const char *watcher);
/* Returns true if the user hides their last-seen time from everyone. Such a user cannot see the last-seen times of
 * others. */
bool sim_hides_last_seen(sim *s, const char *user);
uint64_t sim_invisible_since(sim *s, const char *user); /* wall time at which the user became invisible, or 0 */
/* Reports a violation if the client received presence that it is not allowed to see. Call it for each user in each
 * presence frame. Set `online` if the frame shows a status or any state other than offline. last_seen_ms is 0 if the
 * frame has no last-seen time. */
void sim_check_presence(sim_client *c, const char *user, bool online, uint64_t last_seen_ms);

/* ---- push notifications ----
 * A simulated push node notifies a device some time after it receives the job, and responds some time after that. */
typedef struct sim_notification {
    char user[72], device[72]; /* IDs without the tenant */
    mesh_ms at;
    uint64_t number, upto;
    unsigned messages, chats, badge, unseen;
    bool test;
} sim_notification;
/* Returns the number of notifications sent so far, and points *rings_p at the array that holds them. */
size_t sim_notifications(const sim *s, const sim_notification **rings_p);
unsigned sim_notified(const sim *s, const char *user, const char *device); /* number of notifications */
const sim_notification *sim_last_notification(const sim *s, const char *user,
                                              const char *device); /* NULL if the device has not been notified */
/* Sets the result of all future push jobs. Only PUSH_SENT notifies the device. PUSH_HELD postpones the notification
 * until the wall time until_ms. */
void sim_push_verdict(sim *s, Mesh__PushVerdict verdict, const char *reason, uint64_t until_ms);
/* Sets the maximum delays until a push node notifies the device (ring_ms) and until it responds to the store
 * (answer_ms). MESH_NEVER skips that step. */
void sim_push_slow(sim *s, mesh_ms ring_ms, mesh_ms answer_ms);
void sim_push_poison(sim *s, const char *user); /* jobs for this user crash the push node; NULL turns this off */
sim_op *sim_register(sim_client *c, const char *token); /* a NULL token unregisters */

/* ---- webhooks ----
 * The simulated backend subscribes to all events and reports a violation if it sees a gap. */
typedef struct sim_hook_chat { /* what the backend received for one chat */
    char id[100];              /* chat ID without the tenant */
    uint64_t seq;              /* every entry up to this seq has been received */
    unsigned reads, reports, missed;
    bool after_stream; /* the entry `seq` belongs to a stream, so the next one may repeat its end without an event */
} sim_hook_chat;
sim_hook_chat *sim_hook_find(sim *s, const char *chat); /* borrowed until the next call */
void sim_hook_refuse(sim *s, unsigned of_100);          /* sets the percentage of calls that fail with status 500 */
unsigned sim_hook_calls(const sim *s);
unsigned sim_hook_repeats(const sim *s); /* number of duplicate events */
/* The simulated moderation backend rewrites messages with the text SIM_CHANGED and rejects those with the text
 * SIM_REFUSED. */
#define SIM_CHANGED "damn"
#define SIM_REFUSED "spam"
void sim_moderation_silent(sim *s, unsigned of_100); /* Sets the percentage of moderation calls that get no response. */
unsigned sim_moderation_calls(const sim *s);

/* Makes moderation calls and webhooks fail with status 500 for one tenant. With `hangs`, they time out instead, and so
 * do its push notifications. The name is borrowed; NULL ends the fault. */
void sim_break_tenant(sim *s, const char *tenant, bool hangs);

/* ---- single HTTP requests ---- */
typedef struct sim_call {
    uint64_t number;
    unsigned status; /* HTTP status; 0 until the response arrives, and stays 0 if the edge crashes */
    char *text;      /* the response body */
    struct sim_call *next;
} sim_call;
/* Sends POST /v1/<type>. Pass "" for no token. The result is valid until the simulation is destroyed. */
const sim_call *sim_call_post(sim *s, const char *edge, const char *type, const char *body, const char *token);

/* ---- backup and restore ---- */
/* Runs sim_settle and backs up all shards, replacing any earlier backup. Returns false if a slot is being moved or a
 * row is corrupt. */
bool sim_backup_make(sim *s);
/* Replaces one shard of the backup with that shard's current rows, as if the backup had copied this shard later than
 * the others. */
bool sim_backup_again(sim *s, uint32_t shard);
bool sim_backup_fits(sim *s); /* the backup's shards can be restored together, as `parley backup` checks at its end */
/* Restarts all nodes on data restored from the backup. Later changes are lost, and every client resyncs. Returns false
 * if there is no backup or a membership operation is in progress. Several shards start paused, and reconcile. */
bool sim_restore(sim *s);

/* ---- disasters (disaster.c) ---- */
/* Gives a stopped store an empty directory until sim_mount_at. `with_record` also takes the file next to it away. */
void sim_unmount_at(sim *s, const char *store, bool with_record);
void sim_mount_at(sim *s, const char *store);     /* the store must be stopped */
void sim_bootstrap_at(sim *s, const char *store); /* like `parley store bootstrap` for a stopped store */
/* Stops a store so that sim_restore leaves it out, or starts it again. */
void sim_away(sim *s, const char *store, bool away);
bool sim_is_away(sim *s, const char *node);
bool sim_is_stranger(sim *s, const char *store);      /* its directory has other data than its shard */
bool sim_is_outdated(sim *s, const char *store);      /* it runs, and has noticed that */
bool sim_has_durable_rows(sim *s, const char *store); /* kills the store, and looks at its disk */
void sim_rebuild(sim *s, const char *store); /* like `parley cluster rebuild-store`; needs sim_conf.has_operator */
void sim_heal_present(sim *s);               /* heals all faults, and starts every node that is not away */

/* ---- final checks ---- */
/* Heals all faults, starts all nodes, connects all clients and waits until everything is delivered. */
void sim_settle(sim *s);
void sim_check(sim *s); /* after sim_settle: verifies all guarantees as a client and reports violations */
/* Checks that replicas with the same applied index hold the same non-Raft rows. May be called at any time. */
void sim_check_replicas(sim *s);
/* After sim_settle: checks that the reference count of each message copy equals the number of inbox rows that reference
 * the copy. */
void sim_check_copies(sim *s);

#define SIM_EPOCH_MS 1000000
#define SIM_WALL_MS 1795305600000
#define SIM_TOKEN_KEY "a key for tests only, 32 bytes or more"

#endif
