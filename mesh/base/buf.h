/* Byte containers: mesh_buf is an owned, growable buffer, and mesh_slice is a borrowed view. */
#ifndef MESH_BUF_H
#define MESH_BUF_H

#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

typedef struct mesh_slice { /* borrowed bytes */
    const uint8_t *data;
    size_t size;
} mesh_slice;

typedef struct mesh_buf { /* zero-initialise or mesh_buf_init; free with mesh_buf_fini */
    uint8_t *data;
    size_t size;
    size_t cap;
} mesh_buf;

void mesh_buf_init(mesh_buf *b);
void mesh_buf_fini(mesh_buf *b);
void mesh_buf_reserve(mesh_buf *b, size_t n);   /* ensures that n more bytes fit without another allocation */
void mesh_buf_puts(mesh_buf *b, const char *s); /* appends without the NUL */
void mesh_buf_printf(mesh_buf *b, const char *format, ...) __attribute__((format(printf, 2, 3)));
void mesh_buf_shift(mesh_buf *b, size_t n); /* drops the first n bytes */

/* The remaining functions are inline because they run hundreds of times per chat message. */

/* Sets the size to 0 and keeps the memory. */
static inline void mesh_buf_clear(mesh_buf *b)
{
    b->size = 0;
}

/* Appends n uninitialised bytes and returns their start. */
static inline uint8_t *mesh_buf_grow(mesh_buf *b, size_t n)
{
    if (b->data == NULL || n > b->cap - b->size) {
        mesh_buf_reserve(b, n);
    }
    b->size += n;
    return b->data + b->size - n;
}

/* Appends n bytes. */
static inline void mesh_buf_put(mesh_buf *b, const void *p, size_t n)
{
    if (n > 0) {
        memcpy(mesh_buf_grow(b, n), p, n);
    }
}

/* The result is valid until b changes. */
static inline mesh_slice mesh_buf_slice(const mesh_buf *b)
{
    return (mesh_slice){ b->data, b->size };
}

static inline void mesh_put_u32le(uint8_t out[4], uint32_t v)
{
    v = htole32(v);
    memcpy(out, &v, sizeof v);
}

static inline uint32_t mesh_get_u32le(const uint8_t in[4])
{
    uint32_t v;
    memcpy(&v, in, sizeof v);
    return le32toh(v);
}

/* Writes v in big-endian order, so that the bytes sort in numeric order. */
static inline void mesh_put_u64be(uint8_t out[8], uint64_t v)
{
    v = htobe64(v);
    memcpy(out, &v, sizeof v);
}

static inline uint64_t mesh_get_u64be(const uint8_t in[8])
{
    uint64_t v;
    memcpy(&v, in, sizeof v);
    return be64toh(v);
}

#endif
