/* Both formats start with 48 bits of milliseconds.
 *
 * Sources: the ULID specification, and RFC 9562, section 5.7 */
#include "store/kv/id_time.h"

#include <stdbool.h>
#include <string.h>

#define ULID_DIGITS 26
#define ULID_TIME_DIGITS 10
#define UUID_DIGITS 32
#define UUID_TIME_DIGITS 12 /* followed by the version */
#define UUID_VARIANT_AT 16
#define TIME_BITS 48

/* Converts n characters to their positions in the lowercase alphabet. Returns false if it lacks one of them. */
static bool read_digits(const char *text, size_t n, const char *alphabet, uint8_t *digits)
{
    for (size_t i = 0; i < n; i++) {
        const char *found = strchr(alphabet, text[i] >= 'A' && text[i] <= 'Z' ? text[i] - 'A' + 'a' : text[i]);
        if (found == NULL) {
            return false;
        }
        digits[i] = (uint8_t)(found - alphabet);
    }
    return true;
}

static uint64_t number_of(const uint8_t *digits, size_t n, unsigned bits_per_digit)
{
    uint64_t number = 0;
    for (size_t i = 0; i < n; i++) {
        number = number << bits_per_digit | digits[i];
    }
    return number;
}

static uint64_t ulid_ms(const char *id)
{
    uint8_t digits[ULID_DIGITS];
    if (!read_digits(id, ULID_DIGITS, "0123456789abcdefghjkmnpqrstvwxyz", digits)) {
        return 0;
    }
    uint64_t ms = number_of(digits, ULID_TIME_DIGITS, 5);
    return ms >> TIME_BITS == 0 ? ms : 0;
}

static uint64_t uuid_ms(const char *id, bool has_hyphens)
{
    static const size_t groups[] = { 8, 4, 4, 4, 12 };
    uint8_t digits[UUID_DIGITS] = { 0 };
    for (size_t i = 0, n = 0; i < sizeof groups / sizeof *groups; n += groups[i++]) {
        if ((has_hyphens && i > 0 && *id++ != '-') || !read_digits(id, groups[i], "0123456789abcdef", digits + n)) {
            return 0;
        }
        id += groups[i];
    }
    bool is_v7 = digits[UUID_TIME_DIGITS] == 7 && digits[UUID_VARIANT_AT] >> 2 == 2;
    return is_v7 ? number_of(digits, UUID_TIME_DIGITS, 4) : 0;
}

uint64_t store_id_time_ms(const char *id)
{
    const size_t size = strlen(id);
    if (size == ULID_DIGITS) {
        return ulid_ms(id);
    }
    return size == UUID_DIGITS || size == UUID_DIGITS + 4 ? uuid_ms(id, size > UUID_DIGITS) : 0;
}
