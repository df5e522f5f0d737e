/* The commit from which this program was built. Only command/main.c is compiled with it, so that a new commit does not
 * change the library and relink every test program. */
#ifndef MESH_COMMIT_H
#define MESH_COMMIT_H

void mesh_commit_set(const char *commit); /* `commit` is static; call before starting any thread */
const char *mesh_commit(void);            /* the abbreviated hash; empty if unknown */

#endif
