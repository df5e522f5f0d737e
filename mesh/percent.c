/* Decodes percent-encoded text. */
#include "mesh/percent.h"

#include <sodium.h>

bool mesh_percent_decode(mesh_slice from, mesh_percent_mode mode, char *to, size_t size)
{
    size_t n = 0;
    for (size_t i = 0; i < from.size; i++) {
        uint8_t c = from.data[i];
        if (c == '%') {
            if (from.size - i < 3 || sodium_hex2bin(&c, 1, (const char *)from.data + i + 1, 2, NULL, NULL, NULL) != 0) {
                return false;
            }
            i += 2;
        } else if (c == '+' && mode == MESH_PERCENT_FORM) {
            c = ' ';
        }
        if (c == '\0' || n + 1 >= size) {
            return false;
        }
        to[n++] = (char)c;
    }
    to[n] = '\0';
    return true;
}
