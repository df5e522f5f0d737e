/* Range parsing and response headers for file transfers. */
#include "edge/http/http_media_response.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "edge/common/http_date.h"
#include "edge/http/http_static.h"
#include "edge/http/http_tus.h"
#include "edge/media/media.h"
#include "mesh/base/num.h"

#define DIGITS_MAX 18
#define EXPOSED "Access-Control-Expose-Headers: Accept-Ranges, Content-Disposition, Content-Range, ETag\r\n"

/* ---- ranges ---- */

/* Consumes a decimal number. Returns false if there are no digits or more than DIGITS_MAX. */
static bool take_number(mesh_slice *text, uint64_t *number)
{
    size_t n = 0;
    *number = 0;
    while (n < text->size && isdigit(text->data[n])) {
        *number = *number * 10 + (uint64_t)(text->data[n] - '0');
        if (++n > DIGITS_MAX) {
            return false;
        }
    }
    *text = (mesh_slice){ text->data + n, text->size - n };
    return n > 0;
}

/* Parses bytes=5-9, bytes=5- or bytes=-5 (the last five bytes). Returns false for anything else. */
static bool parse(mesh_slice text, uint64_t size, edge_media_span *span)
{
    uint64_t last;
    if (text.size < 8 || memcmp(text.data, "bytes=", 6) != 0) {
        return false;
    }
    text = (mesh_slice){ text.data + 6, text.size - 6 };
    if (text.data[0] == '-') {
        text = (mesh_slice){ text.data + 1, text.size - 1 };
        bool good = take_number(&text, &last) && text.size == 0;
        *span = (edge_media_span){ last > 0 ? size - mesh_min(last, size) : size, size };
        return good;
    }
    if (!take_number(&text, &span->from) || text.size == 0 || text.data[0] != '-') {
        return false;
    }
    text = (mesh_slice){ text.data + 1, text.size - 1 };
    span->to = size;
    if (text.size > 0) {
        if (!take_number(&text, &last) || text.size > 0 || last < span->from) {
            return false;
        }
        span->to = mesh_min(last + 1, size);
    }
    return true;
}

static void put_etag(const char *id, char etag[EDGE_MEDIA_ID + 3])
{
    snprintf(etag, EDGE_MEDIA_ID + 3, "\"%.32s\"", id);
}

edge_media_part_of edge_http_media_response_span(const edge_http_head *head, const char *id, uint64_t size,
                                                 edge_media_span *span)
{
    char etag[EDGE_MEDIA_ID + 3];
    put_etag(id, etag);
    if (edge_http_head_has_etag(head, etag)) {
        *span = (edge_media_span){ 0 };
        return EDGE_MEDIA_CACHED;
    }
    if ((head->if_range.data != NULL && !edge_http_head_is(head->if_range, etag)) || !parse(head->range, size, span)) {
        *span = (edge_media_span){ 0, size };
        return EDGE_MEDIA_ALL;
    }
    return span->from >= size ? EDGE_MEDIA_NOTHING : EDGE_MEDIA_SOME;
}

/* ---- responses ---- */

/* Ends a response head that began at `start`. If the file's name makes the head too long, the first half of the name is
 * left out, which keeps its extension. */
static void end_with_name(const edge_media_signed_url *link, size_t start, mesh_buf *out)
{
    mesh_buf_puts(out, "Content-Disposition: ");
    const size_t before = out->size;
    edge_media_put_disposition(link->type, link->name, out);
    if (out->size - start + strlen("\r\n\r\n") > EDGE_HTTP_HEAD_RESPONSE_MAX) {
        const char *half = link->name + strlen(link->name) / 2;
        while ((*half & 0xc0) == 0x80) {
            half++;
        }
        out->size = before;
        edge_media_put_disposition(link->type, half, out);
    }
    mesh_buf_puts(out, "\r\n\r\n");
}

void edge_http_media_response_put_file(const edge_media_signed_url *link, edge_media_part_of part, edge_media_span span,
                                       uint64_t size, mesh_slice origin, mesh_buf *out)
{
    const size_t start = out->size;
    char etag[EDGE_MEDIA_ID + 3];
    put_etag(link->id, etag);
    mesh_buf_puts(out, part == EDGE_MEDIA_SOME     ? "HTTP/1.1 206 Partial Content\r\n"
                       : part == EDGE_MEDIA_CACHED ? "HTTP/1.1 304 Not Modified\r\n"
                                                   : "HTTP/1.1 200 OK\r\n");
    edge_http_date_put(mesh_clock_now().wall, out);
    if (part == EDGE_MEDIA_SOME) {
        mesh_buf_printf(out, "Content-Range: bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64 "\r\n", span.from, span.to - 1,
                        size);
    }
    char served[MESH_CONTENT_TYPE_MAX + 1];
    mesh_buf_printf(out, "Content-Length: %" PRIu64 "\r\nContent-Type: %s\r\n",
                    part == EDGE_MEDIA_SOME ? span.to - span.from : size, edge_media_served_type(link->type, served));
    mesh_buf_printf(out,
                    "ETag: %s\r\nAccept-Ranges: bytes\r\nCache-Control: private, max-age=%d, immutable\r\n"
                    "Content-Security-Policy: default-src 'none'; img-src 'self'; media-src 'self'; style-src "
                    "'unsafe-inline'; sandbox\r\nX-Content-Type-Options: nosniff\r\n"
                    "Referrer-Policy: no-referrer\r\nConnection: close\r\n",
                    etag, EDGE_MEDIA_SIGNED_URL_MS / 1000);
    if (origin.data != NULL) {
        mesh_buf_printf(out, "Access-Control-Allow-Origin: %.*s\r\n" EXPOSED, (int)origin.size,
                        (const char *)origin.data);
    }
    mesh_buf_puts(out, "Vary: Origin\r\n");
    end_with_name(link, start, out);
}

/* Appends a JSON response with further header lines. */
static void put_answer(edge_reply *reply, mesh_slice origin, const char *headers, bool with_body, mesh_buf *out)
{
    edge_http_static_reply http;
    mesh_buf page = { 0 };
    const size_t body = reply->body.size;
    mesh_buf_put(&page, origin.data, origin.size);
    mesh_buf_put(&page, "", 1);
    edge_http_static_respond_api(reply, origin.data != NULL ? (const char *)page.data : NULL, false, &http);
    const size_t lines = http.head.size - body - strlen("\r\n");
    mesh_buf_put(out, http.head.data, lines);
    mesh_buf_printf(out, "%s\r\n", headers);
    mesh_buf_put(out, http.head.data + http.head.size - body, with_body ? body : 0);
    mesh_buf_fini(&http.head);
    mesh_buf_fini(&page);
}

void edge_http_media_response_put_done(mesh_slice origin, mesh_buf *out)
{
    edge_reply reply = { .status = 200, .type = "application/json" };
    mesh_buf_puts(&reply.body, "{\"type\":\"done\"}\n");
    put_answer(&reply, origin, "", true, out);
}

void edge_http_media_response_put_error(uint32_t fault, unsigned status, const char *detail, const edge_http_head *head,
                                        uint64_t size, mesh_buf *out)
{
    edge_reply reply;
    char range[sizeof EXPOSED + 64] = "";
    if (status == 416) {
        snprintf(range, sizeof range, "Content-Range: bytes */%" PRIu64 "\r\n" EXPOSED, size);
    }
    edge_api_request_refuse(fault, detail, &reply);
    reply.status = status != 0 ? status : reply.status;
    put_answer(&reply, head->origin, edge_http_tus_is_request(head) ? EDGE_TUS_HEADERS : range,
               head->method != EDGE_HEAD, out);
}
