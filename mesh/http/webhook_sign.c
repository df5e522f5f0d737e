/* Computes webhook IDs and HMAC signatures. */
#include "mesh/http/webhook_sign.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "mesh/os/text_file.h"
#include "mesh/text/base64.h"

#define PREFIX "whsec_"
#define MAC_TEXT 45 /* size of a 32-byte HMAC in base64, including the NUL */

void mesh_webhook_id(mesh_slice body, char id[MESH_HOOK_ID])
{
    unsigned char hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256(hash, body.data, body.size);
    memcpy(id, "msg_", 4);
    sodium_bin2hex(id + 4, MESH_HOOK_ID - 4, hash, 16);
}

static void sign(const unsigned char *key, size_t size, const char *id, int64_t seconds, mesh_slice body, mesh_buf *out)
{
    char head[MESH_HOOK_ID + 32];
    unsigned char mac[crypto_auth_hmacsha256_BYTES];
    char text[MAC_TEXT];
    crypto_auth_hmacsha256_state state;
    (void)snprintf(head, sizeof head, "%s.%" PRId64 ".", id, seconds);
    crypto_auth_hmacsha256_init(&state, key, size);
    crypto_auth_hmacsha256_update(&state, (const unsigned char *)head, strlen(head));
    crypto_auth_hmacsha256_update(&state, body.data, body.size);
    crypto_auth_hmacsha256_final(&state, mac);
    sodium_bin2base64(text, sizeof text, mac, sizeof mac, sodium_base64_VARIANT_ORIGINAL);
    mesh_buf_printf(out, "%sv1,%s", out->size > 0 ? " " : "", text);
}

mesh_err mesh_webhook_sign(mesh_slice secrets, const char *id, int64_t seconds, mesh_slice body, mesh_buf *out)
{
    const char *at = (const char *)secrets.data;
    const char *end = at + secrets.size;
    unsigned char key[MESH_HOOK_SECRET_MAX];
    mesh_err err = MESH_OK;
    unsigned n = 0;
    while (err == MESH_OK && at < end) {
        const char *newline = memchr(at, '\n', (size_t)(end - at));
        mesh_slice text = { (const uint8_t *)at, (size_t)((newline != NULL ? newline : end) - at) };
        text = mesh_text_file_trim(text);
        const char *line = (const char *)text.data;
        size_t size = text.size;
        size_t got;
        at = newline != NULL ? newline + 1 : end;
        if (size == 0) {
            continue;
        }
        if (size > strlen(PREFIX) && memcmp(line, PREFIX, strlen(PREFIX)) == 0) {
            line += strlen(PREFIX);
            size -= strlen(PREFIX);
        }
        if (n++ == MESH_HOOK_SECRETS || !mesh_base64_decode(line, size, key, sizeof key, &got) ||
            got < MESH_HOOK_SECRET_MIN) {
            err = MESH_MALFORMED;
        } else {
            sign(key, got, id, seconds, body, out);
        }
    }
    sodium_memzero(key, sizeof key);
    return n == 0 ? MESH_MALFORMED : err;
}
