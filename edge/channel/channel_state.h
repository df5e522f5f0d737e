/* The watched channels of an edge and their viewers. */
#ifndef EDGE_CHANNEL_STATE_H
#define EDGE_CHANNEL_STATE_H

#include "edge/session/ctx.h"

#define EDGE_CHANNEL_REACTED_MAX 20 /* posts per channel whose reaction counts are tracked */

typedef enum edge_viewer_state {
    EDGE_VIEWER_JOINING,  /* needs a permission check, and receives no posts until then */
    EDGE_VIEWER_CHECKING, /* a JOINING viewer whose check is in flight */
    EDGE_VIEWER_ACTIVE,
    EDGE_VIEWER_HELD,       /* was ACTIVE and needs another check; the channel's posts wait for it */
    EDGE_VIEWER_RECHECKING, /* a HELD viewer whose check is in flight */
    EDGE_VIEWER_STATES
} edge_viewer_state;

typedef struct edge_viewer {      /* one session that has one chat in focus */
    struct edge_channel *channel; /* NULL if the viewer is not watching */
    edge_session *session;
    edge_viewer_state state;
    uint64_t known;  /* before the first event: the seq that the client already has; otherwise 0 */
    bool in_channel; /* the chat was a channel at the last read */
    TAILQ_ENTRY(edge_viewer) link;
} edge_viewer;

/* Called when viewer->in_channel has changed. It must not end the viewer. */
typedef void edge_viewer_changed(edge_core *core, edge_viewer *viewer);

typedef enum edge_channel_phase {
    EDGE_CHANNEL_READY, /* to be read as soon as possible */
    EDGE_CHANNEL_READING,
    EDGE_CHANNEL_IDLE,
    EDGE_CHANNEL_PAUSED, /* the last read failed */
    EDGE_CHANNEL_PHASES
} edge_channel_phase;

typedef struct edge_channel {
    TAILQ_HEAD(edge_viewer_list, edge_viewer) viewers[EDGE_VIEWER_STATES];
    size_t n_viewers;
    edge_channel_phase phase;
    mesh_ms due; /* when the phase ends */
    TAILQ_ENTRY(edge_channel) link;
    uint64_t corr;                /* correlation ID of the read in flight */
    mesh_peer router;             /* the router of the last read */
    mesh_peer followed;           /* the router that last received Follow, or MESH_NO_PEER */
    mesh_ms follow_at, counts_at; /* when to renew Follow, and when to read the counts again */

    bool known;           /* the store has confirmed that the chat is a channel; the fields below are then valid */
    uint64_t seq;         /* the last entry sent to the viewers */
    uint64_t head;        /* the last entry that is known to exist */
    uint64_t removals;    /* the last removal applied to the viewers */
    uint64_t checked_seq; /* entries up to this seq need no further check of all viewers */
    uint32_t member_count;
    struct edge_channel_reacted {
        uint64_t seq, digest;
    } reacted[EDGE_CHANNEL_REACTED_MAX]; /* the reaction counts last sent; unused items are zero */
    char chat[];
} edge_channel;

typedef struct edge_channels {
    mesh_table *by_chat;                                    /* owns the channels */
    mesh_table *by_corr;                                    /* the channels in phase READING */
    TAILQ_HEAD(, edge_channel) phases[EDGE_CHANNEL_PHASES]; /* each list is ordered by `due` */
    size_t n_viewers;
    edge_viewer_changed *on_change;
} edge_channels;

void edge_viewer_move(edge_viewer *viewer, edge_viewer_state to);
void edge_viewer_move_all(edge_channel *channel, edge_viewer_state from, edge_viewer_state to);
void edge_viewer_remove(edge_core *core, edge_viewer *viewer); /* leaves an empty channel allocated */
void edge_viewer_set_in_channel(edge_core *core, edge_viewer *viewer, bool in_channel);

#endif
