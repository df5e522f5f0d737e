/* Validates P-256 public keys with OpenSSL. */
#include "edge/auth/p256.h"

#include <assert.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/obj_mac.h>

bool edge_p256_is_point(mesh_slice bytes)
{
    /* Require the uncompressed form. OpenSSL would also accept the compressed and hybrid forms, and the point at
     * infinity. */
    if (bytes.size != EDGE_P256_POINT || bytes.data[0] != POINT_CONVERSION_UNCOMPRESSED) {
        return false;
    }
    EC_GROUP *group = EC_GROUP_new_by_curve_name(NID_X9_62_prime256v1);
    EC_POINT *point = EC_POINT_new(group);
    assert(group && point);
    bool valid = EC_POINT_oct2point(group, point, bytes.data, bytes.size, NULL) == 1; /* checks the curve equation */
    EC_POINT_free(point);
    EC_GROUP_free(group);
    /* Clear OpenSSL's per-thread error queue. Otherwise a later TLS call on this thread would report an error from
     * the check above as its own. */
    ERR_clear_error();
    return valid;
}
