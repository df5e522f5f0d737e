/* Compares the protobuf codec with protobuf-c. The input is a byte that selects the schema, a u16le that selects the
 * message type, and the packed message. */
#include "tests/fixtures/mesh/wire_reference.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static mesh_arena *arena;
    if (arena == NULL) {
        arena = mesh_arena_new();
    }
    if (size < 3) {
        return 0;
    }
    mesh_arena_reset(arena);
    unsigned schema = data[0] % (unsigned)WIRE_SCHEMAS;
    size_t index = (data[1] | (size_t)data[2] << 8) % wire_reference_type_count(schema);
    (void)wire_reference_check_unpack(wire_reference_type(schema, index), (mesh_slice){ data + 3, size - 3 }, arena);
    return 0;
}
