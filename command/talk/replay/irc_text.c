/* Converts a log file to UTF-8 with LF line endings, because other programs often re-save logs in other encodings. */
#include "command/talk/replay/irc_text.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

#include "mesh/utf8.h"

static void put_char(mesh_buf *out, uint32_t c)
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

/* ---- UTF-16 ---- */

/* Detects UTF-16. Returns the index of the high byte in each code unit (0 or 1), or -1 if the text is not UTF-16.
 * Without a byte order mark, checks the first two characters, which are ASCII in every log. */
static int high_byte(mesh_slice s)
{
    const uint8_t *d = s.data;
    if (s.size < 4) {
        return -1;
    }
    if ((d[0] == 0xff && d[1] == 0xfe) || (d[0] != 0 && d[1] == 0 && d[2] != 0 && d[3] == 0)) {
        return 1;
    }
    return (d[0] == 0xfe && d[1] == 0xff) || (d[0] == 0 && d[1] != 0 && d[2] == 0 && d[3] != 0) ? 0 : -1;
}

/* Converts UTF-16 to UTF-8. Unpaired surrogates and a trailing odd byte become U+FFFD. */
static void put_utf16(mesh_buf *out, mesh_slice s, int high)
{
    uint32_t first = 0; /* pending high surrogate */
    for (size_t i = 0; i + 1 < s.size; i += 2) {
        uint32_t c = (uint32_t)s.data[i + (size_t)high] << 8 | s.data[i + 1 - (size_t)high];
        if (first != 0 && (c & 0xfc00) == 0xdc00) {
            put_char(out, 0x10000 + ((first & 0x3ff) << 10 | (c & 0x3ff)));
            first = 0;
            continue;
        }
        if (first != 0) {
            put_char(out, 0xfffd);
        }
        first = (c & 0xfc00) == 0xd800 ? c : 0;
        if (first == 0 && (c != 0xfeff || i > 0)) {
            put_char(out, (c & 0xfc00) == 0xdc00 ? 0xfffd : c);
        }
    }
    if (first != 0 || s.size % 2 != 0) {
        put_char(out, 0xfffd);
    }
}

/* ---- Latin-1 ---- */

/* Returns the Unicode code point of a Windows-1252 character that is common in logs, such as a curly quote. In Latin-1,
 * the same bytes are control codes. Returns 0 for other bytes. */
static uint32_t windows_char(uint8_t c)
{
    switch (c) {
    case 0x80:
        return 0x20ac; /* euro */
    case 0x85:
        return 0x2026; /* ellipsis */
    case 0x91:
    case 0x92:
        return 0x2018u + c - 0x91; /* quotes */
    case 0x93:
    case 0x94:
        return 0x201cu + c - 0x93;
    case 0x96:
    case 0x97:
        return 0x2013u + c - 0x96; /* dashes */
    default:
        return 0;
    }
}

/* Returns true if c is a Latin-1 letter that suggests a Western European language. The letters thorn, eth and "o
 * with tilde" do not count, because Turkish and Hungarian encodings use the same bytes for common letters. */
static bool is_letter(uint8_t c)
{
    return c >= 0xc0 && strchr("\xd0\xd5\xd7\xdd\xde\xf0\xf5\xf7\xfd\xfe", c) == NULL;
}

static bool is_sign(uint8_t c)
{
    return windows_char(c) != 0 || c == 0xa0 || c == 0xa7 || c == 0xb0 || c == 0xb4;
}

typedef enum verdict { WESTERN_NO, WESTERN_MAYBE, WESTERN_YES } verdict;

/* Guesses whether a word is Western European text in Latin-1. A Western European word has at most two non-ASCII letters
 * in a row, and no non-ASCII uppercase letter directly after a lowercase letter. In contrast, a word in a non-Latin
 * script consists entirely of non-ASCII bytes. */
static verdict classify_word(mesh_slice word)
{
    unsigned row = 0;
    bool ascii = false, high = false;
    for (size_t i = 0; i < word.size; i++) {
        uint8_t c = word.data[i];
        bool behind_small = i > 0 && (islower(word.data[i - 1]) || word.data[i - 1] >= 0xe0);
        ascii = ascii || isalpha(c);
        row = c >= 0xc0 ? row + 1 : 0;
        high = high || row > 0;
        if (row > 2 || (c >= 0x80 && !is_letter(c) && !is_sign(c)) ||
            (row > 0 && c < 0xe0 && c != 0xdf && behind_small)) {
            return WESTERN_NO;
        }
    }
    bool alone = high && !ascii;
    return alone && word.size > 1 ? WESTERN_NO : high && ascii ? WESTERN_YES : WESTERN_MAYBE;
}

static bool in_word(uint8_t c)
{
    return isalpha(c) || c >= 0x80;
}

static verdict classify_line(mesh_slice line)
{
    verdict all = WESTERN_MAYBE;
    for (size_t i = 0; i < line.size;) {
        size_t from = i;
        while (i < line.size && in_word(line.data[i])) {
            i++;
        }
        verdict one = classify_word((mesh_slice){ line.data + from, i - from });
        if (one == WESTERN_NO) {
            return one;
        }
        all = one == WESTERN_YES ? one : all;
        i += i == from;
    }
    return all;
}

/* ---- lines ---- */

/* Consumes and returns the next line, without its terminator. Lines end with \n or \r\n, or with \r if the file
 * contains no \n. */
static mesh_slice next_line(mesh_slice *rest, int end)
{
    const uint8_t *at = memchr(rest->data, end, rest->size);
    size_t size = at != NULL ? (size_t)(at - rest->data) : rest->size;
    mesh_slice line = { rest->data, size };
    size_t used = size + (at != NULL);
    *rest = (mesh_slice){ rest->data + used, rest->size - used };
    while (line.size > 0 && line.data[line.size - 1] == '\r') {
        line.size--;
    }
    return line;
}

static bool is_utf8(mesh_slice line)
{
    return mesh_utf8_valid(line.data, line.size, NULL);
}

static bool is_western(mesh_slice text, int end)
{
    verdict all = WESTERN_MAYBE;
    while (text.size > 0 && all != WESTERN_NO) {
        mesh_slice line = next_line(&text, end);
        verdict one = is_utf8(line) ? WESTERN_MAYBE : classify_line(line);
        all = one != WESTERN_MAYBE ? one : all;
    }
    return all == WESTERN_YES;
}

static void put_western(mesh_buf *out, mesh_slice line)
{
    for (size_t i = 0; i < line.size; i++) {
        uint32_t c = windows_char(line.data[i]);
        put_char(out, c != 0 ? c : line.data[i]);
    }
}

const char *talk_irc_text(mesh_slice bytes, mesh_buf *out)
{
    mesh_buf wide = { 0 };
    const char *from = NULL;
    int high = high_byte(bytes);
    if (high >= 0) {
        from = "UTF-16";
        put_utf16(&wide, bytes, high);
        bytes = mesh_buf_slice(&wide);
    } else if (bytes.size >= 3 && memcmp(bytes.data, "\xef\xbb\xbf", 3) == 0) {
        bytes = (mesh_slice){ bytes.data + 3, bytes.size - 3 };
    }
    int end = bytes.size > 0 && memchr(bytes.data, '\n', bytes.size) == NULL ? '\r' : '\n';
    bool western = is_western(bytes, end);
    while (bytes.size > 0) {
        mesh_slice line = next_line(&bytes, end);
        if (western && !is_utf8(line)) {
            from = "Latin-1";
            put_western(out, line);
        } else {
            mesh_buf_put(out, line.data, line.size);
        }
        mesh_buf_puts(out, "\n");
    }
    mesh_buf_fini(&wide);
    return from;
}
