/* Fuzzes the push node's parsers of time zones and response bodies. The first byte selects the input type: a time zone
 * file (z), a time zone rule (r), a device's address (a), or a push service response (1 to 3, by platform). */
#include <assert.h>
#include <string.h>

#include "mesh/msg/push_address.h"
#include "push/response.h"
#include "push/zone.h"
#include "push/zone_rule.h"
#include "tests/fuzz/fuzz.h"

#define YEAR (365LL * 24 * 3600)

static void read_zone(mesh_slice file)
{
    push_zone *zone;
    if (push_zone_parse(file, &zone) == MESH_OK) {
        for (int64_t year = -100; year < 300; year += 7) {
            int32_t offset = push_zone_offset(zone, year * YEAR);
            assert(offset > -8 * 24 * 3600 && offset < 8 * 24 * 3600);
        }
        push_zone_destroy(&zone);
    }
}

static void read_rule(mesh_slice line)
{
    char text[PUSH_ZONE_RULE_MAX + 1] = "";
    push_zone_rule rule;
    memcpy(text, line.data, line.size < PUSH_ZONE_RULE_MAX ? line.size : PUSH_ZONE_RULE_MAX);
    if (push_zone_rule_parse(text, &rule)) {
        for (int64_t day = 0; day < 800; day += 13) {
            (void)push_zone_rule_offset(&rule, day * 24 * 3600);
        }
    }
}

/* An address becomes part of a request's head. */
static void check_address(mesh_slice input)
{
    mesh_arena *arena = mesh_arena_new();
    const char *address = fuzz_string(input, arena);
    const bool is_endpoint = mesh_push_address_check_endpoint(address) == NULL;
    if (is_endpoint || mesh_push_address_check_apns(address) == NULL) {
        assert(strpbrk(address, " \r\n") == NULL);
    }
    assert(!is_endpoint || mesh_push_address_origin_size(address) <= strlen(address));
    (void)mesh_push_address_check_fcm(address);
    mesh_arena_destroy(&arena);
}

static void read_answer(Mesh__PushPlatform platform, mesh_slice body)
{
    static const int statuses[] = { 200, 301, 400, 401, 403, 404, 410, 429, 500, 503 };
    char header[64] = "";
    memcpy(header, body.data, body.size < 63 ? body.size : 63);
    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        const push_response_context facts = {
            .platform = platform, .ttl = 1000000, .wall = 1760000000000, .accepted_lately = i % 2
        };
        const mesh_http_reply reply = { .status = statuses[i], .retry_after = header, .date = header, .body = body };
        push_response meaning;
        push_response_read(&reply, &facts, &meaning);
        assert(strlen(meaning.reason) <= PUSH_REASON_MAX);
        assert(meaning.wait_min >= 0 && meaning.wait_min <= meaning.wait_max);
        assert(meaning.outcome != PUSH_RETRY || meaning.wait_min < facts.ttl);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    mesh_slice rest = { data + 1, size - 1 };
    if (data[0] == 'z') {
        read_zone(rest);
    } else if (data[0] == 'r') {
        read_rule(rest);
    } else if (data[0] == 'a') {
        check_address(rest);
    } else {
        read_answer((Mesh__PushPlatform)(1 + (uint8_t)(data[0] - '1') % 3), rest);
    }
    return 0;
}
