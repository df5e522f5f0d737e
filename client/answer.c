/* Parses the HTTP responses to long polls. */
#include "client/answer.h"

#include <llhttp.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mesh/base/alloc.h"

/* ---- llhttp callbacks; they return 0 to continue ---- */

static void append(char *word, const char *at, size_t size)
{
    size_t n = strlen(word);
    size_t room = CLIENT_ANSWER_HEADER_SIZE - 1 - n;
    size_t taken = size < room ? size : room;
    memcpy(word + n, at, taken);
    word[n + taken] = '\0';
}

static int on_name(llhttp_t *parser, const char *at, size_t size)
{
    client_answer *a = parser->data;
    append(a->name, at, size);
    return 0;
}

static int on_value(llhttp_t *parser, const char *at, size_t size)
{
    client_answer *a = parser->data;
    append(a->value, at, size);
    return 0;
}

static int on_line(llhttp_t *parser)
{
    client_answer *a = parser->data;
    if (strcasecmp(a->name, "content-type") == 0) {
        a->has_frames = strcasecmp(a->value, "application/x-protobuf") == 0;
    }
    a->name[0] = a->value[0] = '\0';
    return 0;
}

static int on_head(llhttp_t *parser)
{
    client_answer *a = parser->data;
    a->status = parser->status_code;
    return 0;
}

static int on_body(llhttp_t *parser, const char *at, size_t size)
{
    client_answer *a = parser->data;
    a->too_big = size > CLIENT_ANSWER_MAX - a->body.size;
    if (!a->too_big) {
        mesh_buf_put(&a->body, at, size);
    }
    return a->too_big ? -1 : 0;
}

static int on_end(llhttp_t *parser)
{
    client_answer *a = parser->data;
    if (a->status / 100 == 1) { /* informational response; the final one follows */
        a->status = 0;
        return 0;
    }
    a->complete = true;
    a->keep_alive = llhttp_should_keep_alive(parser) != 0;
    return HPE_PAUSED;
}

static const llhttp_settings_t CALLBACKS = { .on_header_field = on_name,
                                             .on_header_value = on_value,
                                             .on_header_value_complete = on_line,
                                             .on_headers_complete = on_head,
                                             .on_body = on_body,
                                             .on_message_complete = on_end };

/* ---- public functions ---- */

void client_answer_open(client_answer *a)
{
    *a = (client_answer){ 0 };
    a->parser = mesh_alloc(sizeof *a->parser);
    llhttp_init(a->parser, HTTP_RESPONSE, &CALLBACKS);
    a->parser->data = a;
}

void client_answer_close(client_answer *a)
{
    mesh_buf_fini(&a->body);
    free(a->parser);
    a->parser = NULL;
}

mesh_err client_answer_take(client_answer *a, mesh_slice bytes)
{
    llhttp_errno_t err = llhttp_execute(a->parser, (const char *)bytes.data, bytes.size);
    if (a->complete) {
        return MESH_OK;
    }
    if (a->too_big) {
        return MESH_TOO_BIG;
    }
    return err == HPE_OK ? MESH_AGAIN : MESH_MALFORMED;
}

mesh_err client_answer_end(client_answer *a)
{
    llhttp_errno_t err = llhttp_finish(a->parser);
    a->keep_alive = false;
    return a->complete && (err == HPE_OK || err == HPE_PAUSED) ? MESH_OK : MESH_CLOSED;
}
