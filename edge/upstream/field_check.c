/* Validates the size and syntax of request fields, and formats the error messages. */
#include "edge/upstream/field_check.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "edge/common/unicode.h"
#include "edge/session/core_state.h"
#include "mesh/fault.h"
#include "mesh/id.h"
#include "mesh/msg/content_check.h"
#include "mesh/msg/wide_values.h"
#include "mesh/utf8.h"
#include "mesh/version.h"

#define MESSAGE_SIZE 256

__attribute__((format(printf, 2, 3))) static const char *say(const edge_ctx *ctx, const char *format, ...)
{
    char *text = mesh_arena_alloc(ctx->turn->arena, MESSAGE_SIZE);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, MESSAGE_SIZE, format, args);
    va_end(args);
    return text;
}

const char *edge_field_check_count(const edge_ctx *ctx, const char *field, size_t n, size_t max)
{
    return n > max ? say(ctx, "%s: has %zu items; the limit is %zu", field, n, max) : NULL;
}

const char *edge_field_check_number(const edge_ctx *ctx, const char *field, uint64_t n, uint64_t max)
{
    return n > max ? say(ctx, "%s: is %" PRIu64 "; the limit is %" PRIu64, field, n, max) : NULL;
}

const char *edge_field_check_bytes(const edge_ctx *ctx, const char *field, const char *text, size_t max)
{
    size_t n = strlen(text);
    return n > max ? say(ctx, "%s: is %zu bytes long; the limit is %zu", field, n, max) : NULL;
}

const char *edge_field_check_text(const edge_ctx *ctx, const char *field, const char *text, size_t max)
{
    size_t n;
    if (!mesh_utf8_valid((const uint8_t *)text, strlen(text), &n)) {
        return say(ctx, "%s: must be valid UTF-8", field);
    }
    return n > max ? say(ctx, "%s: is %zu characters long; the limit is %zu", field, n, max) : NULL;
}

/* Returns true if every node of the cluster accepts the length of this name. Nodes below feature level 7 count code
 * points instead of grapheme clusters. They reject or drop a name with more than `max` code points. */
static bool fits_cluster(const edge_core *core, const char *name, size_t max)
{
    size_t n;
    return mesh_ring_level(core->ring) >= STORE_GROUP_LEVEL_CHANNELS ||
           (mesh_utf8_valid((const uint8_t *)name, strlen(name), &n) && n <= max);
}

bool edge_field_check_is_name(const edge_core *core, const char *name, size_t max)
{
    return edge_unicode_is_name(name, max) && fits_cluster(core, name, max);
}

const char *edge_field_check_name(const edge_ctx *ctx, const char *field, const char *name, size_t max)
{
    size_t code_points, bytes = strlen(name);
    if (edge_field_check_is_name(ctx->core, name, max)) {
        return NULL;
    }
    if (!mesh_utf8_valid((const uint8_t *)name, bytes, &code_points)) {
        return say(ctx, "%s: must be valid UTF-8", field);
    }
    size_t characters = edge_unicode_characters(name);
    if (characters > max) {
        return say(ctx, "%s: is %zu characters long; the limit is %zu", field, characters, max);
    }
    if (bytes > MESH_NAME_BYTES(max)) {
        return say(ctx, "%s: is %zu bytes long; the limit is %zu bytes", field, bytes, MESH_NAME_BYTES(max));
    }
    if (!mesh_content_name(name, max)) {
        return say(ctx, "%s: must have 1 to %zu characters and no control characters", field, max);
    }
    return say(ctx, "%s: is %zu code points long; the limit is %zu until every node of the cluster is upgraded", field,
               code_points, max);
}

const char *edge_field_check_id(const edge_ctx *ctx, const char *field, const char *id)
{
    if (mesh_id_valid(id)) {
        return NULL;
    }
    const char *error = edge_field_check_bytes(ctx, field, id, MESH_ID_MAX);
    return error != NULL ? error : say(ctx, "%s: must be a valid ID: " MESH_ID_RULE, field);
}

const char *edge_field_check_user(const edge_ctx *ctx, const char *field, const char *id)
{
    if (mesh_id_user_valid(id)) {
        return NULL;
    }
    const char *error = edge_field_check_bytes(ctx, field, id, MESH_USER_ID_MAX);
    return error != NULL ? error : say(ctx, "%s: must be a valid ID: " MESH_USER_ID_RULE, field);
}

const char *edge_field_check_users(const edge_ctx *ctx, const char *field, char *const *ids, size_t n, size_t max)
{
    const char *error = edge_field_check_count(ctx, field, n, max);
    for (size_t i = 0; i < n && error == NULL; i++) {
        if (!mesh_id_user_valid(ids[i])) {
            error = say(ctx, "%s (item %zu)", edge_field_check_user(ctx, field, ids[i]), i + 1);
        }
    }
    return error;
}

const char *edge_field_check_content_type(const edge_ctx *ctx, const char *field, const char *type)
{
    if (mesh_content_type(type)) {
        return NULL;
    }
    const char *error = edge_field_check_bytes(ctx, field, type, MESH_CONTENT_TYPE_MAX);
    return error != NULL ? error : say(ctx, "%s: must have only printable ASCII characters", field);
}

const char *edge_field_check_attachment(const edge_ctx *ctx, const char *field, const Client__Attachment *file)
{
    const char *error = file->ref[0] == '\0' ? "ref: must not be empty"
                                             : edge_field_check_bytes(ctx, "ref", file->ref, MESH_ATTACHMENT_REF);
    if (error == NULL && file->name[0] != '\0') {
        error = edge_field_check_name(ctx, "name", file->name, MESH_ATTACHMENT_NAME);
    }
    if (error == NULL) {
        error = edge_field_check_content_type(ctx, "content_type", file->content_type);
    }
    return error != NULL ? say(ctx, "%s.%s", field, error) : NULL;
}

/* ---- values that older nodes reject during a rolling upgrade ---- */

static bool has_level(const edge_ctx *ctx)
{
    return mesh_ring_level(ctx->core->ring) >= STORE_GROUP_LEVEL_REFERENCES;
}

static uint32_t refuse_wide(const edge_ctx *ctx, const mesh_wide_value *value, uint32_t fault)
{
    /* If the edge has not received the hash ring yet, fail with a temporary error. The edge has just started, and does
     * not know whether all nodes are upgraded. */
    if (mesh_ring_epoch(ctx->core->ring) == 0) {
        edge_ctx_error(ctx, FAULT_UNAVAILABLE, NULL);
        return FAULT_UNAVAILABLE;
    }
    const char *what = value->size > value->max
                           ? say(ctx, "is %zu bytes long; the limit is %zu", value->size, value->max)
                           : "a user ID must be " MESH_ID_RULE;
    edge_ctx_error(ctx, fault, say(ctx, "%s: %s until every node of the cluster is upgraded", value->field, what));
    return fault;
}

uint32_t edge_field_check_level(const edge_ctx *ctx, const Client__Request *request)
{
    mesh_wide_value value = { 0 };
    return has_level(ctx) || !mesh_wide_values_find(request, false, &value) ? FAULT_NONE
                                                                            : refuse_wide(ctx, &value, FAULT_INVALID);
}

uint32_t edge_field_check_user_level(const edge_ctx *ctx, const char *field, const char *id, uint32_t fault)
{
    const mesh_wide_value value = { field, strlen(id), MESH_ID_MAX };
    return has_level(ctx) || mesh_id_valid(id) ? FAULT_NONE : refuse_wide(ctx, &value, fault);
}
