/* Creates libcurl easy handles with safe defaults. Every outgoing HTTP request of the server starts here.
 *
 * A handle verifies certificates, follows no redirects, uses no proxy or signals, has timeouts, and limits the size of
 * the response. It can also be restricted to public addresses, which prevents server-side request forgery (SSRF). */
#ifndef MESH_CURL_REQUEST_H
#define MESH_CURL_REQUEST_H

#include <curl/curl.h>
#include <stdbool.h>

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"
#include "mesh/net/ip_filter.h"

/* The options and state of one request. */
typedef struct mesh_curl_request {
    bool plain;          /* also allow http:// */
    const char *ca_file; /* NULL or empty selects the system's CA certificates */
    mesh_ms connect_ms;  /* connect timeout, including the TLS handshake */
    mesh_ms timeout_ms;  /* timeout for the whole request */

    /* Receives the response body. A longer body is cut off at body_max bytes, and the request fails with
     * CURLE_WRITE_ERROR. */
    mesh_buf *body;
    size_t body_max;

    bool public_only;        /* connect only to addresses that are public or in `allow` */
    const mesh_allow *allow; /* required if public_only is set */
    bool bad_address;        /* output: the address filter blocked the connection */
} mesh_curl_request;

/* Returns a handle for url. The caller frees it with curl_easy_cleanup, and keeps *request alive until then. */
CURL *mesh_curl_request_new(mesh_curl_request *request, const char *url);

#endif
