/* Reads and generates VAPID keys for Web Push. */
#include "push/web_keys.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/os/file.h"
#include "mesh/os/text_file.h"
#include "push/crypt.h"

#define FILE_MAX (16 * 1024)

static void put(push_web_keys *keys, const push_pair *pair, const char *pem, size_t size)
{
    uint8_t point[PUSH_POINT];
    push_web_key *key = &keys->list[keys->n++];
    push_crypt_pair_point(pair, point);
    sodium_bin2base64(key->text, sizeof key->text, point, sizeof point, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    key->pem = mesh_alloc(size + 2);
    memcpy(key->pem, pem, size);
    key->pem[size] = '\n';
}

/* Parses consecutive PEM blocks. Returns an error message, or NULL on success. */
static const char *read_blocks(const char *text, push_web_keys *keys)
{
    static const char end[] = "-----END PRIVATE KEY-----";
    const char *stop;
    for (const char *at = text; (stop = strstr(at, end)) != NULL; at = stop) {
        stop += strlen(end);
        size_t size = (size_t)(stop - at);
        push_pair *pair;
        if (keys->n == PUSH_WEB_KEYS_MAX) {
            return "push.web_key_file has more than 4 keys: delete the last one";
        }
        if (push_crypt_pair_read((mesh_slice){ (const uint8_t *)at, size }, &pair) != MESH_OK) {
            return "push.web_key_file has a damaged key";
        }
        put(keys, pair, at, size);
        push_crypt_pair_destroy(&pair);
    }
    return keys->n == 0 ? "push.web_key_file has no key; create one with `parley push keys`" : NULL;
}

const char *push_web_keys_read(const char *path, push_web_keys *keys)
{
    mesh_buf text = { 0 };
    const char *wrong = "push.web_key_file cannot be read";
    if (mesh_text_file_read(path, FILE_MAX, &text) == MESH_OK) {
        mesh_buf_put(&text, "", 1);
        wrong = read_blocks((const char *)text.data, keys);
    }
    mesh_buf_fini(&text);
    return wrong;
}

const char *push_web_keys_add(const char *path, push_web_keys *keys)
{
    mesh_buf text = { 0 };
    push_pair *pair = push_crypt_pair_new();
    push_crypt_pair_write(pair, &text);
    push_crypt_pair_destroy(&pair);
    mesh_err err = mesh_text_file_read(path, FILE_MAX, &text); /* appends the existing keys after the new one */
    const char *wrong = err == MESH_OK || err == MESH_NOT_FOUND ? NULL : "the file cannot be read";
    if (!wrong) {
        size_t size = text.size;
        mesh_buf_put(&text, "", 1);
        wrong = read_blocks((const char *)text.data, keys);
        text.size = size;
    }
    if (!wrong && mesh_file_write(path, 0600, mesh_buf_slice(&text)) != MESH_OK) {
        wrong = "the file cannot be written";
    }
    mesh_buf_fini(&text);
    return wrong;
}

void push_web_keys_fini(push_web_keys *keys)
{
    for (size_t i = 0; i < keys->n; i++) {
        free(keys->list[i].pem);
    }
    keys->n = 0;
}
