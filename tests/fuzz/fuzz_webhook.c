/* Fuzzes the handling of raw HTTP responses from event webhooks and from the moderation webhook. For an event webhook,
 * only the status code matters. */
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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_response((mesh_slice){ data, size }, check);
    return 0;
}
