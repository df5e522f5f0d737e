/* Reads HTTP request bodies, with Content-Length or chunked encoding. */
#include "edge/http/http_body.h"

#include <assert.h>
#include <ctype.h>

#include "mesh/base/num.h"

#define SIZE_DIGITS 16 /* further digits of a chunk size are padding, and count like an extension */

/* Counts a byte outside the chunk data, unless it belongs to a chunk size or a line ending. */
static void count_extra(edge_http_body *body, char c)
{
    bool is_digit = isxdigit((unsigned char)c) != 0;
    if (c == '\r' || c == '\n') {
        body->digits = 0;
        body->in_extra = false;
    } else if (body->in_extra) {
        body->extra++;
    } else if (is_digit) {
        body->extra += ++body->digits > SIZE_DIGITS ? 1 : 0;
    } else {
        bool is_trailer = body->digits == 0 || (c != ';' && c != ' ');
        body->trailers += is_trailer ? 1 : 0;
        body->extra += 1 + (is_trailer ? mesh_min(body->digits, SIZE_DIGITS) : 0);
        body->in_extra = true;
    }
}

/* Checks the chunked encoding's framing (the bytes outside chunk data) from body->framing up to `end`. Returns false if
 * a CR or LF is not part of a CRLF pair. llhttp 8.1 accepts a bare CR or LF in some places. Without this check, the
 * edge and a proxy could disagree about where the request ends. */
static bool check_framing(edge_http_body *body, const char *end)
{
    for (; body->framing < end; body->framing++) {
        if ((*body->framing == '\n') != body->after_cr) {
            return false;
        }
        body->after_cr = *body->framing == '\r';
        count_extra(body, *body->framing);
    }
    return true;
}

static int on_bytes(llhttp_t *parser, const char *at, size_t size)
{
    edge_http_body *body = parser->data;
    if (!check_framing(body, at) || body->after_cr) {
        return HPE_USER;
    }
    if (size > body->max - body->bytes.size) {
        body->too_big = true;
        return HPE_USER;
    }
    mesh_buf_put(&body->bytes, at, size);
    body->framing = at + size;
    return 0;
}

static int on_end(llhttp_t *parser)
{
    (void)parser;
    return HPE_PAUSED;
}

static const llhttp_settings_t CALLBACKS = { .on_body = on_bytes, .on_message_complete = on_end };

void edge_http_body_open(edge_http_body *body, uint64_t length, size_t max)
{
    /* llhttp cannot parse a chunked body on its own, so feed it a synthetic head first. */
    static const char chunked[] = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
    *body = (edge_http_body){ .max = max, .length = length };
    if (length == 0) {
        llhttp_init(&body->parser, HTTP_REQUEST, &CALLBACKS);
        body->parser.data = body;
        llhttp_errno_t err = llhttp_execute(&body->parser, chunked, sizeof chunked - 1);
        assert(err == HPE_OK); /* the input is a constant */
    }
}

void edge_http_body_close(edge_http_body *body)
{
    mesh_buf_fini(&body->bytes);
}

static mesh_err take_plain(edge_http_body *body, mesh_slice bytes, size_t *used_p)
{
    if (body->length > body->max) {
        return MESH_TOO_BIG;
    }
    size_t used = mesh_min(bytes.size, (size_t)body->length - body->bytes.size);
    mesh_buf_put(&body->bytes, bytes.data, used);
    if (body->bytes.size < body->length) {
        return MESH_AGAIN;
    }
    *used_p = used;
    return MESH_OK;
}

static mesh_err take_chunks(edge_http_body *body, mesh_slice bytes, size_t *used_p)
{
    const char *text = (const char *)bytes.data;
    body->framing = text;
    switch (llhttp_execute(&body->parser, text, bytes.size)) {
    case HPE_OK:
        return check_framing(body, text + bytes.size) ? MESH_AGAIN : MESH_MALFORMED;
    case HPE_PAUSED:
        if (!check_framing(body, llhttp_get_error_pos(&body->parser)) || body->after_cr) {
            return MESH_MALFORMED;
        }
        *used_p = (size_t)(body->framing - text);
        return MESH_OK;
    default:
        return body->too_big ? MESH_TOO_BIG : MESH_MALFORMED;
    }
}

mesh_err edge_http_body_consume(edge_http_body *body, mesh_slice bytes, size_t *used_p)
{
    if (bytes.size == 0) {
        return MESH_AGAIN;
    }
    mesh_err err = body->length > 0 ? take_plain(body, bytes, used_p) : take_chunks(body, bytes, used_p);
    return body->extra > EDGE_HTTP_BODY_EXTRA_MAX || body->trailers > EDGE_HTTP_BODY_TRAILERS ? MESH_FULL : err;
}
