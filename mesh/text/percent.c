/* Encodes and decodes percent-encoded text. */
#include "mesh/text/percent.h"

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

static bool is_plain(char c)
{
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
           (c != '\0' && strchr("-._~", c) != NULL);
}

void mesh_percent_encode(const char *text, mesh_buf *out)
{
    for (const char *p = text; *p != '\0'; p++) {
        if (is_plain(*p)) {
            mesh_buf_put(out, p, 1);
        } else {
            mesh_buf_printf(out, "%%%02X", (unsigned char)*p);
        }
    }
}

void mesh_percent_encode_path(const char *path, mesh_buf *out)
{
    for (; *path != '\0'; path++) {
        const char one[] = { *path, '\0' };
        if (*path == '/') {
            mesh_buf_puts(out, one);
        } else {
            mesh_percent_encode(one, out);
        }
    }
}
