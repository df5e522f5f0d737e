/* Time zone support for quiet hours: returns the UTC offset of an IANA time zone at a given time.
 *
 * The C library converts only for the process's own zone, so this module reads the system's TZif files itself. It uses
 * their transition table, and the TZ rule in the footer for later times.
 *
 * References: RFC 9636 (TZif); the POSIX TZ environment variable. */
#ifndef PUSH_ZONE_H
#define PUSH_ZONE_H

#include <stdint.h>

#include "mesh/base/buf.h"
#include "mesh/base/err.h"

#define PUSH_ZONE_NAME_MAX 64
#define PUSH_ZONE_FILE_MAX (64u * 1024)
#define PUSH_ZONE_INDEX_MAX (1u << 20) /* maximum size of tzdata.zi, the file that lists the zone aliases */
#define PUSH_ZONE_TIMES_MAX 2000       /* transitions per file; the largest zone has about 250 */
#define PUSH_ZONES_MAX 1000            /* cache capacity; there are about 600 zone names */

typedef struct push_zone push_zone;

/* Parses the contents of a TZif file. If it is invalid, returns MESH_MALFORMED and leaves *zone_p unchanged. */
mesh_err push_zone_parse(mesh_slice file, push_zone **zone_p);
void push_zone_destroy(push_zone **zone_p);
/* Returns the zone's offset from UTC in seconds at the Unix time `utc`. A NULL zone means UTC. */
int32_t push_zone_offset(const push_zone *zone, int64_t utc);

/* A cache of the zones in one directory. */
typedef struct push_zones push_zones;
push_zones *push_zones_new(const char *dir);
void push_zones_destroy(push_zones **zones_p);
/* Returns the zone with a name such as "Europe/Berlin"; the cache owns the zone. Returns NULL, which means UTC, if the
 * name is empty or invalid. If the zone's file is missing or corrupt, logs a warning, returns NULL and caches the
 * failure. */
const push_zone *push_zones_get(push_zones *zones, const char *name);

#endif
