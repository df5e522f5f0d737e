/* Parses the value of the option --at, and formats times so that it accepts them. */
#ifndef CMD_POINT_IN_TIME_H
#define CMD_POINT_IN_TIME_H

#include <stdbool.h>
#include <stddef.h>

#include "mesh/base/clock.h"

#define CMD_POINT_IN_TIME_SIZE sizeof "2030-01-31T12:00:00.000Z"

/* Converts a time as people type it to Unix milliseconds. A time without a zone is in this host's zone, and a relative
 * one counts from `now_wall`. Returns false if the text is invalid or ambiguous; `why` then says what to type. */
bool cmd_point_in_time_parse(const char *text, mesh_ms now_wall, mesh_ms *wall_p, char *why, size_t why_size);
/* Formats a time in UTC, and returns out. */
char *cmd_point_in_time_format(char out[CMD_POINT_IN_TIME_SIZE], mesh_ms wall);

#endif
