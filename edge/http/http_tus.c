/* Validates the requests of the tus protocol, and builds its responses. */
#include "edge/http/http_tus.h"

#include <ctype.h>
#include <inttypes.h>

#include "edge/common/http_date.h"

bool edge_http_tus_is_request(const edge_http_head *head)
{
    return head->method == EDGE_PATCH || (head->method == EDGE_HEAD && head->tus_version.data != NULL);
}

/* Returns false unless `text` is a decimal number of at most `max`. */
static bool parse_offset(mesh_slice text, uint64_t max, uint64_t *offset)
{
    *offset = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (!isdigit(text.data[i]) || *offset > max / 10) {
            return false;
        }
        *offset = *offset * 10 + (uint64_t)(text.data[i] - '0');
    }
    return text.size > 0 && *offset <= max;
}

unsigned edge_http_tus_validate(const edge_http_head *head, uint64_t size, uint64_t *offset, const char **why)
{
    if (!edge_http_head_is(head->tus_version, EDGE_TUS_VERSION)) {
        *why = "Tus-Resumable must be " EDGE_TUS_VERSION;
        return 412;
    }
    if (head->method == EDGE_HEAD) {
        return 0;
    }
    if (!edge_http_head_is(head->content_type, "application/offset+octet-stream")) {
        *why = "Content-Type must be application/offset+octet-stream";
        return 415;
    }
    if (!parse_offset(head->upload_offset, size, offset)) {
        *why = "Upload-Offset must be a number from 0 to the size given in the upload request";
        return 400;
    }
    if (head->length > size - *offset) {
        *why = "Upload-Offset plus Content-Length exceeds the size given in the upload request";
        return 400;
    }
    return 0;
}

void edge_http_tus_put_offset(const edge_http_head *head, uint64_t offset, uint64_t size, mesh_buf *out)
{
    mesh_buf_puts(out, head->method == EDGE_HEAD ? "HTTP/1.1 200 OK\r\n" : "HTTP/1.1 204 No Content\r\n");
    edge_http_date_put(mesh_clock_now().wall, out);
    mesh_buf_printf(out, EDGE_TUS_HEADERS "Upload-Offset: %" PRIu64 "\r\nUpload-Length: %" PRIu64 "\r\n", offset, size);
    if (head->origin.data != NULL) {
        mesh_buf_printf(out, "Access-Control-Allow-Origin: %.*s\r\n", (int)head->origin.size,
                        (const char *)head->origin.data);
    }
    mesh_buf_puts(out, "Cache-Control: no-store\r\nConnection: close\r\nVary: Origin\r\n\r\n");
}
