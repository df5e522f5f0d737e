/* Serves the web app's files, /healthz, /metrics and CORS preflights, and formats HTTP responses. */
#include "edge/http/http_static.h"
#include "edge/codec/json.h"
#include "edge/common/deflate.h"
#include "edge/common/http_date.h"
#include "edge/net/peer_uid.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "edge/http/http_head_priv.h"
#include "edge/http/http_tus.h"
#include "edge/media/media_signed_url.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/log.h"

#define PATH_LENGTH_MAX 256
#define STORAGE_MAX 256
#define PRECOMPRESSED "+gzip"

typedef struct web_file {
    char *path; /* URL path, such as "/chat.js" */
    const char *type;
    char etag[40];    /* includes the quotes */
    mesh_buf bytes;   /* empty for a precompressed file */
    mesh_buf gzipped; /* gzip-compressed bytes; empty if compression saves too little */
    bool any_origin;  /* pages on any origin may read it, such as viewers of API documentation */
} web_file;

static const struct {
    const char *path;
    void (*generate)(mesh_buf *out);
} SCHEMAS[] = {
    { "/v1/openapi.json", edge_openapi },
    { "/v1/openapi-flat.json", edge_openapi_flat },
    { "/v1/asyncapi.json", edge_asyncapi },
};
#define N_SCHEMAS (sizeof SCHEMAS / sizeof *SCHEMAS)

struct edge_http_static {
    web_file files[EDGE_HTTP_STATIC_FILES_MAX];
    size_t n_files;
    size_t bytes;
    web_file schemas[N_SCHEMAS]; /* the OpenAPI and AsyncAPI documents */
    /* The S3 bucket's origin, for the Content-Security-Policy header. It has a leading space, as in " https://host".
     * Empty if no bucket is configured. */
    char storage[STORAGE_MAX];
};

/* Appends the security headers. `storage` is an additional origin that the web app may use for file uploads and
 * downloads, or is empty. End-to-end encryption needs WebAssembly, and blob: URLs for decrypted files. */
static void put_security(mesh_buf *out, const char *storage)
{
    mesh_buf_printf(out,
                    "Content-Security-Policy: default-src 'self'; connect-src 'self' ws: wss:%s; "
                    "script-src 'self' 'wasm-unsafe-eval'; "
                    "img-src 'self' data: blob:%s; media-src 'self' blob:%s; object-src 'none'; "
                    "base-uri 'none'; form-action 'self'; frame-ancestors 'none'\r\n"
                    "X-Content-Type-Options: nosniff\r\n"
                    "Referrer-Policy: no-referrer\r\n"
                    "Cross-Origin-Opener-Policy: same-origin\r\n",
                    storage, storage, storage);
}

static const struct {
    const char *suffix;
    const char *type;
} TYPES[] = {
    { ".html", "text/html; charset=utf-8" },
    { ".js", "text/javascript; charset=utf-8" },
    { ".mjs", "text/javascript; charset=utf-8" },
    { ".css", "text/css; charset=utf-8" },
    { ".json", "application/json" },
    { ".webmanifest", "application/manifest+json" },
    { ".wasm", "application/wasm" },
    { ".svg", "image/svg+xml" },
    { ".png", "image/png" },
    { ".ico", "image/x-icon" },
    { ".woff2", "font/woff2" },
    { ".txt", "text/plain; charset=utf-8" },
};

static const struct {
    unsigned status;
    const char *reason;
    const char *text;
    const char *header;
} STATUSES[] = {
    { 200, "OK", "ok\n", "" },
    { 204, "No Content", "", "" },
    { 400, "Bad Request", "this is not a valid HTTP/1.1 request\n", "" },
    { 401, "Unauthorized", "", "WWW-Authenticate: Bearer\r\n" },
    { 403, "Forbidden", "this origin is not allowed; add it to edge.origins\n", "" },
    { 404, "Not Found", "not found\n", "" },
    { 405, "Method Not Allowed", "only GET and HEAD are allowed\n", "Allow: GET, HEAD, OPTIONS\r\n" },
    { 409, "Conflict", "", "" },
    { 412, "Precondition Failed", "", "" },
    { 413, "Content Too Large", "", "" },
    { 415, "Unsupported Media Type", "", "" },
    { 416, "Range Not Satisfiable", "", "" },
    { 423, "Locked", "", "" },
    { 426, "Upgrade Required", "this is a WebSocket endpoint: parley.v1.json or parley.v1.protobuf\n",
      "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n" },
    { 431, "Request Header Fields Too Large",
      "the request headers exceed 32768 bytes; a token can be at most 16384 bytes long\n", "" },
    { 429, "Too Many Requests", "", "Retry-After: 10\r\n" },
    { 501, "Not Implemented", "", "" },
    { 503, "Service Unavailable", "this node is unavailable or at capacity; try another node\n", "Retry-After: 5\r\n" },
    { 0, "", "", "" }, /* any other status: the reason phrase is optional (RFC 9112, 4) */
};

static const char *type_of(const char *path)
{
    size_t n = strlen(path);
    for (size_t i = 0; i < sizeof TYPES / sizeof TYPES[0]; i++) {
        size_t m = strlen(TYPES[i].suffix);
        if (n > m && strcmp(path + n - m, TYPES[i].suffix) == 0) {
            return TYPES[i].type;
        }
    }
    return "application/octet-stream";
}

static bool name_served(const char *name)
{
    if (name[0] == '.' || name[0] == '+') {
        return false;
    }
    for (const char *p = name; *p && strcmp(p, PRECOMPRESSED) != 0; p++) {
        if (!isalnum((unsigned char)*p) && !strchr("._-", *p)) {
            return false;
        }
    }
    return true;
}

static void describe_file(web_file *file, const char *path)
{
    uint8_t hash[16];
    crypto_generichash(hash, sizeof hash, file->bytes.data, file->bytes.size, NULL, 0);
    file->etag[0] = '"';
    sodium_bin2hex(file->etag + 1, 33, hash, sizeof hash);
    file->etag[33] = '"';
    file->etag[34] = '\0';
    file->path = mesh_strdup(path);
    char *suffix = strstr(file->path, PRECOMPRESSED);
    if (suffix != NULL && strcmp(suffix, PRECOMPRESSED) == 0) {
        *suffix = '\0';
        file->gzipped = file->bytes;
        mesh_buf_init(&file->bytes);
    } else {
        file->gzipped = edge_deflate(mesh_buf_slice(&file->bytes), EDGE_DEFLATE_BEST, true);
    }
    file->type = type_of(file->path);
}

static mesh_err read_file(edge_http_static *http, int fd, size_t size, const char *path)
{
    if (http->n_files == EDGE_HTTP_STATIC_FILES_MAX || size > EDGE_HTTP_STATIC_BYTES_MAX - http->bytes) {
        mesh_log(MESH_ERROR, "web_dir_too_big", "file=%s files_max=%d bytes_max=%u", path, EDGE_HTTP_STATIC_FILES_MAX,
                 EDGE_HTTP_STATIC_BYTES_MAX);
        return MESH_TOO_BIG;
    }
    web_file *file = &http->files[http->n_files];
    mesh_buf_init(&file->bytes);
    while (file->bytes.size < size) {
        uint8_t piece[16384];
        size_t want = mesh_min(size - file->bytes.size, sizeof piece);
        ssize_t n = read(fd, piece, want);
        if (n <= 0) {
            mesh_buf_fini(&file->bytes);
            return MESH_IO;
        }
        mesh_buf_put(&file->bytes, piece, (size_t)n);
    }
    describe_file(file, path);
    http->bytes += size;
    http->n_files++;
    return MESH_OK;
}
static mesh_err read_dir(edge_http_static *http, int dir_fd, const char *prefix, int depth);

static mesh_err read_entry(edge_http_static *http, int dir_fd, const char *prefix, const char *name, int depth)
{
    char path[PATH_LENGTH_MAX];
    int n = snprintf(path, sizeof path, "%s/%s", prefix, name);
    if (!name_served(name) || n < 0 || (size_t)n >= sizeof path) {
        return MESH_OK;
    }
    int fd = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    struct stat st;
    if (fd < 0 || fstat(fd, &st) != 0) {
        bool link = fd < 0 && errno == ELOOP;
        if (fd >= 0) {
            close(fd);
        }
        return link ? MESH_OK : MESH_IO;
    }
    mesh_err err = MESH_OK;
    if (S_ISREG(st.st_mode)) {
        err = read_file(http, fd, (size_t)st.st_size, path);
    } else if (S_ISDIR(st.st_mode) && depth < EDGE_HTTP_STATIC_DEPTH_MAX) {
        return read_dir(http, fd, path, depth + 1); /* takes ownership of fd */
    }
    close(fd);
    return err;
}

static mesh_err read_dir(edge_http_static *http, int dir_fd, const char *prefix, int depth)
{
    DIR *dir = fdopendir(dir_fd);
    if (!dir) {
        close(dir_fd);
        return MESH_IO;
    }
    mesh_err err = MESH_OK;
    struct dirent *entry;
    while (err == MESH_OK && (entry = readdir(dir)) != NULL) {
        err = read_entry(http, dir_fd, prefix, entry->d_name, depth);
    }
    closedir(dir);
    return err;
}

mesh_err edge_http_static_new(const char *web_dir, edge_http_static **http_p)
{
    edge_http_static *http = mesh_alloc(sizeof *http);
    for (size_t i = 0; i < N_SCHEMAS; i++) {
        SCHEMAS[i].generate(&http->schemas[i].bytes);
        describe_file(&http->schemas[i], SCHEMAS[i].path);
        http->schemas[i].any_origin = true;
    }
    mesh_err err = MESH_OK;
    if (web_dir[0] != '\0') {
        int fd = open(web_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        err = fd < 0 ? MESH_IO : read_dir(http, fd, "", 1);
    }
    if (err == MESH_OK) {
        *http_p = http;
    } else {
        edge_http_static_destroy(&http);
    }
    return err;
}

void edge_http_static_allow(edge_http_static *http, const char *url)
{
    const char *host = strstr(url, "://");
    size_t n = host != NULL ? (size_t)(host - url) + 3 + strcspn(host + 3, "/;, ") : 0;
    if (n > 0 && n < STORAGE_MAX - 1) {
        (void)snprintf(http->storage, sizeof http->storage, " %.*s", (int)n, url);
    }
}

void edge_http_static_destroy(edge_http_static **http_p)
{
    edge_http_static *http = *http_p;
    if (http) {
        for (size_t i = 0; i < http->n_files; i++) {
            free(http->files[i].path);
            mesh_buf_fini(&http->files[i].bytes);
            mesh_buf_fini(&http->files[i].gzipped);
        }
        for (size_t i = 0; i < N_SCHEMAS; i++) {
            free(http->schemas[i].path);
            mesh_buf_fini(&http->schemas[i].bytes);
            mesh_buf_fini(&http->schemas[i].gzipped);
        }
        free(http);
        *http_p = NULL;
    }
}

size_t edge_http_static_files(const edge_http_static *http)
{
    return http->n_files;
}

static const web_file *find_file(const edge_http_static *http, mesh_slice path)
{
    const char *name = (const char *)path.data;
    size_t size = path.size;
    if (size == 1) {
        name = "/index.html";
        size = strlen(name);
    }
    for (size_t i = 0; i < N_SCHEMAS; i++) {
        if (edge_http_head_is(path, http->schemas[i].path)) {
            return &http->schemas[i];
        }
    }
    for (size_t i = 0; i < http->n_files; i++) {
        if (strlen(http->files[i].path) == size && memcmp(http->files[i].path, name, size) == 0) {
            return &http->files[i];
        }
    }
    return NULL;
}

static void put_start(mesh_buf *out, unsigned status, const char *reason, bool keep_alive)
{
    mesh_buf_printf(out, "HTTP/1.1 %u %s\r\nConnection: %s\r\n", status, reason, keep_alive ? "keep-alive" : "close");
    edge_http_date_put(mesh_clock_now().wall, out);
}

static void put_head(mesh_buf *out, unsigned status, const char *reason, const char *type, size_t length,
                     const char *extra)
{
    put_start(out, status, reason, false);
    mesh_buf_printf(out, "Content-Type: %s\r\nContent-Length: %zu\r\n%s", type, length, extra);
    put_security(out, "");
    mesh_buf_puts(out, "\r\n");
}

static size_t row_of(unsigned status)
{
    size_t i = 0;
    while (STATUSES[i].status != status && STATUSES[i].status != 0) {
        i++;
    }
    return i;
}

void edge_http_static_respond_api(edge_reply *from, const char *origin, bool keep_alive, edge_http_static_reply *reply)
{
    *reply = (edge_http_static_reply){ 0 };
    mesh_buf *out = &reply->head;
    size_t row = row_of(from->status);
    mesh_buf_printf(out, "HTTP/1.1 %u %s\r\nContent-Length: %zu\r\nConnection: %s\r\n", from->status,
                    STATUSES[row].reason, from->body.size, keep_alive ? "keep-alive" : "close");
    edge_http_date_put(mesh_clock_now().wall, out);
    mesh_buf_printf(out, "Content-Type: %s\r\n%s", from->type, from->gzip ? "Content-Encoding: gzip\r\n" : "");
    mesh_buf_puts(out, "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n");
    if (from->status == 401) {
        mesh_buf_puts(out, STATUSES[row].header);
    }
    /* A 405 Method Not Allowed response must list the allowed methods in an Allow header. */
    if (from->status == 405) {
        mesh_buf_printf(out, "Allow: %s\r\n", from->allow != NULL ? from->allow : "POST, OPTIONS");
    }
    if (from->after_ms > 0) {
        mesh_buf_printf(out, "Retry-After: %u\r\n", (from->after_ms + 999) / 1000);
    }
    if (origin != NULL) {
        mesh_buf_printf(out, "Access-Control-Allow-Origin: %s\r\nAccess-Control-Expose-Headers: Retry-After\r\n",
                        origin);
    }
    mesh_buf_puts(out, "Vary: Accept-Encoding, Origin\r\n\r\n");
    mesh_buf_put(out, from->body.data, from->body.size);
    mesh_buf_fini(&from->body);
}

/* Allows a CORS preflight request. For a file's URL, this is also the OPTIONS response of the tus protocol. */
static void answer_preflight(const edge_http_head *head, mesh_buf *out)
{
    put_start(out, 204, "No Content", false);
    mesh_buf_puts(out, "Access-Control-Allow-Origin: ");
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): head is NULL only with an error status */
    mesh_buf_put(out, head->origin.data, head->origin.size);
    const bool is_file = edge_http_head_starts(head->path, EDGE_MEDIA_PATH);
    mesh_buf_printf(out,
                    "\r\nAccess-Control-Allow-Methods: GET, POST, PUT%s\r\n"
                    "Access-Control-Allow-Headers: Authorization, Content-Type, Range, Last-Event-ID%s\r\n"
                    "%sAccess-Control-Max-Age: 7200\r\nVary: Origin\r\n\r\n",
                    is_file ? ", HEAD, PATCH" : "", is_file ? ", If-Range, " EDGE_TUS_REQUEST_HEADERS : "",
                    is_file ? EDGE_TUS_HEADERS : "");
}

/* Appends a plain text response. `why` is one line without a newline, or NULL for the status's default text. */
static void answer_text(mesh_buf *out, unsigned status, const char *why, bool with_body)
{
    size_t i = row_of(status);
    char extra[160];
    snprintf(extra, sizeof extra, "Cache-Control: no-store\r\n%s", STATUSES[i].header);
    char text[160];
    snprintf(text, sizeof text, why ? "%s\n" : "%s", why ? why : STATUSES[i].text);
    put_head(out, status, STATUSES[i].reason, "text/plain; charset=utf-8", strlen(text), extra);
    if (with_body) {
        mesh_buf_puts(out, text);
    }
}

static void answer_file(const edge_http_static *http, const web_file *file, const edge_http_head *head,
                        const edge_http_static_client *asker, edge_http_static_reply *reply)
{
    mesh_buf *out = &reply->head;
    bool gzipped = file->gzipped.size > 0 && (file->bytes.size == 0 || edge_http_head_accepts_gzip(head));
    const mesh_buf *body = gzipped ? &file->gzipped : &file->bytes;
    char etag[sizeof file->etag];
    snprintf(etag, sizeof etag, gzipped ? "%.33s-z\"" : "%s", file->etag); /* each encoding has its own ETag */
    bool known = edge_http_head_has_etag(head, etag);
    /* Keep the connection open only if the client explicitly sent Connection: keep-alive. Some simple clients do not
     * send Connection: close, but still read the response until EOF. They would hang if the connection stayed open. */
    reply->keep_alive = head->keep_alive && head->explicit_keep_alive && !head->body && asker->ready && !asker->more;
    put_start(out, known ? 304 : 200, known ? "Not Modified" : "OK", reply->keep_alive);
    mesh_buf_printf(out, "Cache-Control: no-cache\r\nETag: %s\r\nVary: Accept-Encoding, Origin\r\n", etag);
    if (!known) {
        mesh_buf_printf(out, "Content-Type: %s\r\nContent-Length: %zu\r\n%s", file->type, body->size,
                        gzipped ? "Content-Encoding: gzip\r\n" : "");
    }
    if (file->any_origin) {
        mesh_buf_puts(out, "Access-Control-Allow-Origin: *\r\n");
    } else if (head->origin.data != NULL && head->origin_allowed) {
        mesh_buf_printf(out, "Access-Control-Allow-Origin: %.*s\r\n", (int)head->origin.size,
                        (const char *)head->origin.data);
    }
    put_security(out, http->storage);
    mesh_buf_puts(out, "\r\n");
    if (!known && head->method == EDGE_GET) {
        reply->body = mesh_buf_slice(body);
    }
}

static void redirect_metrics(const char *url, bool with_body, mesh_buf *out)
{
    char text[256];
    char header[256];
    int size = snprintf(text, sizeof text, "metrics are at %s/metrics\n", url);
    snprintf(header, sizeof header, "Location: %s/metrics\r\nCache-Control: no-store\r\n", url);
    put_head(out, 307, "Temporary Redirect", "text/plain; charset=utf-8", (size_t)size, header);
    mesh_buf_puts(out, with_body ? text : "");
}

static void answer_metrics(const edge_http_static_client *asker, bool with_body, mesh_buf *out)
{
    if (!edge_peer_uid_is_self(asker->fd)) {
        if (asker->admin_url == NULL) {
            answer_text(out, 404, NULL, with_body);
        } else {
            redirect_metrics(asker->admin_url, with_body, out);
        }
        return;
    }
    mesh_buf text;
    mesh_buf_init(&text);
    asker->metrics(asker->arg, &text);
    put_head(out, 200, "OK", "text/plain; version=0.0.4; charset=utf-8", text.size, "Cache-Control: no-store\r\n");
    if (with_body) {
        mesh_buf_put(out, text.data, text.size);
    }
    mesh_buf_fini(&text);
}

void edge_http_static_respond(const edge_http_static *http, const edge_http_head *head, unsigned status,
                              const edge_http_static_client *asker, edge_http_static_reply *reply)
{
    *reply = (edge_http_static_reply){ 0 };
    mesh_buf_init(&reply->head);
    bool with_body = !head || head->method != EDGE_HEAD;
    if (status == 204) {
        answer_preflight(head, &reply->head);
    } else if (status != 200) {
        answer_text(&reply->head, status, head ? head->why : NULL, with_body);
        /* Treat every OPTIONS request as a health check, because HAProxy's health check uses that method. */
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): head is NULL only with an error status */
    } else if (edge_http_head_is(head->path, "/healthz") || head->method == EDGE_OPTIONS) {
        answer_text(&reply->head, asker->ready ? 200 : 503, NULL, with_body);
    } else if (edge_http_head_is(head->path, "/metrics") && asker->loopback && !head->forwarded) {
        answer_metrics(asker, with_body, &reply->head);
    } else {
        const web_file *file = find_file(http, head->path);
        if (file) {
            answer_file(http, file, head, asker, reply);
        } else {
            answer_text(&reply->head, 404, NULL, with_body);
        }
    }
}
