/* The Git commit from which this program was built. The hash is compiled only into command/main.c, which passes it to
 * mesh_commit_set. If the hash were in the library, every new commit would relink every test program. */
#ifndef MESH_COMMIT_H
#define MESH_COMMIT_H

/* Call this before starting any thread. The string is not copied, so it must stay valid until the process exits. */
void mesh_commit_set(const char *commit);
const char *mesh_commit(void); /* the abbreviated hash; empty if unknown */

#endif
