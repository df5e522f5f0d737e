/* Validates and repairs untrusted UTF-8 text before it is stored or printed. */
#include "mesh/text/utf8.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define HIGH_BITS UINT64_C(0x8080808080808080)
#define SPACES UINT64_C(0x2020202020202020)

static bool tail(uint8_t c)
{
    return (c & 0xc0) == 0x80;
}

/* Returns the size of the multibyte sequence at p, or 0 if it is ill-formed. The limits on the second byte exclude
 * overlong forms, surrogates and code points above U+10FFFF. */
static size_t sequence(const uint8_t *p, size_t n)
{
    uint8_t c = p[0];
    if (c >= 0xc2 && c <= 0xdf) {
        return n >= 2 && tail(p[1]) ? 2 : 0;
    }
    if (c >= 0xe0 && c <= 0xef) {
        if (n < 3 || !tail(p[1]) || !tail(p[2])) {
            return 0;
        }
        bool wrong = (c == 0xe0 && p[1] < 0xa0) || (c == 0xed && p[1] > 0x9f);
        return wrong ? 0 : 3;
    }
    if (c >= 0xf0 && c <= 0xf4) {
        if (n < 4 || !tail(p[1]) || !tail(p[2]) || !tail(p[3])) {
            return 0;
        }
        bool wrong = (c == 0xf0 && p[1] < 0x90) || (c == 0xf4 && p[1] > 0x8f);
        return wrong ? 0 : 4;
    }
    return 0;
}

bool mesh_utf8_valid(const uint8_t *bytes, size_t n, size_t *code_points)
{
    size_t count = 0;
    size_t i = 0;
    while (i < n) {
        uint64_t eight;
        if (n - i >= sizeof eight) { /* fast path: most text is ASCII */
            memcpy(&eight, bytes + i, sizeof eight);
            if ((eight & HIGH_BITS) == 0) {
                i += sizeof eight;
                count += sizeof eight;
                continue;
            }
        }
        size_t size = bytes[i] < 0x80 ? 1 : sequence(bytes + i, n - i);
        if (size == 0) {
            return false;
        }
        i += size;
        count++;
    }
    if (code_points != NULL) {
        *code_points = count;
    }
    return true;
}

/* Tests the eight bytes at p at once. If any is below 0x20 or above 0x7f, some byte of the result has its high bit
 * set. */
static uint64_t not_plain(const uint8_t *p)
{
    uint64_t eight;
    memcpy(&eight, p, sizeof eight);
    return eight | (eight - SPACES);
}

bool mesh_utf8_is_plain(const uint8_t *bytes, size_t n)
{
    uint64_t found = 0;
    if (n < sizeof found) {
        for (size_t i = 0; i < n; i++) {
            found |= bytes[i] | (bytes[i] - (uint64_t)' ');
        }
    } else {
        for (size_t i = 0; i + sizeof found < n; i += sizeof found) {
            found |= not_plain(bytes + i);
        }
        found |= not_plain(bytes + n - sizeof found);
    }
    return (found & HIGH_BITS) == 0;
}

size_t mesh_utf8_repair(const uint8_t *bytes, size_t n, size_t max, uint8_t *to)
{
    static const uint8_t replacement[3] = { 0xef, 0xbf, 0xbd };
    size_t written = 0;
    size_t count = 0;
    for (size_t i = 0; i < n && count < max; count++) {
        size_t size = bytes[i] < 0x80 ? bytes[i] != 0 : sequence(bytes + i, n - i);
        const uint8_t *from = size > 0 ? bytes + i : replacement;
        size_t copied = size > 0 ? size : sizeof replacement;
        memcpy(to + written, from, copied);
        written += copied;
        i += size > 0 ? size : 1;
    }
    return written;
}

size_t mesh_utf8_whole(const char *text, size_t n)
{
    for (size_t have = 1; have <= 3 && have <= n; have++) {
        uint8_t c = (uint8_t)text[n - have];
        if (!tail(c)) {
            size_t need = c >= 0xf0 ? 4 : c >= 0xe0 ? 3 : c >= 0xc0 ? 2 : 1;
            return have < need ? n - have : n;
        }
    }
    return n;
}

void mesh_utf8_format(char *to, size_t size, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int n = vsnprintf(to, size, format, args);
    va_end(args);
    if (n > 0 && (size_t)n >= size) {
        to[mesh_utf8_whole(to, size - 1)] = '\0';
    }
}

void mesh_utf8_put(mesh_buf *out, uint32_t c)
{
    uint8_t b[4];
    size_t n = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
    static const uint8_t lead[] = { 0, 0x00, 0xc0, 0xe0, 0xf0 };
    for (size_t i = n; i-- > 1; c >>= 6) {
        b[i] = (uint8_t)(0x80 | (c & 0x3f));
    }
    b[0] = (uint8_t)(lead[n] | c);
    mesh_buf_put(out, b, n);
}
