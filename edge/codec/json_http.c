/* Converts an HTTP API request (path, query and body) into the same struct as a WebSocket frame. Both transports thus
 * share one parser, and no path needs its own handler. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "edge/codec/json.h"
#include "mesh/text/percent.h"
#include "mesh/wire/fault.h"

#define TYPE_MAX 31
#define UNKNOWN "unknown request type; see /v1/openapi.json"

static mesh_err refuse(edge_json_error *error, uint32_t fault, const char *why)
{
    error->fault = fault;
    snprintf(error->detail, error->size, "%s", why);
    return MESH_MALFORMED;
}

/* Copies the request type. Returns false if its length or characters are invalid. */
static bool copy_type(mesh_slice type, char out[TYPE_MAX + 1])
{
    if (type.size == 0 || type.size > TYPE_MAX) {
        return false;
    }
    for (size_t i = 0; i < type.size; i++) {
        if (!islower(type.data[i]) && type.data[i] != '.' && type.data[i] != '_') {
            return false;
        }
        out[i] = (char)type.data[i];
    }
    out[type.size] = '\0';
    return true;
}

/* ---- fields in the body ---- */

static size_t count_blanks(mesh_slice s, bool from_end)
{
    size_t n = 0;
    while (n < s.size && memchr(" \t\r\n", s.data[from_end ? s.size - 1 - n : n], 4) != NULL) {
        n++;
    }
    return n;
}

static mesh_err put_body(mesh_slice body, mesh_buf *out, edge_json_error *error)
{
    static const uint8_t mark[] = { 0xef, 0xbb, 0xbf }; /* UTF-8 byte order mark, which some editors add */
    if (body.size >= sizeof mark && memcmp(body.data, mark, sizeof mark) == 0) {
        /* Replace the byte order mark with three spaces, so that byte offsets in error messages stay correct. */
        mesh_buf_puts(out, "   ");
        body = (mesh_slice){ body.data + sizeof mark, body.size - sizeof mark };
    }
    size_t begin = count_blanks(body, false);
    size_t end = body.size - count_blanks(body, true) - 1; /* index of the last non-blank byte */
    if (begin == body.size || (end - begin == 3 && memcmp(body.data + begin, "null", 4) == 0)) {
        mesh_buf_puts(out, "{}");
        return MESH_OK;
    }
    if (begin == end || body.data[begin] != '{' || body.data[end] != '}') {
        return refuse(error, FAULT_MALFORMED, "the body must be a JSON object, in UTF-8");
    }
    mesh_buf_put(out, body.data, body.size);
    return MESH_OK;
}

/* ---- fields in the query string (application/x-www-form-urlencoded) ---- */

/* Percent-decodes s into arena. Returns NULL for an invalid escape or a NUL. */
static char *unescape(mesh_slice s, mesh_arena *arena)
{
    char *text = mesh_arena_alloc(arena, s.size + 1);
    return mesh_percent_decode(s, MESH_PERCENT_FORM, text, s.size + 1) ? text : NULL;
}

/* Appends a query value as JSON of the field's type. */
static mesh_err put_value(const ProtobufCFieldDescriptor *field, const char *text, mesh_buf *out,
                          edge_json_error *error)
{
    bool number = field->type == PROTOBUF_C_TYPE_UINT64 || field->type == PROTOBUF_C_TYPE_UINT32;
    bool digits = text[0] != '\0' && text[strspn(text, "0123456789")] == '\0';
    /* PHP writes booleans as 1 and 0. */
    bool is_true = strcmp(text, "true") == 0 || strcmp(text, "1") == 0;
    bool is_false = strcmp(text, "false") == 0 || strcmp(text, "0") == 0;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE || edge_json_is_object_field(field)) {
        return refuse(error, FAULT_INVALID, "use POST to send an object");
    }
    if ((number && !digits) || (field->type == PROTOBUF_C_TYPE_BOOL && !is_true && !is_false)) {
        snprintf(error->detail, error->size, "%s: must be %s", field->name, number ? "a number" : "true or false");
        error->fault = FAULT_MALFORMED;
        return MESH_MALFORMED;
    }
    if (field->type == PROTOBUF_C_TYPE_BOOL) {
        mesh_buf_puts(out, is_true ? "true" : "false");
    } else if (number) {
        mesh_buf_puts(out, text);
    } else {
        edge_json_print_string(text, out);
    }
    return MESH_OK;
}

/* Returns true if `name` is a text field of edge_json_as. */
static bool is_identity(const char *name, bool reads_tenant)
{
    return strcmp(name, "as") == 0 || strcmp(name, "as_name") == 0 || (reads_tenant && strcmp(name, "tenant") == 0);
}

/* Returns a field of the request `desc`, one that any request may have, or NULL. */
static const ProtobufCFieldDescriptor *find_field(const ProtobufCMessageDescriptor *desc, const char *name)
{
    static const ProtobufCFieldDescriptor common[] = {
        { .name = "strict", .label = PROTOBUF_C_LABEL_NONE, .type = PROTOBUF_C_TYPE_BOOL },
        { .name = "moderated", .label = PROTOBUF_C_LABEL_NONE, .type = PROTOBUF_C_TYPE_BOOL },
        { .name = "app_user", .label = PROTOBUF_C_LABEL_NONE, .type = PROTOBUF_C_TYPE_BOOL },
        { .name = "client_msg_id", .label = PROTOBUF_C_LABEL_NONE, .type = PROTOBUF_C_TYPE_STRING },
    };
    for (size_t i = 0; i < sizeof common / sizeof *common; i++) {
        if (strcmp(name, common[i].name) == 0) {
            return &common[i];
        }
    }
    return protobuf_c_message_descriptor_get_field_by_name(desc, name);
}

/* Appends "name=value" to `out` as a JSON member. An item of an array goes to lists[the index of its field] instead. */
static mesh_err put_argument(const ProtobufCMessageDescriptor *desc, mesh_slice argument, bool reads_tenant,
                             mesh_arena *arena, mesh_buf *lists, mesh_buf *out, edge_json_ignored *ignored,
                             edge_json_error *error)
{
    const uint8_t *equal = memchr(argument.data, '=', argument.size);
    size_t n = equal != NULL ? (size_t)(equal - argument.data) : argument.size;
    const char *name = unescape((mesh_slice){ argument.data, n }, arena);
    const char *text =
        equal != NULL ? unescape((mesh_slice){ equal + 1, argument.size - n - 1 }, arena) : (const char *)"";
    if (name == NULL || text == NULL) {
        return refuse(error, FAULT_MALFORMED, "the query has an invalid percent escape");
    }
    const ProtobufCFieldDescriptor *field = find_field(desc, name);
    bool as = is_identity(name, reads_tenant);
    if (field == NULL && !as) {
        edge_json_ignored_add(ignored, "?", name);
        return MESH_OK;
    }
    if (field != NULL && field->label == PROTOBUF_C_LABEL_REPEATED) {
        mesh_buf *list = &lists[field - desc->fields];
        mesh_buf_puts(list, list->size > 0 ? "," : "");
        return put_value(field, text, list, error);
    }
    mesh_buf_puts(out, out->size > 1 ? "," : "");
    edge_json_print_string(name, out);
    mesh_buf_puts(out, ":");
    if (as) {
        edge_json_print_string(text, out);
        return MESH_OK;
    }
    return put_value(field, text, out, error);
}

/* Removes the first "name=value" from the query and returns it. The result may be empty. */
static mesh_slice next_argument(mesh_slice *query)
{
    const uint8_t *end = memchr(query->data, '&', query->size);
    mesh_slice argument = { query->data, end != NULL ? (size_t)(end - query->data) : query->size };
    size_t n = argument.size + (end != NULL);
    *query = (mesh_slice){ query->data + n, query->size - n };
    return argument;
}

const char *edge_json_http_parameter(mesh_slice query, const char *name, mesh_arena *arena)
{
    const size_t n = strlen(name);
    while (query.size > 0) {
        mesh_slice argument = next_argument(&query);
        if (argument.size > n && memcmp(argument.data, name, n) == 0 && argument.data[n] == '=') {
            return unescape((mesh_slice){ argument.data + n + 1, argument.size - n - 1 }, arena);
        }
    }
    return NULL;
}

/* Records every parameter as ignored, because a POST request does not use its query. */
static void ignore_query(mesh_slice query, mesh_arena *arena, edge_json_ignored *ignored)
{
    while (query.size > 0) {
        mesh_slice argument = next_argument(&query);
        const uint8_t *equal = memchr(argument.data, '=', argument.size);
        size_t n = equal != NULL ? (size_t)(equal - argument.data) : argument.size;
        if (argument.size > 0) {
            const char *name = unescape((mesh_slice){ argument.data, n }, arena);
            edge_json_ignored_add(ignored, "?", name != NULL ? name : "");
        }
    }
}

static mesh_err put_query(const char *type, mesh_slice query, bool reads_tenant, mesh_arena *arena, mesh_buf *out,
                          edge_json_ignored *ignored, edge_json_error *error)
{
    const ProtobufCFieldDescriptor *body = edge_json_find_body(&client__request__descriptor, type);
    if (body == NULL) {
        return refuse(error, FAULT_UNKNOWN_TYPE, UNKNOWN);
    }
    const ProtobufCMessageDescriptor *desc = body->descriptor;
    mesh_buf *lists = mesh_arena_alloc(arena, desc->n_fields * sizeof *lists);
    mesh_err err = MESH_OK;
    mesh_buf_puts(out, "{");
    while (err == MESH_OK && query.size > 0) {
        mesh_slice argument = next_argument(&query);
        if (argument.size > 0) {
            err = put_argument(desc, argument, reads_tenant, arena, lists, out, ignored, error);
        }
    }
    for (unsigned i = 0; i < desc->n_fields; i++) {
        if (lists[i].size > 0) {
            mesh_buf_printf(out, "%s\"%s\":[%.*s]", out->size > 1 ? "," : "", desc->fields[i].name, (int)lists[i].size,
                            (const char *)lists[i].data);
        }
        mesh_buf_fini(&lists[i]);
    }
    mesh_buf_puts(out, "}");
    return err;
}

mesh_err edge_json_http_parse(mesh_slice type, bool get, mesh_slice query, mesh_slice body, mesh_arena *arena,
                              Client__Request **request_p, edge_json_as *as, edge_json_ignored *ignored,
                              edge_json_error *error)
{
    char name[TYPE_MAX + 1];
    if (!copy_type(type, name)) {
        return refuse(error, FAULT_UNKNOWN_TYPE, UNKNOWN);
    }
    if (!get) {
        ignore_query(query, arena, ignored);
    }
    mesh_buf line = { 0 };
    bool reads_tenant = as != NULL && as->reads_tenant;
    mesh_err err =
        get ? put_query(name, query, reads_tenant, arena, &line, ignored, error) : put_body(body, &line, error);
    if (err == MESH_OK) {
        err = edge_json_parse_fields(name, mesh_buf_slice(&line), arena, request_p, as, ignored, error);
        if (err != MESH_OK && error->fault == FAULT_UNKNOWN_TYPE) {
            err = refuse(error, FAULT_UNKNOWN_TYPE, UNKNOWN);
        }
    }
    mesh_buf_fini(&line);
    return err;
}

void edge_json_print_ignored(const edge_json_ignored *ignored, mesh_buf *out)
{
    for (size_t i = 0; i < ignored->count && i < EDGE_JSON_IGNORED_MAX; i++) {
        mesh_buf_puts(out, i == 0 ? ",\"ignored_fields\":[" : ",");
        edge_json_print_string(ignored->names[i], out);
    }
    mesh_buf_puts(out, "]");
    if (ignored->count > EDGE_JSON_IGNORED_MAX) {
        mesh_buf_printf(out, ",\"ignored_more\":%zu", ignored->count - EDGE_JSON_IGNORED_MAX);
    }
}

const char *edge_json_target_id(const Client__Request *request)
{
    static const char *const names[] = { "chat", "to", "user" };
    const ProtobufCFieldDescriptor *member =
        protobuf_c_message_descriptor_get_field(&client__request__descriptor, (unsigned)request->body_case);
    /* Get a pointer to the request's body, whatever its type. All members of the union have the same address, so
     * reading the member `hello` works for every type. */
    const char *body = member != NULL ? (const char *)request->hello : NULL;
    for (size_t i = 0; body != NULL && i < sizeof names / sizeof *names; i++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name(member->descriptor, names[i]);
        if (field != NULL && field->type == PROTOBUF_C_TYPE_STRING && field->label != PROTOBUF_C_LABEL_REPEATED) {
            const char *text;
            memcpy((void *)&text, body + field->offset, sizeof text);
            if (text != NULL && text[0] != '\0') {
                return text;
            }
        }
    }
    return "";
}

/* protobuf-c points every absent string field at protobuf_c_empty_string, so an empty string at any other address was
 * sent by the client. */
bool edge_json_is_explicit_empty(const char *text)
{
    return text[0] == '\0' && text != protobuf_c_empty_string;
}
