/* The unit costs (CPU, memory, disk and network use per message or connection) from which `parley size` calculates a
 * deployment. scripts/size/run.mjs measures them. */
#ifndef SIZE_COSTS_H
#define SIZE_COSTS_H

#include <stdbool.h>
#include <stddef.h>

#include "mesh/buf.h"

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
} size_role_costs;

/* What TLS adds to the costs of an edge. */
typedef struct size_tls_costs {
    double message_cpu_factor, socket_cpu_factor; /* multiply the points and socket_cores */
    double socket_bytes, network_bytes;           /* are added */
} size_tls_costs;

typedef struct size_costs {
    char source[200]; /* describes the hardware and the cluster on which the costs were measured */
    size_role_costs roles[SIZE_ROLES];
    double body_bytes;                          /* mean size of the measured messages */
    double disk_message_bytes, disk_user_bytes; /* in one replica */
    bool has_tls;                               /* the TLS costs are optional in a file */
    size_tls_costs tls;
} size_costs;

mesh_slice size_costs_default(void); /* the text of costs.json */
/* Parses a costs file. Returns false and writes the reason to `error` if the file is invalid. */
bool size_costs_parse(mesh_slice json, size_costs *out, char error[SIZE_ERROR_MAX]);

#endif
