/* Parses HTTP request heads and the values of their headers. */
#include "edge/http/http_head.h"

#include <ctype.h>
#include <llhttp.h>
#include <string.h>
#include <strings.h>

#include "edge/http/http_head_priv.h"
#include "edge/media/media_signed_url.h"
#include "mesh/base/num.h"

bool edge_http_head_is(mesh_slice s, const char *text)
{
    return s.size == strlen(text) && strncasecmp((const char *)s.data, text, s.size) == 0;
}

bool edge_http_head_starts(mesh_slice s, const char *text)
{
    size_t n = strlen(text);
    return s.size >= n && strncasecmp((const char *)s.data, text, n) == 0;
}

static mesh_slice slice(const uint8_t *from, const uint8_t *to)
{
    return (mesh_slice){ .data = from, .size = (size_t)(to - from) };
}

static mesh_slice trim(mesh_slice s)
{
    while (s.size > 0 && (s.data[0] == ' ' || s.data[0] == '\t')) {
        s.data++;
        s.size--;
    }
    while (s.size > 0 && (s.data[s.size - 1] == ' ' || s.data[s.size - 1] == '\t')) {
        s.size--;
    }
    return s;
}

bool edge_http_head_next_piece(mesh_slice *list, uint8_t separator, mesh_slice *piece)
{
    if (list->data == NULL || list->size == 0) {
        return false;
    }
    const uint8_t *end = list->data + list->size;
    const uint8_t *cut = memchr(list->data, separator, list->size);
    *piece = trim(slice(list->data, cut ? cut : end));
    *list = cut ? slice(cut + 1, end) : (mesh_slice){ 0 };
    return true;
}

static bool list_has(mesh_slice list, const char *text)
{
    mesh_slice piece;
    while (edge_http_head_next_piece(&list, ',', &piece)) {
        if (edge_http_head_is(piece, text)) {
            return true;
        }
    }
    return false;
}

/* Parses the three request target forms: /path?query, http://host/path?query and * (RFC 9112, 3.2). */
static mesh_err parse_target(mesh_slice target, edge_http_head *head)
{
    const uint8_t *end = target.data + target.size;
    const uint8_t *path = target.data;
    size_t scheme = edge_http_head_starts(target, "http://") ? 7 : edge_http_head_starts(target, "https://") ? 8 : 0;
    if (scheme > 0) {
        path += scheme;
        while (path < end && *path != '/' && *path != '?') {
            path++;
        }
        head->host = slice(target.data + scheme, path);
    }
    const uint8_t *mark = memchr(path, '?', (size_t)(end - path));
    head->path = slice(path, mark ? mark : end);
    head->query = mark ? slice(mark + 1, end) : (mesh_slice){ 0 };
    if (scheme > 0 && head->path.size == 0) {
        head->path = (mesh_slice){ .data = (const uint8_t *)"/", .size = 1 };
    }
    bool good = scheme > 0 ? head->host.size > 0 : target.size > 0 && (*path == '/' || edge_http_head_is(target, "*"));
    return good ? MESH_OK : MESH_MALFORMED;
}

static mesh_err set_once(mesh_slice *field, mesh_slice value)
{
    if (field->data) {
        return MESH_MALFORMED;
    }
    *field = value;
    return MESH_OK;
}

static mesh_err take_protocols(edge_http_head *head, mesh_slice list)
{
    mesh_slice piece;
    while (edge_http_head_next_piece(&list, ',', &piece)) {
        bool json = piece.size == 14 && memcmp(piece.data, "parley.v1.json", 14) == 0;
        bool protobuf = piece.size == 18 && memcmp(piece.data, "parley.v1.protobuf", 18) == 0;
        if ((json || protobuf) && !head->offered) {
            head->offered = true;
            head->kind = json ? EDGE_JSON : EDGE_PROTOBUF;
        } else if (piece.size > 6 && memcmp(piece.data, "token.", 6) == 0) {
            if (head->token.data) {
                return MESH_MALFORMED;
            }
            head->token = slice(piece.data + 6, piece.data + piece.size);
        }
    }
    return MESH_OK;
}

typedef struct reading { /* parser state for the llhttp callbacks */
    edge_http_head head;
    mesh_slice host; /* the Host header; a host in the request target overrides it */
    mesh_slice upgrade;
    bool connection;
    bool as_patch;   /* X-HTTP-Method-Override: PATCH, from a tus client that cannot send that method */
    mesh_slice name; /* name and value of the current header line */
    mesh_slice value;
    unsigned lines;
    unsigned codings; /* number of codings listed in Transfer-Encoding */
} reading;

static mesh_err take_bearer(edge_http_head *head, mesh_slice value)
{
    if (!edge_http_head_starts(value, "bearer ")) {
        return MESH_OK;
    }
    return set_once(&head->token, trim(slice(value.data + 7, value.data + value.size)));
}

static void take_codings(reading *r, mesh_slice list)
{
    mesh_slice coding;
    while (edge_http_head_next_piece(&list, ',', &coding)) {
        r->codings += coding.size > 0;
    }
}

/* Records one X-Forwarded-For header line. Only the last EDGE_HTTP_HEAD_FORWARDED lines are kept. Each proxy appends
 * its line, so the last lines come from the nearest proxies and are the most trustworthy. */
static void take_forwarded_for(edge_http_head *head, mesh_slice value)
{
    head->forwarded = true;
    if (head->n_forwarded_for == EDGE_HTTP_HEAD_FORWARDED) {
        memmove(head->forwarded_for, head->forwarded_for + 1, sizeof head->forwarded_for - sizeof value);
        head->n_forwarded_for--;
    }
    head->forwarded_for[head->n_forwarded_for++] = value;
}

static mesh_err take_file_header(reading *r, mesh_slice name, mesh_slice value)
{
    if (edge_http_head_is(name, "range")) {
        return set_once(&r->head.range, value);
    } else if (edge_http_head_is(name, "if-range")) {
        return set_once(&r->head.if_range, value);
    } else if (edge_http_head_is(name, "tus-resumable")) {
        return set_once(&r->head.tus_version, value);
    } else if (edge_http_head_is(name, "upload-offset")) {
        return set_once(&r->head.upload_offset, value);
    } else if (edge_http_head_is(name, "x-http-method-override")) {
        r->as_patch = edge_http_head_is(value, "PATCH");
    }
    return MESH_OK;
}

static mesh_err take_header(reading *r)
{
    edge_http_head *head = &r->head;
    mesh_slice name = r->name;
    mesh_slice value = trim(r->value);
    if (edge_http_head_is(name, "host")) {
        return set_once(&r->host, value);
    } else if (edge_http_head_is(name, "x-forwarded-host")) {
        head->forwarded_host = value;
    } else if (edge_http_head_is(name, "origin")) {
        return set_once(&head->origin, value);
    } else if (edge_http_head_is(name, "authorization")) {
        return take_bearer(head, value);
    } else if (edge_http_head_is(name, "content-type")) {
        return set_once(&head->content_type, value);
    } else if (edge_http_head_is(name, "transfer-encoding")) {
        take_codings(r, value);
    } else if (edge_http_head_is(name, "last-event-id")) {
        head->last_event = value;
    } else if (edge_http_head_is(name, "expect")) {
        head->awaits_continue = edge_http_head_is(value, "100-continue");
    } else if (edge_http_head_is(name, "access-control-request-method")) {
        head->preflight = true;
    } else if (edge_http_head_is(name, "if-none-match")) {
        head->if_none_match = value;
    } else if (edge_http_head_is(name, "accept-encoding")) {
        head->accept_encoding = value;
    } else if (edge_http_head_is(name, "sec-websocket-key")) {
        return set_once(&head->ws_key, value);
    } else if (edge_http_head_is(name, "sec-websocket-version")) {
        head->version13 = edge_http_head_is(value, "13");
    } else if (edge_http_head_is(name, "sec-websocket-protocol")) {
        return take_protocols(head, value);
    } else if (edge_http_head_is(name, "upgrade")) {
        return set_once(&r->upgrade, value);
    } else if (edge_http_head_is(name, "connection")) {
        r->connection = r->connection || list_has(value, "upgrade");
        head->explicit_keep_alive = head->explicit_keep_alive || list_has(value, "keep-alive");
    } else if (edge_http_head_is(name, "x-forwarded-for")) {
        take_forwarded_for(head, value);
    } else if (edge_http_head_is(name, "forwarded")) {
        head->forwarded = true;
    } else {
        return take_file_header(r, name, value);
    }
    return MESH_OK;
}

/* ---- llhttp callbacks, which return 0 to continue ---- */

/* Stores a header name or value. llhttp gets the whole head at once, so it normally reports each name or value in
 * one callback. A second callback means that the header continues on another line (obsolete line folding), which is
 * rejected. */
static int take_span(mesh_slice *to, const char *at, size_t size)
{
    if (to->size > 0) {
        return HPE_USER;
    }
    *to = (mesh_slice){ .data = (const uint8_t *)at, .size = size };
    return 0;
}

static int on_url(llhttp_t *parser, const char *at, size_t size)
{
    reading *r = parser->data;
    return parse_target((mesh_slice){ .data = (const uint8_t *)at, .size = size }, &r->head) == MESH_OK ? 0 : HPE_USER;
}

static int on_name(llhttp_t *parser, const char *at, size_t size)
{
    reading *r = parser->data;
    return take_span(&r->name, at, size);
}

static int on_value(llhttp_t *parser, const char *at, size_t size)
{
    reading *r = parser->data;
    return take_span(&r->value, at, size);
}

static int on_line(llhttp_t *parser)
{
    reading *r = parser->data;
    if (r->value.data == NULL) {
        r->value = (mesh_slice){ .data = r->name.data + r->name.size, .size = 0 };
    }
    bool good = ++r->lines <= EDGE_HTTP_HEAD_LINES && r->name.size > 0 && take_header(r) == MESH_OK;
    r->name = r->value = (mesh_slice){ 0 };
    return good ? 0 : HPE_USER;
}

static edge_method method_of(const llhttp_t *parser)
{
    switch (parser->method) {
    case HTTP_GET:
        return EDGE_GET;
    case HTTP_HEAD:
        return EDGE_HEAD;
    case HTTP_OPTIONS:
        return EDGE_OPTIONS;
    case HTTP_POST:
        return EDGE_POST;
    case HTTP_PUT:
        return EDGE_PUT;
    case HTTP_PATCH:
        return EDGE_PATCH;
    default:
        return EDGE_OTHER_METHOD;
    }
}

static int on_end(llhttp_t *parser)
{
    reading *r = parser->data;
    if ((parser->flags & (F_TRANSFER_ENCODING | F_CHUNKED)) == F_TRANSFER_ENCODING) {
        return HPE_USER; /* Transfer-Encoding without chunked leaves the end of the body undefined */
    }
    /* The check above ensures that the last transfer coding is chunked. No other coding is supported. If the header
     * lists more than one coding, flag the request so that it is rejected later. */
    r->head.unknown_coding = r->codings > 1;
    r->head.method = method_of(parser);
    if (r->as_patch && r->head.method == EDGE_POST && edge_http_head_starts(r->head.path, EDGE_MEDIA_PATH)) {
        r->head.method = EDGE_PATCH;
    }
    r->head.http10 = parser->http_minor == 0;
    r->head.length = parser->content_length;
    r->head.body = (parser->flags & F_TRANSFER_ENCODING) != 0 || parser->content_length > 0;
    /* Do not reuse the connection after a chunked HTTP/1.0 request. An HTTP/1.0 proxy may not understand chunked
     * encoding, and so may disagree about where the next request starts (RFC 9112, 6.1). */
    r->head.keep_alive = llhttp_should_keep_alive(parser) != 0 && !(r->head.http10 && (parser->flags & F_CHUNKED) != 0);
    r->head.upgrade = edge_http_head_is(r->upgrade, "websocket") && r->connection;
    if (r->head.host.data == NULL) {
        r->head.host = r->host;
    }
    return HPE_PAUSED;
}

static const llhttp_settings_t CALLBACKS = { .on_url = on_url,
                                             .on_header_field = on_name,
                                             .on_header_value = on_value,
                                             .on_header_value_complete = on_line,
                                             .on_headers_complete = on_end };

/* Finds the empty line that ends the head. Also rejects a bare CR or LF as a line ending, and folded header lines.
 * llhttp 8.1 accepts some of these, so it could otherwise disagree with a proxy about line boundaries. */
static mesh_err find_end(mesh_slice bytes, size_t *size_p)
{
    size_t look = mesh_min(bytes.size, EDGE_HTTP_HEAD_MAX);
    for (size_t start = 0; start < look;) {
        const uint8_t *line = bytes.data + start;
        const uint8_t *lf = memchr(line, '\n', look - start);
        size_t size = lf != NULL ? (size_t)(lf - line) : look - start;
        const uint8_t *cr = memchr(line, '\r', size);
        bool bare = cr != NULL ? cr != line + size - 1 : lf != NULL;
        if (bare || line[0] == ' ' || line[0] == '\t') {
            return MESH_MALFORMED;
        }
        /* An empty line ends the head, unless it is the first line: one empty line may precede the request (RFC
         * 9112, 2.2). */
        if (lf != NULL && size == 1 && start > 0) {
            *size_p = start + 2;
            return MESH_OK;
        }
        start += size + 1;
    }
    return look == EDGE_HTTP_HEAD_MAX ? MESH_TOO_BIG : MESH_AGAIN;
}

mesh_err edge_http_head_parse(mesh_slice bytes, edge_http_head *head, size_t *size_p)
{
    size_t size;
    mesh_err err = find_end(bytes, &size);
    if (err != MESH_OK) {
        return err;
    }
    reading r = { 0 };
    llhttp_t parser;
    llhttp_init(&parser, HTTP_REQUEST, &CALLBACKS);
    parser.data = &r;
    const char *text = (const char *)bytes.data;
    if (llhttp_execute(&parser, text, size) != HPE_PAUSED || llhttp_get_error_pos(&parser) != text + size ||
        parser.http_major != 1) {
        return MESH_MALFORMED;
    }
    *head = r.head;
    *size_p = size;
    return MESH_OK;
}

#define WEIGHT_MAX 1000
#define WEIGHT_UNLISTED (-1)

/* Returns the weight in the parameters of a list element, in thousandths (RFC 9110, 12.4.2). */
static int weight_of(mesh_slice parameters)
{
    mesh_slice parameter;
    while (edge_http_head_next_piece(&parameters, ';', &parameter)) {
        if (edge_http_head_starts(parameter, "q=0")) {
            int weight = 0, unit = WEIGHT_MAX / 10;
            for (size_t i = strlen("q=0."); i < parameter.size && isdigit(parameter.data[i]); i++, unit /= 10) {
                weight += (parameter.data[i] - '0') * unit;
            }
            return weight;
        }
    }
    return WEIGHT_MAX;
}

bool edge_http_head_accepts_gzip(const edge_http_head *head)
{
    mesh_slice list = head->accept_encoding;
    mesh_slice element;
    int gzip = WEIGHT_UNLISTED, identity = WEIGHT_UNLISTED, others = 0;
    while (edge_http_head_next_piece(&list, ',', &element)) {
        mesh_slice coding;
        if (!edge_http_head_next_piece(&element, ';', &coding)) {
            continue;
        }
        if (edge_http_head_is(coding, "gzip") || edge_http_head_is(coding, "x-gzip")) {
            gzip = weight_of(element);
        } else if (edge_http_head_is(coding, "identity")) {
            identity = weight_of(element);
        } else if (edge_http_head_is(coding, "*")) {
            others = weight_of(element);
        }
    }
    gzip = gzip != WEIGHT_UNLISTED ? gzip : others;
    identity = identity != WEIGHT_UNLISTED ? identity : others;
    return gzip > 0 && gzip >= identity;
}

bool edge_http_head_has_etag(const edge_http_head *head, const char *etag)
{
    mesh_slice list = head->if_none_match;
    mesh_slice tag;
    while (edge_http_head_next_piece(&list, ',', &tag)) {
        /* Ignore "W/", which marks a weak ETag. A proxy adds that prefix when it compresses the response. */
        if (edge_http_head_starts(tag, "W/")) {
            tag = slice(tag.data + 2, tag.data + tag.size);
        }
        if (edge_http_head_is(tag, etag) || edge_http_head_is(tag, "*")) {
            return true;
        }
    }
    return false;
}
