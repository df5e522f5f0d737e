/* Joins the three parts of a JWT in base64url. */
#include "mesh/text/jwt.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>

static void put_base64(const void *bytes, size_t n, mesh_buf *out)
{
    const size_t size = sodium_base64_encoded_len(n, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    sodium_bin2base64((char *)mesh_buf_grow(out, size), size, bytes, n, sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    out->size--; /* drop the NUL */
}

static void put_json(const json_t *object, mesh_buf *out)
{
    char *text = json_dumps(object, JSON_COMPACT | JSON_SORT_KEYS);
    assert(text != NULL);
    put_base64(text, strlen(text), out);
    free(text);
}

void mesh_jwt_begin(const json_t *header, const json_t *claims, mesh_buf *token)
{
    put_json(header, token);
    mesh_buf_puts(token, ".");
    put_json(claims, token);
}

char *mesh_jwt_finish(mesh_buf *token, mesh_slice signature)
{
    mesh_buf_puts(token, ".");
    put_base64(signature.data, signature.size, token);
    mesh_buf_put(token, "", 1);
    char *text = (char *)token->data;
    mesh_buf_init(token);
    return text;
}
