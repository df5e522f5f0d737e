/* Looks for damage in the bases and the log of an archive, and finds the times that it can restore. */
#ifndef CMD_VERIFY_H
#define CMD_VERIFY_H

#include "command/archive/rebuild.h"

typedef struct cmd_verify_window { /* a span of time in which a shard can be restored */
    uint64_t from_ms, to_ms;
    uint64_t bases, compared; /* `compared` of them were reproduced from the one before */
    uint64_t base_bytes, log_bytes;
    bool is_superseded; /* it ends at a gap or an adoption */
} cmd_verify_window;

typedef struct cmd_verify {
    cmd_catalog *catalog;
    /* Objects whose number is `phase` modulo `one_in` are read. With 1, all are, and with 0, only the listings. */
    unsigned one_in, phase;
    /* If set, is called with the time of each window's first base, and returns where to replay it. That checks every
     * later base and the segments in cold.dir. NULL from it is an error that it has explained. */
    cmd_rebuild *(*replay)(void *arg, uint64_t from_ms);
    void (*damaged)(void *arg, const char *what);
    void (*window)(void *arg, const cmd_verify_window *window); /* may be NULL */
    void *arg;
} cmd_verify;

/* Errors: MESH_IO, MESH_CLOSED. Damage is none. */
MESH_MUST mesh_err cmd_verify_shard(const cmd_verify *verify, uint32_t shard);

#endif
