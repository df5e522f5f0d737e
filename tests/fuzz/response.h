/* Delivers fuzz input as the raw HTTP response to a request of mesh/http/http.h. */
#ifndef TESTS_FUZZ_RESPONSE_H
#define TESTS_FUZZ_RESPONSE_H

#include <stdbool.h>

#include "mesh/http/reply.h"

/* Posts a request to a loopback server in this process, which sends `bytes` and closes its side. Calls `check` once
 * with the result, which is borrowed for the call. */
void fuzz_response(mesh_slice bytes, void (*check)(const mesh_http_reply *reply));

#endif
