/* Scans invalid frames for their request ID, without allocating memory. */
#include "edge/codec/frame_id.h"

#include <ctype.h>
#include <string.h>

#include "edge/codec/json.h"

#define ID_TAG 0x08 /* protobuf field 1, of type varint */
#define ID_BYTES 8  /* bytes in the varint of the largest request ID, 2^53-1 */

static size_t skip_blanks(mesh_slice line, size_t at)
{
    while (at < line.size && isspace(line.data[at])) {
        at++;
    }
    return at;
}

/* `at` is the offset of a string's opening quote. Returns the offset of the closing quote, or at least line.size if
 * there is none. */
static size_t string_end(mesh_slice line, size_t at)
{
    for (at++; at < line.size && line.data[at] != '"'; at++) {
        at += line.data[at] == '\\';
    }
    return at;
}

/* Parses the request ID that starts at offset `at`. Returns 0 unless the value is a valid integer ID followed by "," or
 * "}". */
static uint64_t read_id(mesh_slice line, size_t at)
{
    uint64_t id = 0;
    for (at = skip_blanks(line, at); at < line.size && isdigit(line.data[at]) && id <= EDGE_JSON_INT_MAX; at++) {
        id = id * 10 + (uint64_t)(line.data[at] - '0');
        if (id == 0) {
            return 0; /* JSON allows no leading zero */
        }
    }
    at = skip_blanks(line, at);
    bool complete = at < line.size && (line.data[at] == ',' || line.data[at] == '}');
    return complete && id <= EDGE_JSON_INT_MAX ? id : 0;
}

uint64_t edge_frame_id_of_json(mesh_slice line)
{
    long depth = 0;
    for (size_t at = 0; at < line.size; at++) {
        uint8_t c = line.data[at];
        depth += (c == '{' || c == '[') - (c == '}' || c == ']');
        if (c == '"') {
            size_t end = string_end(line, at);
            size_t colon = skip_blanks(line, end + 1);
            if (depth == 1 && colon < line.size && line.data[colon] == ':' && end - at == 3 &&
                memcmp(line.data + at + 1, "id", 2) == 0) {
                return read_id(line, colon + 1);
            }
            at = end;
        }
    }
    return 0;
}

uint64_t edge_frame_id_of_protobuf(mesh_slice frame)
{
    uint64_t id = 0;
    for (size_t i = 1; i <= ID_BYTES && i < frame.size && frame.data[0] == ID_TAG; i++) {
        id |= (uint64_t)(frame.data[i] & 0x7f) << (7 * (i - 1));
        if (frame.data[i] < 0x80) {
            return id <= EDGE_JSON_INT_MAX ? id : 0;
        }
    }
    return 0;
}
