/* The set of valid time zone names. edge/serve.c loads it at startup, because the core does no file I/O. */
#ifndef EDGE_TIMEZONES_H
#define EDGE_TIMEZONES_H

#include "mesh/base/table.h"

#define EDGE_TIMEZONES_FILE "tzdata.zi"    /* in the directory of the time zones */
#define EDGE_TIMEZONES_FILE_MAX (1u << 20) /* maximum file size in bytes; the actual file has about 110,000 */

typedef struct edge_timezones {
    mesh_buf text;
    mesh_table *names; /* NULL if the file is missing or defines no zones */
} edge_timezones;

/* Loads the names from a file in zic(8) format: "Z NAME ..." defines a zone, and "L ZONE NAME" an alias. */
void edge_timezones_open(edge_timezones *zones, const char *path);
void edge_timezones_close(edge_timezones *zones);

#endif
