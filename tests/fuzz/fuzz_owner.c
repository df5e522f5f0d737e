/* Fuzzes the parser of the owner objects in a cold store or file store. The input is a claim, "|" and a dispute. */
#include <assert.h>
#include <string.h>

#include "mesh/msg/generation.h"
#include "mesh/msg/owner.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char texts[MESH_OWNER_OBJECTS][MESH_OWNER_TEXT_SIZE];
    mesh_owner_record record;
    Mesh__OwnerHistory history;
    mesh_slice rest = { data, size };
    for (size_t i = 0; i < MESH_OWNER_OBJECTS; i++) {
        bool valid = mesh_owner_read(fuzz_split(&rest, '|'), texts[i], &history);
        bool parsed = mesh_owner_parse(texts[i], &record);
        assert(valid == parsed && texts[i][0] != '\0'); /* a damaged object must not look like a missing one */
    }
    /* The fuzzer cannot guess a checksum, so the input's last bytes also become the numbers of a valid object. */
    uint64_t number = size >= 8 ? mesh_get_u64be(data + size - 8) : 0;
    mesh_owner_format((mesh_owner_record){ .value = number, .written_ms = ~number }, texts[MESH_OWNER_DISPUTE]);
    bool parsed = mesh_owner_parse(texts[MESH_OWNER_DISPUTE], &record);
    assert(parsed && record.value == number && record.written_ms == ~number);
    Mesh__OwnerHistory written = MESH__OWNER_HISTORY__INIT;
    written.rank = written.id = number % MESH_GENERATION_MAX;
    mesh_owner_add_history(&written, texts[MESH_OWNER_DISPUTE]);
    mesh_slice object = { (const uint8_t *)texts[MESH_OWNER_DISPUTE], strlen(texts[MESH_OWNER_DISPUTE]) };
    parsed = mesh_owner_read(object, texts[MESH_OWNER_CLAIM], &history);
    assert(parsed && history.rank == written.rank && history.id == written.id);
    return 0;
}
