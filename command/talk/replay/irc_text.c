/* Converts a log file to UTF-8 with LF line endings, because other programs often re-save logs in other encodings. */
#include "command/talk/replay/irc_text.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

#include "mesh/os/text_file.h"
#include "mesh/text/utf8.h"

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
        mesh_utf8_put(out, c != 0 ? c : line.data[i]);
    }
}

const char *talk_irc_text(mesh_slice bytes, mesh_buf *out)
{
    mesh_buf decoded = { 0 };
    const char *from = mesh_text_file_is_utf16(bytes) ? "UTF-16" : NULL;
    mesh_text_file_decode(bytes, &decoded);
    bytes = mesh_buf_slice(&decoded);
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
    mesh_buf_fini(&decoded);
    return from;
}
