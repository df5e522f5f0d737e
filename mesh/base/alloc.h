/* Memory allocation that never returns NULL: running out of memory aborts the process. Callers must therefore check
 * sizes received from the network against a limit first. The caller frees the result with free(). */
#ifndef MESH_ALLOC_H
#define MESH_ALLOC_H

#include <stddef.h>

void *mesh_alloc(size_t size);              /* zeroed */
void *mesh_realloc(void *old, size_t size); /* not zeroed */
char *mesh_strdup(const char *s);
void *mesh_memdup(const void *p, size_t n); /* n may be 0 */

#endif
