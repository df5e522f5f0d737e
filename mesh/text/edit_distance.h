/* Measures how far a mistyped word is from a known name. */
#ifndef MESH_EDIT_DISTANCE_H
#define MESH_EDIT_DISTANCE_H

#include <stddef.h>

#define MESH_EDIT_DISTANCE_MAX 48 /* bytes per word */

/* Counts the insertions, deletions, substitutions and swaps of adjacent letters that turn a into b, ignoring case.
 * Returns SIZE_MAX if a word is too long. */
size_t mesh_edit_distance(const char *a, const char *b);

#endif
