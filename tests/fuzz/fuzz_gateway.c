/* Fuzzes the handling of raw HTTP responses from push gateways (APNs, FCM, Web Push) and from Google's access token
 * endpoint. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "push/json.h"
#include "push/response.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/response.h"

static void interpret(const mesh_http_reply *reply, const push_response_context *facts)
{
    push_response meaning;
    push_response_read(reply, facts, &meaning);
    for (const char *c = meaning.reason; *c != '\0'; c++) {
        assert(*c >= ' ' && *c < 0x7f); /* the reason is logged, so it must be printable ASCII */
    }
    assert(meaning.wait_min >= 0 && meaning.wait_min <= meaning.wait_max);
    assert(meaning.outcome != PUSH_RETRY || facts->credentials || meaning.wait_min < facts->ttl);
    assert(!meaning.remove_registration || (reply->status >= 400 && reply->status < 500 && !facts->credentials));
}

static void check(const mesh_http_reply *reply)
{
    for (int healthy = 0; healthy < 2; healthy++) {
        push_response_context facts = { .accepted_lately = healthy,
                                        .token_age = healthy ? PUSH_TOKEN_YOUNG_MS : 0,
                                        .ttl = 1000000,
                                        .registered_ms = 1750000000000,
                                        .refusals = PUSH_REFUSALS_MAX,
                                        .wall = 1760000000000 };
        for (int platform = 1; platform <= 3; platform++) {
            facts.platform = (Mesh__PushPlatform)platform;
            interpret(reply, &facts);
        }
        facts.platform = MESH__PUSH_PLATFORM__PUSH_FCM;
        facts.credentials = true;
        interpret(reply, &facts);
    }
    push_json_access access;
    if (push_json_read_access(reply->body, &access) == MESH_OK) {
        assert(strlen(access.token) < reply->body.size && access.expires_s >= 0);
        free(access.token);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    fuzz_response((mesh_slice){ data, size }, check);
    return 0;
}
