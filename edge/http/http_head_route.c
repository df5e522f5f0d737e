/* Validates and routes parsed HTTP request heads, including the Origin (CORS) check and the WebSocket handshake. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "edge/auth/jwt.h"
#include "edge/http/http_head_priv.h"
#include "edge/media/media_signed_url.h"
#include "mesh/net/origin.h"

static const char *const TOKEN_ARGUMENTS[] = { "token", "access_token", "jwt", "auth", "authorization" };

/* Returns true if the query string has credentials. They would leak into browser histories and proxy logs. */
static bool query_has_token(mesh_slice query)
{
    mesh_slice argument;
    while (edge_http_head_next_piece(&query, '&', &argument)) {
        mesh_slice rest = argument;
        mesh_slice name = { 0 };
        if (!edge_http_head_next_piece(&rest, '=', &name)) {
            continue;
        }
        for (size_t i = 0; i < sizeof TOKEN_ARGUMENTS / sizeof TOKEN_ARGUMENTS[0]; i++) {
            if (edge_http_head_is(name, TOKEN_ARGUMENTS[i])) {
                return true;
            }
        }
    }
    return false;
}

static bool origin_allowed(const edge_http_head *head, const char *origins)
{
    if (!head->origin.data || mesh_origin_of_host(head->origin, head->host) ||
        mesh_origin_listed(origins, head->origin)) {
        return true;
    }
    mesh_slice hosts = head->forwarded_host;
    mesh_slice host;
    while (edge_http_head_next_piece(&hosts, ',', &host)) {
        if (mesh_origin_of_host(head->origin, host)) {
            return true;
        }
    }
    return false;
}

/* Validates Sec-WebSocket-Key, which must be 16 bytes in base64: 22 characters and "==". */
static bool key_valid(mesh_slice key)
{
    if (key.size != 24 || memcmp(key.data + 22, "==", 2) != 0) {
        return false;
    }
    for (size_t i = 0; i < 22; i++) {
        if (!isalnum(key.data[i]) && key.data[i] != '+' && key.data[i] != '/') {
            return false;
        }
    }
    return true;
}

static unsigned refuse(edge_http_head *head, unsigned status, const char *why)
{
    head->why = why;
    return status;
}

static bool is_path(mesh_slice path, const char *text)
{
    return path.size == strlen(text) && memcmp(path.data, text, path.size) == 0;
}

static unsigned route_upgrade(edge_http_head *head)
{
    if (head->method != EDGE_GET) {
        return 405;
    }
    if (!head->version13) {
        return 426;
    }
    if (!key_valid(head->ws_key)) {
        return refuse(head, 400, "Sec-WebSocket-Key must be 16 bytes in base64");
    }
    if (!head->offered) {
        return refuse(head, 400,
                      "no supported subprotocol: set Sec-WebSocket-Protocol to parley.v1.json or parley.v1.protobuf");
    }
    if (head->body) {
        return refuse(head, 400, "a WebSocket upgrade request must not have a body");
    }
    if (head->token.size > EDGE_HTTP_HEAD_TOKEN_MAX) {
        (void)snprintf(head->why_text, sizeof head->why_text, EDGE_JWT_TOO_LONG_FORMAT, head->token.size, EDGE_JWT_MAX);
        return refuse(head, 400, head->why_text);
    }
    return head->origin_allowed ? 101 : 403;
}

static bool is_description(mesh_slice path)
{
    return is_path(path, "/v1/openapi.json") || is_path(path, "/v1/openapi-flat.json") ||
           is_path(path, "/v1/asyncapi.json");
}

mesh_slice edge_http_head_api_path(const edge_http_head *head)
{
    mesh_slice path = head->path;
    bool api = path.size > 4 && memcmp(path.data, "/v1/", 4) == 0 && !is_path(path, "/v1/ws") && !is_description(path);
    return api ? (mesh_slice){ .data = path.data + 4, .size = path.size - 4 } : (mesh_slice){ 0 };
}

/* Routes an API or file request. The Origin check also applies here, to prevent cross-site request forgery. */
static unsigned route_api_request(edge_http_head *head)
{
    if (!head->origin_allowed) {
        return 403;
    }
    if (head->method == EDGE_OPTIONS) {
        return 204;
    }
    bool poll = is_path(head->path, "/v1/poll");
    if ((poll || is_path(head->path, "/v1/events")) && head->method != (poll ? EDGE_POST : EDGE_GET)) {
        head->allow = poll ? "POST, OPTIONS" : "GET, OPTIONS";
        return refuse(head, 405, poll ? "only POST is allowed" : "only GET is allowed");
    }
    bool file = edge_http_head_starts(head->path, EDGE_MEDIA_PATH);
    bool may = file ? head->method == EDGE_PUT || head->method == EDGE_PATCH || head->method == EDGE_HEAD
                    : head->method == EDGE_POST;
    if (!may && head->method != EDGE_GET) {
        head->allow = file ? "GET, HEAD, PUT, PATCH, OPTIONS" : "GET, POST, OPTIONS";
        return refuse(head, 405,
                      file ? "use PUT with the raw bytes to upload a file, and GET to download it"
                           : "only GET and POST are allowed");
    }
    return file ? 102 : 100;
}

unsigned edge_http_head_route(edge_http_head *head, const char *origins)
{
    bool ws_path = is_path(head->path, "/v1/ws");
    head->why = NULL;
    if (!head->host.data && !head->http10) {
        return refuse(head, 400, "the Host header is missing");
    }
    if (head->unknown_coding) {
        return refuse(head, 501, "Transfer-Encoding: only chunked is supported");
    }
    if (query_has_token(head->query)) {
        return refuse(head, 400,
                      "a token in the URL leaks into logs: send it in hello, or as the subprotocol entry token.<jwt>");
    }
    if (head->origin.size > EDGE_HTTP_HEAD_ORIGIN_MAX) {
        return refuse(head, 400, "the Origin header exceeds 512 bytes");
    }
    head->origin_allowed = origin_allowed(head, origins);
    if (head->upgrade) {
        return ws_path ? route_upgrade(head) : refuse(head, 404, "the WebSocket endpoint is /v1/ws");
    }
    if (edge_http_head_api_path(head).data != NULL) {
        return route_api_request(head);
    }
    if (head->method != EDGE_GET && head->method != EDGE_HEAD && head->method != EDGE_OPTIONS) {
        return 405;
    }
    if (head->method == EDGE_OPTIONS && head->preflight && is_description(head->path)) {
        return 204; /* the API descriptions are public, so every origin may read them */
    }
    return ws_path && head->method != EDGE_OPTIONS ? 426 : 200;
}

void edge_http_head_put_upgrade(const edge_http_head *head, mesh_buf *out)
{
    mesh_buf_puts(out, "GET /v1/ws HTTP/1.1\r\nHost: edge\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                       "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ");
    mesh_buf_put(out, head->ws_key.data, head->ws_key.size);
    mesh_buf_puts(out, "\r\nSec-WebSocket-Protocol: ");
    mesh_buf_puts(out, head->kind == EDGE_JSON ? "parley.v1.json" : "parley.v1.protobuf");
    mesh_buf_puts(out, "\r\n\r\n");
}
