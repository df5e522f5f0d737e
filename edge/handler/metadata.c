/* Validates the `metadata` of messages, chats and users. */
#include "edge/handler/metadata.h"

#include "edge/codec/json.h"
#include "edge/upstream/field_check.h"
#include "mesh/msg/content_check.h"

/* Maximum size of the metadata as the client sends it. This limit is larger than MESH_METADATA_MAX, which applies to
 * the canonical form, without whitespace and unnecessary escapes. */
#define PARSED_MAX (8 * MESH_METADATA_MAX)

const char *edge_metadata_convert(const edge_ctx *ctx, const char *text, char **out)
{
    if (text[0] == '\0') {
        return NULL;
    }
    if (edge_field_check_bytes(ctx, "metadata", text, PARSED_MAX) != NULL) {
        return edge_field_check_bytes(ctx, "metadata", text, MESH_METADATA_MAX);
    }
    char *canonical = edge_json_canonical_object(text, ctx->turn->arena);
    if (canonical == NULL) {
        return "metadata: must be a JSON object with unique keys, nested at most 16 levels deep";
    }
    *out = canonical;
    return edge_field_check_bytes(ctx, "metadata", canonical, MESH_METADATA_MAX);
}

bool edge_metadata_accept(const edge_ctx *ctx, const char *text, char **out)
{
    const char *error = edge_metadata_convert(ctx, text, out);
    if (error != NULL) {
        edge_ctx_error(ctx, FAULT_INVALID, error);
    }
    return error == NULL;
}
