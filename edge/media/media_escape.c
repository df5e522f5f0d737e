/* Percent-encoding and HMAC helpers for file references and signed URLs. */
#include "edge/media/media_escape.h"

#include <sodium.h>
#include <string.h>

void edge_media_mac(mesh_slice key, const void *text, size_t size, uint8_t mac[EDGE_MEDIA_MAC])
{
    crypto_auth_hmacsha256_state state;
    crypto_auth_hmacsha256_init(&state, key.data, key.size);
    crypto_auth_hmacsha256_update(&state, text, size);
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_memzero(&state, sizeof state);
}

void edge_media_put_hex(const uint8_t *bytes, size_t n, mesh_buf *out)
{
    for (size_t i = 0; i < n; i++) {
        mesh_buf_printf(out, "%02x", bytes[i]);
    }
}

static bool is_plain(char c)
{
    return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
           (c != '\0' && strchr("-._~", c) != NULL);
}

void edge_media_put_escaped(const char *text, mesh_buf *out)
{
    for (const char *p = text; *p != '\0'; p++) {
        if (is_plain(*p)) {
            mesh_buf_put(out, p, 1);
        } else {
            mesh_buf_printf(out, "%%%02X", (unsigned char)*p);
        }
    }
}

void edge_media_put_escaped_path(const char *path, mesh_buf *out)
{
    for (; *path != '\0'; path++) {
        const char one[] = { *path, '\0' };
        if (*path == '/') {
            mesh_buf_puts(out, one);
        } else {
            edge_media_put_escaped(one, out);
        }
    }
}
