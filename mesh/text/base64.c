/* Decodes every common variant of base64 with libsodium. */
#include "mesh/text/base64.h"

#include <sodium.h>

bool mesh_base64_decode(const char *text, size_t n, uint8_t *to, size_t max, size_t *size_p)
{
    while (n > 0 && text[n - 1] == '=') {
        n--;
    }
    return sodium_base642bin(to, max, text, n, NULL, size_p, NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 ||
           sodium_base642bin(to, max, text, n, NULL, size_p, NULL, sodium_base64_VARIANT_ORIGINAL_NO_PADDING) == 0;
}
