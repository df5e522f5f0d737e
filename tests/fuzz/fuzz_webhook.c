/* Fuzzes the handling of raw HTTP responses from event webhooks and from the moderation webhook. For an event webhook,
 * only the status code matters. An input that is a store's HookJob also becomes the body of a request. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "edge/handler/moderation.h"
#include "mesh/http/webhook_json.h"
#include "mesh/http/webhook_request.h"
#include "mesh/msg/content_check.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/response.h"

static void check(const mesh_http_reply *reply)
{
    char why[MESH_HOOK_WHY + 1];
    size_t size = strlen(mesh_webhook_describe_failure(reply, why));
    /* the text must be valid, because it is logged and sent to a store */
    assert(size > 0 && mesh_content_name(why, MESH_HOOK_WHY));

    mesh_webhook_verdict verdict = { 0 };
    if (mesh_webhook_json_read(reply->body, &verdict) != MESH_OK) {
        assert(verdict.body == NULL && verdict.refuse == NULL);
        (void)mesh_webhook_json_is_truncated(reply->body);
        return;
    }
    if (verdict.body != NULL) {
        assert(strlen(verdict.body) < reply->body.size);
        (void)mesh_content_text((mesh_slice){ (const uint8_t *)verdict.body, strlen(verdict.body) });
    }
    if (verdict.refuse != NULL) {
        assert(strlen(verdict.refuse) < reply->body.size);
        (void)mesh_content_name(verdict.refuse, EDGE_MODERATION_REASON);
    }
    free(verdict.body);
    free(verdict.refuse);
}

static void build_request(mesh_slice input)
{
    mesh_arena *arena = mesh_arena_new();
    ProtobufCMessage *job;
    if (mesh_wire_unpack(&mesh__hook_job__descriptor, input, arena, &job) == MESH_OK) {
        mesh_buf body = { 0 };
        mesh_webhook_json((const Mesh__HookJob *)job, &body);
        assert(mesh_content_text(mesh_buf_slice(&body)) == MESH_TEXT_VALID);
        mesh_buf_fini(&body);
    }
    mesh_arena_destroy(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    build_request((mesh_slice){ data, size });
    fuzz_response((mesh_slice){ data, size }, check);
    return 0;
}
