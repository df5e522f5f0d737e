/* Checks that a P-256 public key satisfies y^2 = x^3 - 3x + b. The input is public, so the arithmetic need not run in
 * constant time. */
#include "mesh/p256.h"

#include <string.h>

#define WORDS 8

typedef struct number { /* 256 bits, least significant word first */
    uint32_t w[WORDS];
} number;

static const number p = { { 0xffffffff, 0xffffffff, 0xffffffff, 0, 0, 0, 1, 0xffffffff } };
static const number b = { { 0x27d2604b, 0x3bce3c3e, 0xcc53b0f6, 0x651d06b0, 0x769886bc, 0xb3ebbd55, 0xaa3a93e7,
                            0x5ac635d8 } };

static bool is_below(const number *x, const number *y)
{
    int i = WORDS - 1;
    while (i > 0 && x->w[i] == y->w[i]) {
        i--;
    }
    return x->w[i] < y->w[i];
}

static number minus(number x, const number *y)
{
    uint64_t borrow = 0;
    for (int i = 0; i < WORDS; i++) {
        uint64_t d = (uint64_t)x.w[i] - y->w[i] - borrow;
        x.w[i] = (uint32_t)d;
        borrow = d >> 63;
    }
    return x;
}

/* Adds modulo p. x and y must be below p, as is the result. */
static number add(number x, const number *y)
{
    uint64_t carry = 0;
    for (int i = 0; i < WORDS; i++) {
        carry += (uint64_t)x.w[i] + y->w[i];
        x.w[i] = (uint32_t)carry;
        carry >>= 32;
    }
    return carry != 0 || !is_below(&x, &p) ? minus(x, &p) : x;
}

static number multiply(const number *x, const number *y)
{
    number product = { { 0 } };
    for (int bit = 32 * WORDS - 1; bit >= 0; bit--) {
        product = add(product, &product);
        if ((y->w[bit / 32] >> bit % 32 & 1) != 0) {
            product = add(product, x);
        }
    }
    return product;
}

static number read_number(const uint8_t *bytes)
{
    number x;
    for (int i = 0; i < WORDS; i++) {
        const uint8_t *at = bytes + 4 * (WORDS - 1 - i);
        x.w[i] = (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
    }
    return x;
}

bool mesh_p256_is_point(mesh_slice bytes)
{
    if (bytes.size != MESH_P256_POINT || bytes.data[0] != 4) {
        return false;
    }
    number x = read_number(bytes.data + 1);
    number y = read_number(bytes.data + 33);
    if (!is_below(&x, &p) || !is_below(&y, &p)) {
        return false;
    }
    number zero = { { 0 } };
    number three_x = add(add(x, &x), &x);
    number minus_three_x = memcmp(&three_x, &zero, sizeof zero) == 0 ? zero : minus(p, &three_x);
    number square = multiply(&x, &x);
    number right = multiply(&square, &x);
    right = add(add(right, &minus_three_x), &b);
    number left = multiply(&y, &y);
    return memcmp(&left, &right, sizeof left) == 0;
}
