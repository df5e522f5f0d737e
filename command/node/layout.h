/* Places the nodes of a new cluster on the hosts of `parley init --hosts`. Performs no I/O, except to print errors. */
#ifndef CMD_LAYOUT_H
#define CMD_LAYOUT_H

#include "mesh/conf/conf.h"

#define CMD_LAYOUT_HOSTS_MAX 64
#define CMD_LAYOUT_ADDRESS_MAX 100 /* leaves room for the scheme and the port in a node's endpoint */

typedef struct cmd_layout_host {
    char address[CMD_LAYOUT_ADDRESS_MAX + 1]; /* host name or IP address, without brackets */
    char zone[MESH_NODE_NAME_MAX + 1];
    unsigned zone_index; /* zones are numbered from 0, in order of appearance */
} cmd_layout_host;

typedef struct cmd_layout {
    cmd_layout_host hosts[CMD_LAYOUT_HOSTS_MAX];
    unsigned n_hosts;
    unsigned n_zones;
    bool has_regions; /* each zone is also a region */
} cmd_layout;

/* Parses a comma-separated list of ADDRESS or ADDRESS@ZONE. Without zones, each host is a zone of its own. Returns
 * false after printing an error. */
bool cmd_layout_parse(const char *text, cmd_layout *layout);

/* Like cmd_layout_parse, for a list of ADDRESS@REGION with at least three regions. Reorders the hosts, so that the
 * first host of every region precedes the second host of any. */
bool cmd_layout_parse_regions(const char *text, cmd_layout *layout);

/* Returns the host for node number `index` (from 0) of a role. Edges and routers are assigned to the hosts round-robin.
 * Stores and push nodes are assigned round-robin first to a zone, and then to a host in that zone. With regions, every
 * shard has its `replicas` stores in the regions of the first `replicas` hosts. */
const cmd_layout_host *cmd_layout_place(const cmd_layout *layout, const char *role, unsigned index, unsigned replicas);

/* Returns the number of home regions, which are those of the first hosts. Each has a store of every shard. */
unsigned cmd_layout_homes(const cmd_layout *layout, unsigned replicas);

/* Checks that each shard has its replicas on different hosts and survives the loss of a zone. Returns false after
 * printing an error. */
bool cmd_layout_check(const cmd_layout *layout, unsigned shards, unsigned replicas);

bool cmd_layout_has_ipv6(const cmd_layout *layout); /* true if any host is an IPv6 address */

#endif
