/* mesh/link/link_priv.h: what mesh/link*.c share about one link. */
#ifndef MESH_LINK_PRIV_H
#define MESH_LINK_PRIV_H

#include "mesh/link/link.h"
#include "mesh/link/link_sock.h"
#include "mesh/msg/control.h"
#include "mesh/os_user.h"
#include "mesh/stats.h"
#include "mesh/table.h"

#define LINK_RID_MAX (MESH_NODE_NAME_MAX + 1 + 16 + 1 + 20) /* bytes of an identity, name.boot.number */
#define LINK_OLD_BOOTS 4                                    /* earlier boots that are remembered per peer */
#define LINK_DEED_ON 200                                    /* of a longer name, the audit log has the beginning */

typedef enum mesh_link_state {
    LINK_AWAY,  /* not up; this node waits for the peer's hello */
    LINK_HELLO, /* not up; this node dials and sends hellos until one is answered */
    LINK_UP,
    LINK_STATES
} mesh_link_state;

typedef struct mesh_link_wait { /* a frame that zmq has not taken yet, or one that has arrived */
    struct mesh_link_wait *next;
    zmq_msg_t frame;
    size_t size; /* with this struct */
    mesh_control control;
} mesh_link_wait;

typedef struct mesh_link_list {
    mesh_link_wait *first, *last;
    size_t bytes;
} mesh_link_list;

typedef struct mesh_link_deed {    /* what an operator does, for the audit log */
    char by[MESH_OS_USER_MAX + 1]; /* from the operator's hello */
    const char *action;            /* the last one that was logged; NULL: none yet */
    char on[LINK_DEED_ON];         /* on whom or what */
    const char *result;            /* the last one that was logged */
    uint64_t corr;                 /* of the request whose answer has not gone yet; 0: none */
} mesh_link_deed;

typedef struct mesh_link_peer {
    mesh_peer index;
    const mesh_node_conf *node;
    mesh_link_state state;
    bool dialed;
    bool connected;                     /* dialed: the handshake is done, a hello can be sent */
    bool broken;                        /* its connection is gone; the next tick lets the peer go down */
    uint64_t boot;                      /* from the peer's last hello */
    uint64_t socket_n;                  /* the number in the identity: it counts the dialer's sockets to the listener */
    char rid[LINK_RID_MAX + 1];         /* the dialer's identity */
    uint64_t old_boots[LINK_OLD_BOOTS]; /* earlier boots of the peer: their hellos are late and refused */
    unsigned n_old_boots;
    void *socket; /* DEALER; NULL: not dialed, or the socket could not be made */
    void *monitor;
    int fd, monitor_fd;
    mesh_ms received_at; /* when the last message came */
    mesh_ms next_ping;
    mesh_ms next_hello;
    mesh_ms dialed_at;  /* when the socket was made */
    mesh_link_list out; /* frames that zmq has not taken yet; those of control messages come first */
    mesh_link_list in;  /* frames that have arrived and wait for their turn */
    unsigned mixed;     /* of these, MESH_CONTROL_SOME */
    mesh_link_deed deed;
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
    LINK_STAT_DENIED,
    LINK_STAT_DROPPED_IN,
    LINK_STAT_DROPPED_OUT,
    LINK_STAT_WAITED,
    LINK_STAT_OVERFLOWS,
    LINK_STAT_UPS,
    LINK_STAT_DOWNS,
    LINK_STAT_PEERS_UP,
    LINK_STAT_BACKLOG,
    LINK_STATS
};

struct mesh_link {
    mesh_loop *loop; /* NULL: the owner drives the link by hand */
    const mesh_conf *conf;
    mesh_peer self;
    const mesh_node_conf *node;
    uint64_t boot;
    mesh_time began;
    mesh_link_handler handler;
    void *arg;
    mesh_link_keys keys;
    bool secure; /* the listener is under CURVE */
    void *listener;
    int listener_fd;
    mesh_link_peer *peers; /* by mesh_peer; those behind the nodes are never dialed */
    size_t n_nodes, n_peers;
    mesh_table *by_rid; /* rid -> mesh_link_peer that is up */
    bool urgent;        /* a peer is broken: the loop must tick before it sleeps */
    size_t backlog;     /* bytes that have arrived from all peers and wait for their turn */
    size_t next_peer;   /* whose turn it is */
    mesh_arena *arena;
    struct {
        Mesh__Msg *msg;
        mesh_slice packed;
    } * inbox; /* the messages of the frame that is being read */
    size_t inbox_cap;
    mesh_stats *stats;
};

/* ---- link_hello.c: is this peer the node that it claims to be? ---- */

/* Write the identity name.boot.number into rid, which has LINK_RID_MAX + 1 bytes. */
void mesh_link_rid(char *rid, const char *name, uint64_t boot, uint64_t number);
/* May a connection of `user` (NULL: inproc) speak for the node with this name? */
bool mesh_link_hello_is(const mesh_link *link, const char *user, const char *name);
/* Judge a hello that came to our listener. rid: the sender's identity; user: the node whose key the connection has,
 * NULL: inproc. Returns the peer that says hello, and the number in its identity. NULL: refused, counted and logged.
 * An operator's commands are told apart by their boots: each is a peer of its own. */
mesh_link_peer *mesh_link_hello_inbound(mesh_link *link, const char *rid, const char *user,
                                        const Mesh__NodeHello *hello, uint64_t *number_p);
/* Do this node and the sender of hello have a version of node links in common? */
bool mesh_link_hello_versions_meet(const Mesh__NodeHello *hello);
/* Judge the hello with which a dialed peer answers. False: refused, counted and logged. */
bool mesh_link_hello_answer(mesh_link *link, const mesh_link_peer *peer, const Mesh__NodeHello *hello);

/* ---- link_list.c: frames that wait ---- */

/* Take frame, and put it behind all that wait; before: behind those of control messages only. */
void mesh_link_list_put(mesh_link_list *list, zmq_msg_t *frame, mesh_control control, bool before);
/* Take the first frame out; it is yours, to be closed. The list must not be empty. */
mesh_control mesh_link_list_take(mesh_link_list *list, zmq_msg_t *frame);
void mesh_link_list_clear(mesh_link_list *list);

/* ---- link_backlog.c: frames that have arrived and wait for their turn ---- */

void mesh_link_backlog_put(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame, mesh_control control);
mesh_link_peer *mesh_link_backlog_next(mesh_link *link); /* a peer with a waiting frame, each in turn; NULL: none */
/* Take the peer's next frame out; it is yours, to be closed. One must wait. */
void mesh_link_backlog_take(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame);
void mesh_link_backlog_clear(mesh_link *link, mesh_link_peer *peer);

/* ---- link_queue.c: frames on their way out to one peer ---- */

/* Send frame, which is taken, behind the frames that already wait. The peer becomes broken when its connection is gone
 * or its queue is full. */
void mesh_link_queue_put(mesh_link *link, mesh_link_peer *peer, zmq_msg_t *frame);
void mesh_link_queue_flush(mesh_link *link, mesh_link_peer *peer); /* try the waiting frames again */

/* ---- link_audit.c: what operators do at this node, for the log ---- */

/* Log this message of an operator, if it does something, or reads what people have written. */
void mesh_link_audit_asked(mesh_link_peer *peer, const Mesh__Msg *msg);
/* Log the result, if the answer is in this frame to an operator. */
void mesh_link_audit_answered(mesh_link *link, mesh_link_peer *peer, mesh_slice frame);

/* ---- link_peer.c: up, down, and the messages between two links ---- */

void mesh_link_peer_send(mesh_link *link, mesh_link_peer *peer, const Mesh__Msg *msg);
void mesh_link_peer_send_hello(mesh_link *link, mesh_link_peer *peer);
void mesh_link_peer_redial(mesh_link *link, mesh_link_peer *peer, mesh_time now); /* with a new socket and identity */
void mesh_link_peer_hang_up(mesh_link *link, mesh_link_peer *peer, int linger_ms);

void mesh_link_peer_down(mesh_link *link, mesh_link_peer *peer, mesh_time now, const char *reason);
/* Take a hello. dialed: the peer that we dialed and that answers; NULL: the hello came to our listener, from rid and
 * user as in mesh_link_hello_inbound. Returns the peer if it is up now, else NULL. */
mesh_link_peer *mesh_link_peer_take_hello(mesh_link *link, mesh_link_peer *dialed, const char *rid, const char *user,
                                          const Mesh__NodeHello *hello, mesh_time now);

#endif
