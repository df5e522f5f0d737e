/* edge/common/timezones.h: the names of all time zones. edge/serve.c reads them when it starts, because the core reads
 * no files.
 */
#ifndef EDGE_TIMEZONES_H
#define EDGE_TIMEZONES_H

#include "mesh/table.h"

#define EDGE_TIMEZONES_FILE "/usr/share/zoneinfo/tzdata.zi"
#define EDGE_TIMEZONES_FILE_MAX (1u << 20) /* bytes; it has 110,000 */

typedef struct edge_timezones {
    mesh_buf text;
    mesh_table *names; /* NULL: the file is not there, or has none */
} edge_timezones;

/* Source: zic(8). A zone is a line "Z NAME ...", another name for one is "L ZONE NAME". */
void edge_timezones_open(edge_timezones *zones, const char *path);
void edge_timezones_close(edge_timezones *zones);

#endif
