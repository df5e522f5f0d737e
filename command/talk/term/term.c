/* Sanitizes untrusted text for display on a terminal, and formats timestamps. */
#include "command/talk/term/term.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/base/alloc.h"

/* Decodes the UTF-8 character at p and returns its length in bytes, or 0 if it is invalid. Never reads past the
 * terminating NUL. */
static size_t decode(const unsigned char *p, uint32_t *c)
{
    static const uint32_t least[5] = { 0, 0, 0x80, 0x800, 0x10000 };
    size_t n = p[0] < 0x80 ? 1 : p[0] >> 5 == 6 ? 2 : p[0] >> 4 == 14 ? 3 : p[0] >> 3 == 30 ? 4 : 0;
    if (n == 0) {
        return 0;
    }
    uint32_t v = n == 1 ? p[0] : p[0] & (0xffu >> (n + 1));
    for (size_t i = 1; i < n; i++) {
        if ((p[i] & 0xc0) != 0x80) {
            return 0;
        }
        v = v << 6 | (p[i] & 0x3f);
    }
    bool ok = v >= least[n] && v <= 0x10ffff && !(v >= 0xd800 && v <= 0xdfff);
    *c = v;
    return ok ? n : 0;
}

/* Returns true for the zero-width joiner and non-joiner, which emoji and Persian and Indic scripts need. */
static bool joins(uint32_t c)
{
    return c == 0x200c || c == 0x200d;
}

static bool harmful(uint32_t before, uint32_t c, unsigned char next)
{
    if (joins(c)) {
        return before < 0x80 || joins(before) || next < 0x80;
    }
    return c < 0x20 || (c >= 0x7f && c < 0xa0) || (c >= 0x200b && c <= 0x200f) || (c >= 0x2028 && c <= 0x202e) ||
           (c >= 0x2060 && c <= 0x206f) || c == 0x061c || c == 0xfeff;
}

void talk_term_sanitize(const char *text, const char *indent, mesh_buf *out)
{
    const unsigned char *p = (const unsigned char *)text;
    uint32_t before = 0;
    for (uint32_t c = 0; *p; before = c) {
        c = 0;
        size_t n = decode(p, &c);
        if (n > 0 && c == '\n' && indent) {
            mesh_buf_puts(out, "\n");
            mesh_buf_puts(out, indent);
        } else if (n > 0 && c == '\t' && indent) {
            mesh_buf_puts(out, "    ");
        } else if (n == 0 || harmful(before, c, p[n])) {
            mesh_buf_puts(out, "\xc2\xb7");
        } else {
            mesh_buf_put(out, p, n);
        }
        p += n > 0 ? n : 1;
    }
}

/* Returns true if the text can be truncated before byte n. A cut is not allowed inside a character, next to a
 * zero-width joiner, or before an emoji variation selector. */
static bool may_cut(const char *text, size_t n)
{
    static const char joiner[] = "\xe2\x80\x8d", variant[] = "\xef\xb8\x8f";
    size_t size = sizeof joiner - 1;
    return ((unsigned char)text[n] & 0xc0) != 0x80 && strncmp(text + n, joiner, size) != 0 &&
           strncmp(text + n, variant, size) != 0 && (n < size || memcmp(text + n - size, joiner, size) != 0);
}

void talk_term_truncate(const char *text, size_t max, mesh_buf *out)
{
    size_t n = strnlen(text, max + 1);
    bool cut = n > max;
    for (n = cut ? max : n; cut && n > 0 && !may_cut(text, n);) {
        n--;
    }
    char *start = mesh_alloc(n + 1);
    memcpy(start, text, n);
    talk_term_sanitize(start, NULL, out);
    mesh_buf_puts(out, cut ? "..." : "");
    free(start);
}

static void format(uint64_t ts_ms, const char *how, char *out, size_t size)
{
    time_t t = (time_t)(ts_ms / 1000);
    struct tm tm;
    if (!localtime_r(&t, &tm) || strftime(out, size, how, &tm) == 0) {
        snprintf(out, size, "--:--");
    }
}

void talk_term_time(uint64_t ts_ms, char out[6])
{
    format(ts_ms, "%H:%M", out, 6);
}

void talk_term_day(uint64_t ts_ms, char out[TALK_TERM_DAY])
{
    format(ts_ms, "%A, %-d %B %Y", out, TALK_TERM_DAY);
}

void talk_term_when(uint64_t ts_ms, uint64_t now_ms, char out[7])
{
    char then[TALK_TERM_DAY], now[TALK_TERM_DAY];
    talk_term_day(ts_ms, then);
    talk_term_day(now_ms, now);
    format(ts_ms, strcmp(then, now) == 0 ? "%H:%M" : "%-d %b", out, 7);
}
