/* The options and the result of an extraction (command/archive/extract.h). */
#ifndef CMD_EXTRACT_STATE_H
#define CMD_EXTRACT_STATE_H

#include "mesh/conf/conf.h"

#define CMD_EXTRACT_EARLIER_CONF "earlier.conf" /* in the backup: the config that was the newest at at_ms, if any */

typedef struct cmd_extract_report { /* plain data, so that it can be saved */
    uint64_t reached_ms;
    size_t n_undone;
    bool has_list;         /* there is a list of undone removals */
    bool has_later_gap;    /* the list ends there */
    bool has_later_damage; /* likewise */
    bool adopts;           /* the restored cluster may adopt the archive by itself */
} cmd_extract_report;

typedef struct cmd_extract {
    /* Set by cmd_extract_parse. */
    mesh_conf *conf; /* has only the settings backup.*; NULL without --archive */
    uint64_t at_ms;  /* 0 for the latest time */
    size_t jobs;
    /* Set by the caller. */
    const char *dir;            /* for the backup; the work of an interrupted extraction there is continued */
    const char *data;           /* receives the list of undone removals */
    const char *const *backups; /* the shards of these backups are left out */
    size_t n_backups;
    bool may_adopt;
    /* The result. */
    bool has_begun; /* `dir` has work that is worth keeping after a failure */
    cmd_extract_report report;
    uint64_t fingerprints[MESH_NODES_MAX]; /* by shard, if report.adopts is set (command/archive/adopt.h) */
} cmd_extract;

#endif
