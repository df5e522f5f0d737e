/* edge/zones.h: the names of all time zones. edge/serve.c reads them when it starts, because the core reads no files.
 */
#ifndef EDGE_ZONES_H
#define EDGE_ZONES_H

#include "mesh/table.h"

#define EDGE_ZONES_FILE "/usr/share/zoneinfo/tzdata.zi"
#define EDGE_ZONES_FILE_MAX (1u << 20) /* bytes; it has 110,000 */

typedef struct edge_zones {
    mesh_buf text;
    mesh_table *names; /* NULL: the file is not there, or has none */
} edge_zones;

/* Source: zic(8). A zone is a line "Z NAME ...", another name for one is "L ZONE NAME". */
void edge_zones_open(edge_zones *zones, const char *path);
void edge_zones_close(edge_zones *zones);

#endif
