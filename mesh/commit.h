/* The Git commit from which this program was built. The hash is compiled only into command/main.c, which passes it to
 * mesh_commit_set. If the hash were in the library, every new commit would relink every test program. */
#ifndef MESH_COMMIT_H
#define MESH_COMMIT_H

void mesh_commit_set(const char *commit); /* `commit` is static; call before starting any thread */
const char *mesh_commit(void);            /* the abbreviated hash; empty if unknown */

#endif
