/* JSON decoder: parses a line with jansson and fills in a protobuf struct according to its descriptor. */
#include <assert.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/codec/frame_id.h"
#include "edge/codec/json.h"
#include "edge/codec/json_scope.h"
#include "mesh/text/json.h"
#include "mesh/wire/fault.h"

typedef struct reader {
    mesh_arena *arena;
    edge_json_error *error;
    size_t items; /* Number of array items parsed so far. The limit is the same as for a protobuf frame. */
} reader;

static bool read_fields(reader *r, json_t *object, const ProtobufCMessageDescriptor *desc, ProtobufCMessage *message);

__attribute__((format(printf, 3, 4))) static bool refuse(edge_json_error *error, uint32_t fault, const char *format,
                                                         ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(error->detail, error->size, format, args);
    va_end(args);
    error->fault = fault;
    return false;
}

/* Checks the limits on nesting depth and element count before jansson parses the line. The check is needed because
 * jansson allows 2,048 levels of nesting, and allocates about 170 bytes for each "{}". */
static bool scan(mesh_slice line, unsigned depth_max, edge_json_error *error)
{
    unsigned depth = 0;
    unsigned elements = 0;
    bool in_string = false;
    for (size_t i = 0; i < line.size; i++) {
        uint8_t c = line.data[i];
        if (in_string) {
            if (c == '\\') {
                i++;
            } else if (c == '"') {
                in_string = false;
            }
            continue;
        }
        if (c == '"') {
            in_string = true;
        } else if (c == '{' || c == '[') {
            depth++;
            elements++;
        } else if ((c == '}' || c == ']') && depth > 0) {
            depth--;
        } else if (c == ',') {
            elements++;
        }
        if (depth > depth_max) {
            return refuse(error, FAULT_MALFORMED, "the JSON is nested deeper than %u levels", depth_max);
        }
    }
    return elements <= EDGE_JSON_ELEMENTS ||
           refuse(error, FAULT_MALFORMED, "the JSON has %u elements; the limit is %d", elements, EDGE_JSON_ELEMENTS);
}

static bool wrong(reader *r, const ProtobufCFieldDescriptor *field, const char *want)
{
    return refuse(r->error, FAULT_MALFORMED, "%s must be %s", field->name, want);
}

static bool read_uint(const json_t *value, uint64_t max, uint64_t *out)
{
    json_int_t n = json_integer_value(value);
    if (!json_is_integer(value) || n < 0 || (uint64_t)n > max) {
        return false;
    }
    *out = (uint64_t)n;
    return true;
}

bool edge_json_fixed64(const char *s, uint64_t *out)
{
    size_t n = strlen(s);
    uint64_t v = 0;
    for (size_t i = 0; i < n; i++) {
        if (s[i] < '0' || s[i] > '9') {
            return false;
        }
        uint64_t digit = (uint64_t)(s[i] - '0');
        if (v > (UINT64_MAX - digit) / 10) {
            return false;
        }
        v = v * 10 + digit;
    }
    *out = v;
    return n >= 1 && n <= 20;
}

bool edge_json_enum(const char *s, const ProtobufCEnumDescriptor *desc, int *out)
{
    size_t prefix = edge_json_enum_prefix(desc);
    for (unsigned i = 0; i < desc->n_values; i++) {
        const char *name = desc->values[i].name + prefix;
        size_t j = 0;
        while (s[j] != '\0' && name[j] != '\0' && s[j] == (name[j] >= 'A' && name[j] <= 'Z' ? name[j] + 32 : name[j])) {
            j++;
        }
        if (s[j] == '\0' && name[j] == '\0') {
            *out = desc->values[i].value;
            return true;
        }
    }
    return false;
}

static bool read_message(reader *r, json_t *value, const ProtobufCFieldDescriptor *field, ProtobufCMessage **out)
{
    if (!json_is_object(value)) {
        return wrong(r, field, "an object");
    }
    const ProtobufCMessageDescriptor *desc = field->descriptor;
    ProtobufCMessage *message = mesh_arena_alloc(r->arena, desc->sizeof_message);
    protobuf_c_message_init(desc, message);
    if (!read_fields(r, value, desc, message)) {
        return false;
    }
    *out = message;
    return true;
}

/* Serializes `object` as compact JSON with sorted keys, into arena. Real numbers get 15 digits, because jansson's
 * default of 17 turns 19.99 into 19.989999999999998. If 15 digits would change a value, the default is used instead. */
static char *dump_object(const json_t *object, mesh_arena *arena)
{
    char *text = mesh_json_dump(object, JSON_COMPACT | JSON_SORT_KEYS | JSON_REAL_PRECISION(15));
    json_t *again = mesh_json_load(text, strlen(text), NULL);
    if (!json_equal(object, again)) {
        free(text);
        text = mesh_json_dump(object, JSON_COMPACT | JSON_SORT_KEYS);
    }
    assert(text != NULL);
    char *copy = mesh_arena_strdup(arena, text);
    json_decref(again);
    free(text);
    return copy;
}

char *edge_json_canonical_object(const char *text, mesh_arena *arena)
{
    char detail[1];
    edge_json_error error = { .detail = detail, .size = sizeof detail };
    bool shallow = scan((mesh_slice){ (const uint8_t *)text, strlen(text) }, EDGE_JSON_METADATA_DEPTH, &error);
    json_t *object = shallow ? mesh_json_load(text, strlen(text), NULL) : NULL;
    char *canonical = json_is_object(object) ? dump_object(object, arena) : NULL;
    json_decref(object);
    return canonical;
}

static bool read_object_text(reader *r, const json_t *value, const ProtobufCFieldDescriptor *field, char **out)
{
    if (json_is_array(value) && json_array_size(value) == 0) { /* PHP encodes an empty map as [] */
        *out = mesh_arena_strdup(r->arena, "{}");
        return true;
    }
    if (!json_is_object(value)) {
        return wrong(r, field, "an object");
    }
    *out = dump_object(value, r->arena);
    return true;
}

static bool read_value(reader *r, json_t *value, const ProtobufCFieldDescriptor *field, void *at)
{
    uint64_t n;
    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
        if (edge_json_is_object_field(field)) {
            return read_object_text(r, value, field, at);
        }
        if (!json_is_string(value) || mesh_json_big_digits(value) != NULL) {
            return wrong(r, field, "a string");
        }
        size_t size = json_string_length(value) + 1;
        char *copy = mesh_arena_alloc(r->arena, size);
        memcpy(copy, json_string_value(value), size);
        *(char **)at = copy;
        return true;
    case PROTOBUF_C_TYPE_UINT64:
        return read_uint(value, EDGE_JSON_INT_MAX, at) || wrong(r, field, "an integer from 0 to 2^53-1");
    case PROTOBUF_C_TYPE_FIXED64:
        return (json_is_string(value) && edge_json_fixed64(json_string_value(value), at)) ||
               wrong(r, field, "a string of decimal digits");
    case PROTOBUF_C_TYPE_UINT32:
        if (!read_uint(value, UINT32_MAX, &n)) {
            return wrong(r, field, "an integer from 0 to 2^32-1");
        }
        *(uint32_t *)at = (uint32_t)n;
        return true;
    case PROTOBUF_C_TYPE_BOOL:
        *(protobuf_c_boolean *)at = json_is_true(value);
        return json_is_boolean(value) || wrong(r, field, "true or false");
    case PROTOBUF_C_TYPE_ENUM:
        return (json_is_string(value) && edge_json_enum(json_string_value(value), field->descriptor, at)) ||
               refuse(r->error, json_is_string(value) ? FAULT_INVALID : FAULT_MALFORMED,
                      "%s must be one of the documented values", field->name);
    case PROTOBUF_C_TYPE_MESSAGE:
        return read_message(r, value, field, at);
    default:
        assert(false); /* a field type that client.proto does not use */
        return false;
    }
}

/* Prefixes the error detail with the array name and the index of the invalid item. */
static bool wrong_item(reader *r, const char *list, size_t i)
{
    char what[96];
    snprintf(what, sizeof what, "%s", r->error->detail);
    return refuse(r->error, r->error->fault, "%s[%zu]: %s", list, i, what);
}

size_t edge_json_item_size(const ProtobufCFieldDescriptor *field)
{
    bool wide = field->type == PROTOBUF_C_TYPE_STRING || field->type == PROTOBUF_C_TYPE_MESSAGE ||
                field->type == PROTOBUF_C_TYPE_UINT64 || field->type == PROTOBUF_C_TYPE_FIXED64;
    return wide ? sizeof(uint64_t) : sizeof(uint32_t);
}

static bool read_array(reader *r, json_t *value, const ProtobufCFieldDescriptor *field, char *base)
{
    if (!json_is_array(value)) {
        return wrong(r, field, "an array");
    }
    size_t n = json_array_size(value);
    r->items += n;
    if (r->items > MESH_WIRE_ELEMENTS) {
        return refuse(r->error, FAULT_MALFORMED, "%s: the frame has %zu array items; the limit is %d", field->name,
                      r->items, MESH_WIRE_ELEMENTS);
    }
    size_t size = edge_json_item_size(field);
    char *items = mesh_arena_alloc(r->arena, n * size + 1);
    for (size_t i = 0; i < n; i++) {
        if (!read_value(r, json_array_get(value, i), field, items + i * size)) {
            return wrong_item(r, field->name, i);
        }
    }
    if (n > 0) {
        *(size_t *)(void *)(base + field->quantifier_offset) = n;
        *(char **)(void *)(base + field->offset) = items;
    }
    return true;
}

/* A `"disappear_s":0` that is the only rule turns the timer off. Beside other rules it keeps the timer, because
 * serializers write 0 for an unset field. The decoded message cannot tell 0 from an absent field. */
static void read_zero_timer(const json_t *object, Client__ChatRules *rules)
{
    const ProtobufCMessageDescriptor *desc = rules->base.descriptor;
    unsigned given = 0;
    for (unsigned i = 2; i < desc->n_fields; i++) { /* after chat and client_msg_id */
        given += json_object_get(object, desc->fields[i].name) != NULL ? 1 : 0;
    }
    if (given == 1 && rules->disappear_s == 0 && json_is_number(json_object_get(object, "disappear_s"))) {
        rules->no_disappear = true;
    }
}

static bool read_fields(reader *r, json_t *object, const ProtobufCMessageDescriptor *desc, ProtobufCMessage *message)
{
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(desc, key);
        if (field == NULL || json_is_null(value)) {
            continue;
        }
        char *base = (char *)message;
        if (!(field->label == PROTOBUF_C_LABEL_REPEATED ? read_array(r, value, field, base)
                                                        : read_value(r, value, field, base + field->offset))) {
            return false;
        }
    }
    if (desc == &client__chat_rules__descriptor) {
        read_zero_timer(object, (Client__ChatRules *)message);
    } else if (desc == &client__user_set__descriptor && json_is_false(json_object_get(object, "guest"))) {
        ((Client__UserSet *)message)->no_guest = true; /* the message cannot tell false from an absent field */
    }
    return true;
}

/* Looks up a JSON type name among the members of the oneof `body`. The "." in a type name replaces the first "_" of the
 * member's name: "chat.create" is chat_create. */
const ProtobufCFieldDescriptor *edge_json_find_body(const ProtobufCMessageDescriptor *desc, const char *type)
{
    char name[32];
    size_t n = strlen(type);
    const char *dot = strchr(type, '.');
    const char *underscore = strchr(type, '_');
    if (n >= sizeof name || (underscore != NULL && (dot == NULL || underscore < dot))) {
        return NULL;
    }
    memcpy(name, type, n + 1);
    if (dot != NULL) {
        name[dot - type] = '_';
    }
    const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(desc, name);
    return field != NULL && (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 ? field : NULL;
}

static bool read_frame(reader *r, json_t *root, const ProtobufCMessageDescriptor *desc, ProtobufCMessage *message,
                       uint64_t *id_p)
{
    if (!json_is_object(root)) {
        return refuse(r->error, FAULT_MALFORMED, "a frame must be an object");
    }
    char *base = (char *)message;
    json_t *id = json_object_get(root, "id");
    if (id != NULL && !json_is_null(id) && !read_uint(id, EDGE_JSON_INT_MAX, id_p)) {
        return refuse(r->error, FAULT_MALFORMED, "id must be an integer from 0 to 2^53-1");
    }
    const ProtobufCFieldDescriptor *id_field = protobuf_c_message_descriptor_get_field(desc, 1);
    *(uint64_t *)(void *)(base + id_field->offset) = *id_p;
    const json_t *type = json_object_get(root, "type");
    if (!json_is_string(type)) {
        return refuse(r->error, FAULT_MALFORMED, "type must be a string");
    }
    const ProtobufCFieldDescriptor *field = edge_json_find_body(desc, json_string_value(type));
    if (field == NULL) {
        return refuse(r->error, FAULT_UNKNOWN_TYPE, "unknown type");
    }
    ProtobufCMessage **body = (ProtobufCMessage **)(void *)(base + field->offset);
    if (!read_message(r, root, field, body)) {
        return false;
    }
    *(uint32_t *)(void *)(base + field->quantifier_offset) = field->id;
    return true;
}

/* Reads the optional string field `key`. Sets *text to a copy in the arena, or to NULL if the field is absent. */
static bool read_as(reader *r, const json_t *root, const char *key, const char **text)
{
    const json_t *value = json_object_get(root, key);
    *text = json_is_string(value) && mesh_json_big_digits(value) == NULL
                ? mesh_arena_strdup(r->arena, json_string_value(value))
                : NULL;
    return value == NULL || json_is_null(value) || *text != NULL ||
           refuse(r->error, FAULT_MALFORMED, "%s must be a string", key);
}

/* Reports a JSON syntax error. Encoding errors get specific messages because imported history often contains Latin-1
 * text or truncated emoji. */
static bool not_json(edge_json_error *error, const json_error_t *why)
{
    static const char half[] = "invalid Unicode"; /* jansson has no error code for this case */
    const char *what = json_error_code(why) == json_error_invalid_utf8     ? ": invalid UTF-8"
                       : json_error_code(why) == json_error_null_character ? ": \\u0000 is not allowed"
                       : strncmp(why->text, half, sizeof half - 1) == 0    ? ": unpaired surrogate, such as \\ud83d"
                                                                           : "";
    if (json_error_code(why) == json_error_duplicate_key) {
        return refuse(error, FAULT_MALFORMED, "duplicate field near byte %d", why->position);
    }
    if (json_error_code(why) == json_error_numeric_overflow) {
        return refuse(error, FAULT_MALFORMED, "the number near byte %d is too large; the limit is about 1.8e308",
                      why->position);
    }
    return refuse(error, FAULT_MALFORMED, "invalid JSON near byte %d%s", why->position, what);
}

/* Returns the parsed JSON, or NULL after filling in `error`. */
static json_t *load(mesh_slice line, edge_json_error *error)
{
    json_error_t why;
    if (!scan(line, EDGE_JSON_DEPTH, error)) {
        return NULL;
    }
    json_t *root = mesh_json_load((const char *)line.data, line.size, &why);
    if (root == NULL) {
        not_json(error, &why);
    }
    return root;
}

static bool read_flag(reader *r, const json_t *root, const char *key, bool *flag_p)
{
    const json_t *value = json_object_get(root, key);
    *flag_p = json_is_true(value);
    return value == NULL || json_is_null(value) || json_is_boolean(value) ||
           refuse(r->error, FAULT_MALFORMED, "%s must be true or false", key);
}

static bool read_identity(reader *r, const json_t *root, edge_json_as *as)
{
    return read_flag(r, root, "moderated", &as->moderated) && read_flag(r, root, "app_user", &as->app_user) &&
           read_as(r, root, "as", &as->user) && read_as(r, root, "as_name", &as->name) &&
           (!as->reads_tenant || read_as(r, root, "tenant", &as->tenant));
}

static bool read_root(reader *r, json_t *root, const ProtobufCMessageDescriptor *desc, ProtobufCMessage **message_p,
                      uint64_t *id_p, edge_json_as *as)
{
    ProtobufCMessage *message = mesh_arena_alloc(r->arena, desc->sizeof_message);
    protobuf_c_message_init(desc, message);
    if (!read_frame(r, root, desc, message, id_p) || (as != NULL && !read_identity(r, root, as))) {
        return false;
    }
    *message_p = message;
    return true;
}

mesh_err edge_json_parse(mesh_slice line, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                         ProtobufCMessage **message_p, uint64_t *id_p, edge_json_as *as, edge_json_error *error)
{
    ProtobufCMessage *quick = as == NULL ? edge_json_quick(line, desc, arena, id_p) : NULL;
    if (quick != NULL) {
        *message_p = quick;
        return MESH_OK;
    }
    reader r = { .arena = arena, .error = error };
    json_t *root = load(line, error);
    *id_p = root != NULL ? 0 : edge_frame_id_of_json(line);
    bool ok = root != NULL && read_root(&r, root, desc, message_p, id_p, as);
    json_decref(root);
    return ok ? MESH_OK : MESH_MALFORMED;
}

/* Adds a field that comes from the URL, such as the request type, to the JSON object. Takes ownership of `value`. */
static bool add_field(json_t *root, const char *key, json_t *value, edge_json_error *error)
{
    const json_t *given = json_object_get(root, key);
    bool absent = given == NULL || json_is_null(given);
    json_object_set_new(root, key, value);
    return absent || refuse(error, FAULT_MALFORMED, "an HTTP request body must not contain `type` or `id`");
}

static bool check_scope(const char *type, const json_t *root, const edge_json_as *as, edge_json_error *error)
{
    const char *blank = as != NULL ? edge_json_scope_find_blank(type, root, as->reads_tenant) : NULL;
    return blank == NULL ||
           refuse(error, FAULT_INVALID, "%s: must be an ID, not null or empty; pass one, or omit the field", blank);
}

/* A status with `"show":"auto"` and no list `changed` gets the list of all its fields. It then still replaces the
 * status, and the handler can tell it from one that does not name `show`. */
static void read_named_show(const json_t *object, Client__Status *status)
{
    static char *all[] = { "show", "text", "until_ms" };
    if (status->n_changed == 0 && json_is_string(json_object_get(object, "show"))) {
        status->changed = all;
        status->n_changed = sizeof all / sizeof *all;
    }
}

mesh_err edge_json_parse_fields(const char *type, mesh_slice fields, mesh_arena *arena, Client__Request **request_p,
                                edge_json_as *as, edge_json_ignored *ignored, edge_json_error *error)
{
    reader r = { .arena = arena, .error = error };
    ProtobufCMessage *message = NULL;
    uint64_t id = 0;
    json_t *root = load(fields, error);
    bool ok = root != NULL && add_field(root, "type", json_string(type), error) &&
              add_field(root, "id", json_integer(EDGE_JSON_CALL_ID), error) &&
              read_root(&r, root, &client__request__descriptor, &message, &id, as) &&
              check_scope(type, root, as, error);
    if (ok && strcmp(type, "status") == 0) {
        read_named_show(root, ((Client__Request *)message)->status);
    }
    if (ok && as != NULL && as->reads_tenant) {
        json_object_del(root, "tenant"); /* so that it is not reported as an unknown field */
    }
    if (ok && !edge_json_ignored_find(ignored, root, edge_json_find_body(message->descriptor, type)->descriptor)) {
        ok = refuse(error, FAULT_MALFORMED, "strict must be true or false");
    }
    json_decref(root);
    if (!ok) {
        return MESH_MALFORMED;
    }
    *request_p = (Client__Request *)message;
    return MESH_OK;
}
