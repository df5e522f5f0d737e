/* State of a link and its peers, and the functions shared within mesh/link/. */
#ifndef MESH_LINK_PRIV_H
#define MESH_LINK_PRIV_H

#include "mesh/base/table.h"
#include "mesh/link/link.h"
#include "mesh/link/link_sock.h"
#include "mesh/msg/control.h"
#include "mesh/os/cpu_wait.h"
#include "mesh/os/os_user.h"
#include "mesh/os/stats.h"

/* Maximum length of a ZeroMQ routing ID, which has the form <node name>.<boot ID>.<socket number>. */
#define LINK_RID_MAX (MESH_NODE_NAME_MAX + 1 + 16 + 1 + 20)
/* A peer gets a new boot ID on each restart. This many old IDs are remembered, to reject delayed hellos. */
#define LINK_OLD_BOOTS 4
#define LINK_AUDIT_TARGET_MAX 200 /* longer targets are truncated in the audit log */
#define LINK_MEASURE_MS 4000      /* each end pings at least this often, to measure the round-trip time */
#define LINK_ROUND_TRIPS 3
/* The distance to another region is the shortest round trip in this period and the previous one. */
#define LINK_DISTANCE_PERIOD_US (300 * UINT64_C(1000000))

typedef enum mesh_link_state {
    LINK_DOWN,  /* down; waiting for the peer's hello */
    LINK_HELLO, /* down; dialing and sending hellos until the peer responds */
    LINK_UP,
    LINK_STATES
} mesh_link_state;

typedef struct mesh_link_queued_frame { /* a queued frame, outgoing or incoming */
    struct mesh_link_queued_frame *next;
    zmq_msg_t frame;
    size_t size; /* bytes, including this struct */
    bool is_control;
    mesh_ms received_at; /* of an incoming frame */
} mesh_link_queued_frame;

typedef struct mesh_link_list {
    mesh_link_queued_frame *first, *last;
    size_t bytes;
} mesh_link_list;

typedef struct mesh_link_audit_entry { /* an operator's latest action, for the audit log */
    char by[MESH_OS_USER_MAX + 1];     /* user@host from the operator's hello */
    const char *action;                /* last logged action; NULL if none */
    char on[LINK_AUDIT_TARGET_MAX];    /* target of the action */
    const char *result;                /* last logged result */
    uint64_t corr;                     /* correlation ID of the unanswered request; 0 if none */
} mesh_link_audit_entry;

typedef struct mesh_link_peer {
    mesh_peer index;
    const mesh_node_conf *node;
    mesh_link_state state;
    bool dialed;
    /* only for peers that we dial: the transport handshake is done, so a hello can be sent */
    bool connected;
    bool broken;                   /* the connection is lost; the next tick takes the peer down */
    bool closed;                   /* see mesh_link_was_closed */
    uint64_t boot;                 /* boot ID from the peer's last hello */
    uint32_t level, cluster_level; /* from the peer's last hello */
    bool is_outdated;              /* see mesh_link_is_outdated */
    /* Last part of the routing ID `rid`. The node that dials increments this number for each new socket. */
    uint64_t socket_n;
    uint64_t attempt;           /* selects the address and key of the next dial */
    char rid[LINK_RID_MAX + 1]; /* ZeroMQ routing ID (identity) of the node that dialed this connection */
    struct {
        uint64_t boot, socket_n;
    } old_boots[LINK_OLD_BOOTS]; /* the last identities of the processes that had this peer's name before */
    unsigned n_old_boots;
    uint64_t started_ms; /* from the peer's last hello */
    /* A second process with this peer's name, whose hellos are rejected, and the time of the first one. */
    uint64_t rival_boot;
    mesh_ms rival_at;
    bool rival_logged;
    char address[MESH_LINK_DNS_ENDPOINT_SIZE]; /* the numeric endpoint of `socket`; empty if the name is unresolved */
    mesh_ms resolve_at;                        /* when to check the name again, while not connected */
    mesh_link_sock *socket;                    /* DEALER; NULL if the peer is not dialed or socket creation failed */
    mesh_ms received_at;                       /* time of the last received message */
    mesh_ms next_ping;
    bool sent;                                 /* ZeroMQ has accepted a frame since next_ping was set */
    mesh_ms measure_at;                        /* from this time on, a ping is due even if other frames were sent */
    uint64_t round_trips_us[LINK_ROUND_TRIPS]; /* a ring */
    size_t n_round_trips;                      /* since the peer came up */
    uint64_t shortest_us[2], period_end_us;    /* for a peer in another region; the current period is first */
    mesh_ms next_hello;
    mesh_ms down_at;    /* time at which the state became LINK_HELLO */
    mesh_ms dialed_at;  /* time at which the socket was created */
    mesh_link_list out; /* send queue, with control frames first */
    mesh_link_list in;  /* received frames waiting to be handled */
    mesh_link_audit_entry audit;
} mesh_link_peer;

enum {
    LINK_STAT_FRAMES_IN,
    LINK_STAT_FRAMES_OUT,
    LINK_STAT_MSGS_IN,
    LINK_STAT_MSGS_OUT,
    LINK_STAT_BYTES_IN,
    LINK_STAT_BYTES_OUT,
    LINK_STAT_MALFORMED,
    LINK_STAT_REFUSED_KEY,
    LINK_STAT_REFUSED_NAME,
    LINK_STAT_REFUSED_CLUSTER,
    LINK_STAT_REFUSED_VERSION,
    LINK_STAT_REFUSED_LATE,
    LINK_STAT_REFUSED_FULL,
    LINK_STAT_DUPLICATES,
    LINK_STAT_DENIED,
    LINK_STAT_DROPPED_IN,
    LINK_STAT_DROPPED_OUT,
    LINK_STAT_WAITED,
    LINK_STAT_OVERFLOWS,
    LINK_STAT_UPS,
    LINK_STAT_DOWNS,
    LINK_STAT_NODE_DOWNS,
    LINK_STAT_PEERS_UP,
    LINK_STAT_BACKLOG,
    LINK_STATS
};

struct mesh_link {
    mesh_loop *loop; /* NULL if the caller runs the receive and tick functions itself */
    const mesh_conf *conf;
    mesh_peer self;
    const mesh_node_conf *node;
    uint64_t boot;
    uint32_t min_level; /* nodes below this feature level are rejected */
    mesh_time began;
    mesh_link_handler handler;
    void *arg;
    mesh_link_keys keys;
    bool secure; /* the listener uses CURVE */
    mesh_link_sock *listener;
    /* Indexed by mesh_peer. Includes extra entries that let an operator run several commands at once
     * (mesh_conf_peers). */
    mesh_link_peer *peers;
    size_t n_nodes, n_peers;
    /* Index of the first extra entry in `peers`. If several `parley` commands connect with the same operator key, each
     * additional command gets an extra entry. The entries from n_nodes up to first_extra are for nodes added later. */
    size_t first_extra;
    mesh_table *by_rid;        /* identity -> mesh_link_peer, for peers that are up */
    bool urgent;               /* a connection broke, so call mesh_link_tick before the loop sleeps */
    size_t backlog;            /* total bytes in the peers' `in` lists */
    size_t next_peer;          /* index of the peer whose backlog is served next (round-robin) */
    mesh_distances *distances; /* may be NULL */
    mesh_ms waited_ms;         /* see mesh_link_waited_ms */
    mesh_arena *arena;
    struct {
        Mesh__Msg *msg;
        mesh_slice packed;
    } * inbox; /* unpacked messages of the current frame */
    size_t inbox_cap;
    mesh_stats *stats;
    mesh_cpu_wait cpu_wait;
};

/* Returns the index of the peer after peer i, skipping the reserved entries, or n_peers after the last one. */
static inline size_t mesh_link_after(const mesh_link *link, size_t i)
{
    return i + 1 == link->n_nodes ? link->first_extra : i + 1;
}

/* ---- link_reload.c: adding nodes at run time ---- */

/* Handles `parley cluster reload` if msg is that command and is addressed to this node. Otherwise returns false. */
bool mesh_link_reload_command(mesh_link *link, const mesh_link_peer *peer, const Mesh__Msg *msg, mesh_time now);

/* ---- link_hello.c: handshake validation ---- */

bool mesh_link_hello_may_dial(const mesh_link *link, mesh_peer from, mesh_peer to);
/* Writes the identity name.boot.number to rid, which must hold LINK_RID_MAX + 1 bytes. */
void mesh_link_rid(char *rid, const char *name, uint64_t boot, uint64_t number);
/* Returns true if a connection authenticated as `user` (NULL for inproc) may act as the node `name`. */
bool mesh_link_hello_is(const mesh_link *link, const char *user, const char *name);
/* Validates a hello that arrived on the listening socket. `rid` is the sender's routing ID (name.boot.number). `user`
 * is the node that owns the connection's key, or NULL for inproc. Returns the peer and stores the last part of `rid` in
 * *number_p. A rejected hello is counted and logged, and the result is NULL. If an operator runs several `parley`
 * commands at once, each gets its own peer. */
mesh_link_peer *mesh_link_hello_inbound(mesh_link *link, const char *rid, const char *user,
                                        const Mesh__NodeHello *hello, uint64_t *number_p);
/* Returns true if this node and the sender of hello support a common node protocol version. */
bool mesh_link_hello_is_compatible(const Mesh__NodeHello *hello);
bool mesh_link_hello_is_outdated(const Mesh__NodeHello *hello); /* its release is older than the previous one */
/* Validates the hello with which a dialed peer responds. If the hello is rejected, counts and logs it and returns
 * false. */
bool mesh_link_hello_answer(mesh_link *link, const mesh_link_peer *peer, const Mesh__NodeHello *hello);

/* ---- link_ping.c: round-trip times ---- */

void mesh_link_ping_send(mesh_link *link, mesh_link_peer *peer, mesh_time now);
void mesh_link_ping_handle_pong(mesh_link *link, mesh_link_peer *peer, const Mesh__NodePong *pong);
void mesh_link_ping_print_stats(const mesh_link *link, const char *node, mesh_buf *out);

/* ---- link_list.c: frame lists ---- */

/* Takes ownership of `frame` and appends it to the list. A control frame is instead inserted ahead of the ordinary
 * frames, but behind the other control frames. */
void mesh_link_list_put(mesh_link_list *list, zmq_msg_t *frame, bool is_control);
/* Removes the first frame, which the caller must close. The list must not be empty. */
void mesh_link_list_take(mesh_link_list *list, zmq_msg_t *frame);
void mesh_link_list_clear(mesh_link_list *list);

/* ---- link_backlog.c: received frames waiting to be handled ---- */

void mesh_link_backlog_put(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame);
mesh_link_peer *mesh_link_backlog_next(mesh_link *link); /* next peer with a frame, round-robin; NULL if none */
/* Removes the peer's next frame, which the caller must close. The peer must have one. */
void mesh_link_backlog_take(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame);
void mesh_link_backlog_clear(mesh_link *link, mesh_link_peer *peer);

/* ---- link_queue.c: per-peer send queue ---- */

/* Takes ownership of frame and sends it after any queued frames. Marks the peer as broken if its connection is lost or
 * its queue is full. */
void mesh_link_queue_put(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame);
void mesh_link_queue_flush(mesh_link *link, mesh_link_peer *peer); /* retries the queued frames */

/* ---- link_audit.c: audit log of operator actions ---- */

/* Logs an operator's request if it changes something or reads user content. */
void mesh_link_audit_asked(mesh_link_peer *peer, const Mesh__Msg *msg);
/* Call this for a frame that is sent to an operator. If it contains the response to the request that
 * mesh_link_audit_asked logged, writes the result to the audit log. */
void mesh_link_audit_answered(mesh_link *link, mesh_link_peer *peer, mesh_slice frame);

/* ---- link_peer.c: peer state machine and link-level messages ---- */

void mesh_link_peer_send(mesh_link *link, mesh_link_peer *peer, const Mesh__Msg *msg);
void mesh_link_peer_send_hello(mesh_link *link, mesh_link_peer *peer);
void mesh_link_peer_redial(mesh_link *link, mesh_link_peer *peer, mesh_time now); /* with a new socket and identity */
/* Returns true if the peer's host name has an address, and it is not the one that is being dialed. */
bool mesh_link_peer_has_moved(mesh_link_peer *peer, mesh_time now);
/* Handles a message from a dialed peer that has not accepted the hello. */
void mesh_link_peer_rejected(const mesh_link *link, const mesh_link_peer *peer, const Mesh__Msg *msg);

void mesh_link_peer_down(mesh_link *link, mesh_link_peer *peer, mesh_time now, const char *reason);
/* Handles a hello. Returns the peer if it is now up, and NULL otherwise. If this node opened the connection, `dialed`
 * is the peer that responded. If the hello arrived on the listening socket, `dialed` is NULL, and `rid` and `user` are
 * as in mesh_link_hello_inbound. */
mesh_link_peer *mesh_link_peer_handle_hello(mesh_link *link, mesh_link_peer *dialed, const char *rid, const char *user,
                                            const Mesh__NodeHello *hello, mesh_time now);

#endif
