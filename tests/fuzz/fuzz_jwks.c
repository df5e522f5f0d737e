/* Fuzzes the JWKS parser. Every accepted key must handle a token of each algorithm safely and reject forged
 * signatures. */
#include <assert.h>
#include <string.h>

#include "edge/auth/jwks.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *algorithms[] = { "HS256", "RS256", "ES256", "EdDSA" };
    static const uint8_t signature[EDGE_JWT_KEYS_RSA_MIN / 8] = { 1 };
    static const size_t sizes[] = { 0, 32, 64, sizeof signature };
    if (size > EDGE_JWKS_BYTES_MAX) {
        return 0;
    }
    edge_jwt_keys *keys = edge_jwt_keys_new();
    edge_jwks_found found;
    mesh_err err = edge_jwks_read((mesh_slice){ data, size }, keys, &found);
    assert(err == MESH_OK ? found.added > 0 && found.added == edge_jwt_keys_count(keys) : found.why[0] != '\0');
    assert(memchr(found.why, '\0', sizeof found.why) != NULL);
    for (size_t i = 0; i < sizeof algorithms / sizeof *algorithms; i++) {
        for (size_t j = 0; j < sizeof sizes / sizeof *sizes; j++) {
            mesh_slice text = { (const uint8_t *)"a.b", 3 }, forged = { signature, sizes[j] };
            edge_jwt_keys_signer signer;
            assert(edge_jwt_keys_find_signer(keys, algorithms[i], NULL, text, forged, &signer) != EDGE_JWT_KEYS_SIGNED);
        }
    }
    edge_jwt_keys_destroy(&keys);
    return 0;
}
