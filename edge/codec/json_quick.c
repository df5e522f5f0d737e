/* The fast path of the JSON decoder: parses compact frames in one pass, directly into their structs. It reports no
 * errors. Instead, it leaves every invalid or unusual frame to the jansson parser (edge/codec/json_in.c). For any frame
 * that the fast path accepts, both parsers must produce the same message; tests/fixtures/edge/json_reference.c checks
 * this for tests/unit/edge/codec/test_edge_json_quick.c and tests/fuzz/fuzz_client_json.c. */
#include <assert.h>
#include <string.h>

#include "edge/codec/json.h"
#include "mesh/text/utf8.h"

/* Maximum line size. A line this short cannot exceed the limits on array items and JSON values, so this parser does not
 * check them. */
#define LINE_MAX_BYTES 8192
#define DEPTH_MAX 8
#define FIELDS_MAX 64 /* maximum fields per message: each has one bit in the mask `seen` */
#define DIGITS_MAX 15 /* maximum digits of an integer; keeps it below EDGE_JSON_INT_MAX */

static_assert(LINE_MAX_BYTES <= MESH_WIRE_ELEMENTS, "a line must not hold too many array items");
static_assert(LINE_MAX_BYTES <= EDGE_JSON_ELEMENTS, "a line must not hold too many values");

typedef struct parser {
    char *at; /* current position in a NUL-terminated copy of the line; strings are unescaped in place */
    mesh_arena *arena;
    unsigned depth;
} parser;

static bool parse_object(parser *p, const ProtobufCMessageDescriptor *desc, ProtobufCMessage **out);

static bool take(parser *p, char c)
{
    bool found = *p->at == c;
    p->at += found;
    return found;
}

static bool take_text(parser *p, const char *text)
{
    size_t size = strlen(text);
    bool found = strncmp(p->at, text, size) == 0;
    p->at += found ? size : 0;
    return found;
}

/* Returns the character of a one-letter escape, or 0 for any other escape. */
static char unescape(char letter)
{
    static const char letters[] = "\"\\/bfnrt", characters[] = "\"\\/\b\f\n\r\t";
    const char *found = memchr(letters, letter, sizeof letters - 1);
    return characters[found != NULL ? (size_t)(found - letters) : sizeof characters - 1];
}

static bool parse_string(parser *p, char **out)
{
    if (!take(p, '"')) {
        return false;
    }
    char *from = p->at + strcspn(p->at, "\"\\"), *to = from;
    for (; *from != '"'; from++) {
        char c = *from == '\\' ? unescape(*++from) : *from;
        if (c == '\0') {
            return false;
        }
        *to++ = c;
    }
    *to = '\0';
    *out = p->at;
    p->at = from + 1;
    return true;
}

/* Parses an unsigned integer of at most DIGITS_MAX digits. It stops before a fraction or an exponent. The caller
 * then finds no delimiter there, and leaves the frame to jansson. */
static bool parse_uint(parser *p, uint64_t *out)
{
    const char *first = p->at;
    for (*out = 0; *p->at >= '0' && *p->at <= '9' && p->at - first < DIGITS_MAX; p->at++) {
        *out = *out * 10 + (uint64_t)(*p->at - '0');
    }
    return p->at - first == 1 || (p->at > first && *first != '0');
}

static bool parse_value(parser *p, const ProtobufCFieldDescriptor *field, void *at)
{
    char *text;
    uint64_t n;
    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
        return !edge_json_is_object_field(field) && parse_string(p, at);
    case PROTOBUF_C_TYPE_UINT64:
        return parse_uint(p, at);
    case PROTOBUF_C_TYPE_UINT32:
        if (!parse_uint(p, &n) || n > UINT32_MAX) {
            return false;
        }
        *(uint32_t *)at = (uint32_t)n;
        return true;
    case PROTOBUF_C_TYPE_FIXED64:
        return parse_string(p, &text) && edge_json_fixed64(text, at);
    case PROTOBUF_C_TYPE_ENUM:
        return parse_string(p, &text) && edge_json_enum(text, field->descriptor, at);
    case PROTOBUF_C_TYPE_BOOL:
        *(protobuf_c_boolean *)at = take_text(p, "true");
        return *(protobuf_c_boolean *)at || take_text(p, "false");
    case PROTOBUF_C_TYPE_MESSAGE:
        return parse_object(p, field->descriptor, at);
    default:
        return false;
    }
}

static bool parse_array(parser *p, const ProtobufCFieldDescriptor *field, char *base)
{
    size_t size = edge_json_item_size(field), n = 0;
    char *items = NULL;
    if (!take(p, '[')) {
        return false;
    }
    do {
        if ((n & (n - 1)) == 0) { /* n is 0 or a power of two, so the array is full */
            char *larger = mesh_arena_alloc(p->arena, (2 * n + 1) * size);
            items = n > 0 ? memcpy(larger, items, n * size) : larger;
        }
        if (!parse_value(p, field, items + n++ * size)) {
            return false;
        }
    } while (take(p, ','));
    *(size_t *)(void *)(base + field->quantifier_offset) = n;
    *(char **)(void *)(base + field->offset) = items;
    return take(p, ']');
}

static bool parse_key(parser *p, char **key_p)
{
    return parse_string(p, key_p) && take(p, ':');
}

/* Returns the field named `key`, or NULL. Bit i of `seen` is set if field i has been parsed. Keys usually arrive in
 * schema order, so the search starts after the highest set bit. */
static const ProtobufCFieldDescriptor *find_field(const ProtobufCMessageDescriptor *desc, const char *key,
                                                  uint64_t seen)
{
    for (unsigned i = seen != 0 ? 64 - (unsigned)__builtin_clzll(seen) : 0; i < desc->n_fields; i++) {
        if (desc->fields[i].name[0] == key[0] && strcmp(desc->fields[i].name, key) == 0) {
            return &desc->fields[i];
        }
    }
    return protobuf_c_message_descriptor_get_field_by_name(desc, key);
}

/* Parses the value of `key` into `message`. Returns false for an unknown or duplicate key. `seen` has one bit for
 * each field that has already been parsed. */
static bool parse_field(parser *p, const char *key, ProtobufCMessage *message, uint64_t *seen)
{
    const ProtobufCMessageDescriptor *desc = message->descriptor;
    const ProtobufCFieldDescriptor *field = find_field(desc, key, *seen);
    if (field == NULL || field - desc->fields >= FIELDS_MAX || (*seen >> (field - desc->fields) & 1) != 0) {
        return false;
    }
    *seen |= UINT64_C(1) << (field - desc->fields);
    char *base = (char *)message;
    return field->label == PROTOBUF_C_LABEL_REPEATED ? parse_array(p, field, base)
                                                     : parse_value(p, field, base + field->offset);
}

static ProtobufCMessage *new_message(parser *p, const ProtobufCMessageDescriptor *desc)
{
    ProtobufCMessage *message = mesh_arena_alloc_uninit(p->arena, desc->sizeof_message);
    protobuf_c_message_init(desc, message);
    return message;
}

static bool parse_object(parser *p, const ProtobufCMessageDescriptor *desc, ProtobufCMessage **out)
{
    uint64_t seen = 0;
    char *key;
    if (++p->depth > DEPTH_MAX || !take(p, '{')) {
        return false;
    }
    *out = new_message(p, desc);
    do {
        if (!parse_key(p, &key) || !parse_field(p, key, *out, &seen)) {
            return false;
        }
    } while (take(p, ','));
    p->depth--;
    return take(p, '}');
}

/* Parses the JSON members that follow `type`: the fields of the body, and possibly the frame's `id`. has_id is true if
 * `id` came before `type`. */
static bool parse_body(parser *p, ProtobufCMessage *body, bool has_id, uint64_t *id_p)
{
    uint64_t seen = 0;
    char *key;
    while (take(p, ',')) {
        if (!parse_key(p, &key) || strcmp(key, "type") == 0) {
            return false;
        }
        bool is_id = strcmp(key, "id") == 0;
        if (is_id ? has_id || !parse_uint(p, id_p) : !parse_field(p, key, body, &seen)) {
            return false;
        }
        has_id = has_id || is_id;
    }
    /* If the body type has its own field named `id`, the JSON key "id" must set both that field and the frame's ID.
     * This parser sets only the frame's ID, so it leaves such a frame to the jansson parser. */
    return take(p, '}') && (!has_id || protobuf_c_message_descriptor_get_field_by_name(body->descriptor, "id") == NULL);
}

/* Returns true if the line is valid UTF-8 and has no control characters. Compact JSON never contains control
 * characters. */
static bool is_text(mesh_slice line)
{
    if (mesh_utf8_is_plain(line.data, line.size)) {
        return true;
    }
    for (size_t i = 0; i < line.size; i++) {
        if (line.data[i] < ' ') {
            return false;
        }
    }
    return mesh_utf8_valid(line.data, line.size, NULL);
}

ProtobufCMessage *edge_json_quick(mesh_slice line, const ProtobufCMessageDescriptor *desc, mesh_arena *arena,
                                  uint64_t *id_p)
{
    if (line.size == 0 || line.size > LINE_MAX_BYTES || !is_text(line)) {
        return NULL;
    }
    parser p = { .at = memcpy(mesh_arena_alloc_uninit(arena, line.size + 1), line.data, line.size), .arena = arena };
    char *end = p.at + line.size, *type;
    *end = '\0';
    *id_p = 0;
    bool has_id = take_text(&p, "{\"id\":");
    bool opened = has_id ? parse_uint(&p, id_p) && take(&p, ',') : take(&p, '{');
    if (!opened || !take_text(&p, "\"type\":") || !parse_string(&p, &type)) {
        return NULL;
    }
    const ProtobufCFieldDescriptor *kind = edge_json_find_body(desc, type);
    if (kind == NULL) {
        return NULL;
    }
    ProtobufCMessage *body = new_message(&p, kind->descriptor);
    if (!parse_body(&p, body, has_id, id_p) || p.at != end) {
        return NULL;
    }
    char *frame = (char *)new_message(&p, desc);
    *(uint64_t *)(void *)(frame + protobuf_c_message_descriptor_get_field(desc, 1)->offset) = *id_p;
    *(ProtobufCMessage **)(void *)(frame + kind->offset) = body;
    *(uint32_t *)(void *)(frame + kind->quantifier_offset) = kind->id;
    return (ProtobufCMessage *)(void *)frame;
}
