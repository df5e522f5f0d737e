/* Prints what the operator must still do after a restore or salvage. docs/operations/which-restore.md has the same. */
#ifndef CMD_NEXT_STEPS_H
#define CMD_NEXT_STEPS_H

#include <stdio.h>

#include "mesh/conf/conf.h"

typedef struct cmd_next_steps {
    FILE *out;
    bool is_bootstrap; /* a shard starts again without its data */
    bool adopts;       /* the archiver may adopt the archive by itself */
    unsigned n;        /* printed so far */
} cmd_next_steps;

void cmd_next_steps_add(cmd_next_steps *steps, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Adds the steps for a cluster that has started with a new era. `conf` is NULL if the config is unknown. */
void cmd_next_steps_adopt(cmd_next_steps *steps, const mesh_conf *conf);

#endif
