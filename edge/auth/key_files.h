/* Loads the configured JWT keys and API keys.
 *
 * JWT keys come from edge.token_key_file (one HS256 key as text), edge.token_jwks_file (a JWK Set) and the set fetched
 * from edge.token_jwks_url. All of them are valid at the same time. API keys come from edge.api_key_file. */
#ifndef EDGE_KEY_FILES_H
#define EDGE_KEY_FILES_H

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt_keys.h"
#include "mesh/conf/conf.h"

/* Builds a set of all JWT keys. The caller owns the set, which keeps pointers into conf. `fetched` is the text from the
 * JWKS URL, or empty if none has been fetched. Problems are logged without key material.
 * Errors: MESH_IO if a file is unreadable; MESH_MALFORMED if its content is invalid; MESH_FULL if there are too many
 * keys; MESH_NOT_FOUND if no key source is configured. On an error, *keys_p is unchanged. */
mesh_err edge_key_files_read(const mesh_conf *conf, mesh_slice fetched, edge_jwt_keys **keys_p);
/* Loads the API keys from edge.api_key_file. Logs and returns the errors of edge_api_keys_read. */
mesh_err edge_key_files_read_api(const mesh_conf *conf, edge_api_keys *keys);

/* Calls `warn` if the JWK Set file has a key that looks like a previous token.key. */
void edge_key_files_warn(const mesh_conf *conf, mesh_conf_problem *warn, void *arg);
/* Calls `warn` for each token key file with bytes that an editor has probably added, such as a byte order mark. They
 * remain part of the key, because a backend may already sign with them. */
void edge_key_files_warn_secrets(const mesh_conf *conf, mesh_conf_problem *warn, void *arg);

#endif
