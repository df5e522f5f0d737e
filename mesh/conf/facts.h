/* Facts: what a node reports about its settings, files and host to `parley doctor`. They are sent only over node links,
 * and contain fingerprints instead of secrets. Each fact is a line NAME=VALUE:
 *
 *   setting.NAME      a value that must be equal on all nodes that report it
 *   file.NAME         the fingerprint of a file that must be equal on all nodes that report it, or "missing"
 *   unusable.NAME     the path of a file that the node needs and cannot use, and the reason
 *   suspect.NAME      a warning about a file that the node uses
 *   working_dir.NAME  the full path of a setting that the node found in its working directory, not beside the config
 *   key_rotation      the mesh_facts_rotation of the node's config
 *   clock_ms          the node's Unix time
 *   files_limit       the process's limit on open files
 *   files_needed      the limit that the node needs, apart from client sockets
 *
 * Edges and stores add further facts (edge/facts.h, store/core/row_check.h). A reader ignores the names that it does
 * not know. */
#ifndef MESH_FACTS_H
#define MESH_FACTS_H

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

#define MESH_FACTS_FINGERPRINT 9 /* 8 hex digits and a NUL */

/* The keys that a config has in addition to each node's public_key. */
typedef enum mesh_facts_rotation { MESH_ROTATION_NONE, MESH_ROTATION_NEXT, MESH_ROTATION_PREVIOUS } mesh_facts_rotation;

mesh_facts_rotation mesh_facts_rotation_of(const mesh_conf *conf);
/* Appends to `out` the NAME=VALUE lines that a node with this role reports to `parley doctor`. `reloaded` is the config
 * that the node last read on SIGHUP; pass `conf` if there is none. This function reads the node's key files. */
void mesh_facts_print(const mesh_conf *conf, const mesh_conf *reloaded, mesh_role role, mesh_buf *out);
/* Writes a short hash of `bytes` to `out`, and returns `out`. Trailing white space in `bytes` is ignored. */
const char *mesh_facts_fingerprint(mesh_slice bytes, char out[MESH_FACTS_FINGERPRINT]);

#endif
