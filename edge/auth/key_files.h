/* edge/auth/key_files.h: reads the keys of tokens from the files that the config names: edge.token_key_file (one HS256
 * key as text) and edge.token_jwks_file (a JWK Set). What was fetched from edge.token_jwks_url is a set, too. All are
 * good at the same time. edge.api_key_file has the keys of the app's backend. */
#ifndef EDGE_KEY_FILES_H
#define EDGE_KEY_FILES_H

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt_keys.h"
#include "mesh/conf/conf.h"

/* A new set of all keys, yours; it borrows from conf. fetched: the text from the URL; empty: nothing yet. What is wrong
 * with a file is logged; nothing of a key is. Errors: MESH_IO a file cannot be read; MESH_MALFORMED it is not what it
 * should be; MESH_FULL too many keys; MESH_NOT_FOUND the config names no file. *keys_p is untouched. */
MESH_MUST mesh_err edge_key_files_read(const mesh_conf *conf, mesh_slice fetched, edge_jwt_keys **keys_p);
/* The keys of the app's backend, in the file of edge.api_key_file. What is wrong with it is logged. Errors: as of
 * edge_api_keys_read. */
MESH_MUST mesh_err edge_key_files_read_api(const mesh_conf *conf, edge_api_keys *keys);

/* Calls `warn` for each token setting that is unsafe but is kept for compatibility. The text says what to set. */
void edge_key_files_warn(const mesh_conf *conf, mesh_conf_problem *warn, void *arg);

#endif
