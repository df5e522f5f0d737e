/* Growable byte buffer for building frames, rows and text. */
#include "mesh/base/buf.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

#define FIRST_CAP 256u

void mesh_buf_init(mesh_buf *b)
{
    *b = (mesh_buf){ 0 };
}

void mesh_buf_fini(mesh_buf *b)
{
    free(b->data);
    *b = (mesh_buf){ 0 };
}

void mesh_buf_reserve(mesh_buf *b, size_t n)
{
    assert(n <= SIZE_MAX / 4 && b->size <= SIZE_MAX / 4);
    size_t need = b->size + n;
    if (need > b->cap || b->data == NULL) {
        size_t cap = mesh_max(b->cap, FIRST_CAP);
        while (cap < need) {
            cap *= 2;
        }
        b->data = mesh_realloc(b->data, cap);
        b->cap = cap;
    }
}

void mesh_buf_puts(mesh_buf *b, const char *s)
{
    mesh_buf_put(b, s, strlen(s));
}

void mesh_buf_printf(mesh_buf *b, const char *format, ...)
{
    va_list args;
    va_list again;
    va_start(args, format);
    va_copy(again, args);
    char small[256];
    int n = vsnprintf(small, sizeof small, format, args);
    assert(n >= 0);
    size_t size = (size_t)n;
    if (size < sizeof small) {
        mesh_buf_put(b, small, size);
    } else {
        /* vsnprintf also writes a NUL, which is then dropped. */
        char *to = (char *)mesh_buf_grow(b, size + 1);
        (void)vsnprintf(to, size + 1, format, again);
        b->size--;
    }
    va_end(again);
    va_end(args);
}

void mesh_buf_shift(mesh_buf *b, size_t n)
{
    assert(n <= b->size);
    if (n > 0) {
        memmove(b->data, b->data + n, b->size - n);
        b->size -= n;
    }
}
