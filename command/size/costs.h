/* The unit costs (CPU, memory, disk and network use per message or connection) from which `parley size` calculates a
 * deployment. costs.json has their values, and docs/operations/capacity-planning.md the method for each. */
#ifndef SIZE_COSTS_H
#define SIZE_COSTS_H

#include <stdbool.h>
#include <stddef.h>

#include "mesh/base/buf.h"

#define SIZE_POINTS_MAX 16
#define SIZE_ERROR_MAX 160

typedef enum size_role { SIZE_EDGE, SIZE_ROUTER, SIZE_LEADER, SIZE_FOLLOWER, SIZE_ROLES } size_role;
extern const char *const size_costs_roles[SIZE_ROLES];

typedef struct size_point {
    double rate;  /* the node's share of the cluster's messages per second */
    double cores; /* CPU use at that rate, without the cost of links and sockets */
} size_point;

/* The costs of one node. */
typedef struct size_role_costs {
    size_point points[SIZE_POINTS_MAX]; /* at least one, by ascending rate */
    size_t n_points;
    double link_cores, socket_cores; /* CPU cost of one idle link to another node, and of one idle client connection */
    double base_bytes, socket_bytes; /* memory of an empty node; memory per client connection */
    double message_bytes;            /* memory added per message, up to buffer_bytes */
    double buffer_bytes;             /* memory of the node's buffers once they are full */
    double network_bytes;            /* bytes sent and received per message */
    double cross_shard_factor;       /* multiplies the work of a message whose inboxes are on other shards */
} size_role_costs;

/* What TLS adds to the costs of an edge. */
typedef struct size_tls_costs {
    double message_cpu_factor, socket_cpu_factor; /* multiply the points and socket_cores */
    double socket_bytes, network_bytes;           /* are added */
} size_tls_costs;

/* What it costs that a router's traffic is spread over many links. Estimates, checked with simulated cores. */
typedef struct size_link_costs {
    /* Frames per message between edges and routers, and between routers and leaders, if no two messages share one. */
    double edge_frames, store_frames;
    double frame_seconds; /* CPU time of one frame, at each end */
} size_link_costs;

/* The disk reads of one visit, if the data is not in memory. A follower reads only what the visit's writes need. */
typedef struct size_reads {
    double leader, follower;
} size_reads;

/* Sizes are in one replica, except those of cold storage and the archive. */
typedef struct size_storage_costs {
    double untimed_bytes;               /* added to a local message whose ID does not contain its time */
    double chat_bytes;                  /* of a direct chat, without its messages */
    double search_bytes;                /* of a search filter, per message that it covers */
    double block_bytes;                 /* of the row that a cold block or a filter pack leaves */
    double hash_bytes;                  /* that a cold message leaves if its ID does not contain its time */
    double cold_bytes, cold_body_bytes; /* of a message in cold storage; mean body of the measured messages */
    double index_share;                 /* memory of an open table, per byte of its file */
    double row_factor;                  /* uncompressed keys and values, as in a snapshot, per byte of the tables */
    size_reads returning_device;        /* in a file: visit_reads and follower_visit_reads */
    size_reads new_device;              /* in a file: new_visit_reads and follower_new_visit_reads */
    double archive_bytes;               /* of archived log per message */
    double purge_byte_seconds; /* CPU time per byte that a purge writes; the built-in one, if a file has none */
} size_storage_costs;

typedef struct size_costs {
    char source[200]; /* describes the hardware and the cluster on which the costs were measured */
    size_role_costs roles[SIZE_ROLES];
    double body_bytes;                          /* mean size of the measured messages */
    double disk_message_bytes, disk_user_bytes; /* in one replica */
    size_storage_costs storage;                 /* the built-in ones, if a file has none */
    size_link_costs links;                      /* likewise */
    bool has_tls;                               /* the TLS costs are optional in a file */
    size_tls_costs tls;
} size_costs;

mesh_slice size_costs_default(void); /* the text of costs.json */
/* Parses a costs file. Returns false and writes the reason to `error` if the file is invalid. */
bool size_costs_parse(mesh_slice json, size_costs *out, char error[SIZE_ERROR_MAX]);

#endif
