/* Finds the slow nodes of a cluster in their metrics. These warnings change no exit status: health checks use that, and
 * a restart would not help. Performs no I/O. */
#ifndef CMD_SLOWNESS_H
#define CMD_SLOWNESS_H

#include "mesh/conf/conf.h"

#define CMD_SLOWNESS_LINK_MS 100
#define CMD_SLOWNESS_MODERATION_MS 500
#define CMD_SLOWNESS_IO_S 1
#define CMD_SLOWNESS_SYNC_MS 250
#define CMD_SLOWNESS_CPU_PERCENT 50

typedef struct cmd_slowness_link {
    mesh_peer from, to;   /* from < to */
    double round_trip_ms; /* the lower one, if both ends report it */
    double excess_ms;     /* the part of it that the distance between two regions does not explain */
} cmd_slowness_link;

typedef struct cmd_slowness {
    cmd_slowness_link *links; /* all measured links, sorted */
    size_t n_links, links_cap;
    char **warnings; /* one line each, which starts with a node's name */
    size_t n_warnings, warnings_cap;
} cmd_slowness;

/* `texts` holds the metrics of each node in the config, or NULL for a node that did not respond. */
void cmd_slowness_init(cmd_slowness *slowness, const mesh_conf *conf, const char *const *texts);
void cmd_slowness_fini(cmd_slowness *slowness);

#endif
