/* Suggests a name by its edit distance from the word that the user typed. */
#include "command/node/suggest.h"

#include <ctype.h>
#include <string.h>

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Counts the insertions, deletions, substitutions and swaps of adjacent letters that turn a into b. */
static size_t edit_distance(const char *a, size_t a_size, const char *b, size_t b_size)
{
    size_t d[CMD_SUGGEST_MAX + 1][CMD_SUGGEST_MAX + 1] = { { 0 } };
    for (size_t i = 0; i <= a_size; i++) {
        for (size_t j = 0; j <= b_size; j++) {
            if (i == 0 || j == 0) {
                d[i][j] = i + j;
                continue;
            }
            size_t substitution = tolower((unsigned char)a[i - 1]) == b[j - 1] ? 0 : 1;
            d[i][j] = smaller(smaller(d[i - 1][j], d[i][j - 1]) + 1, d[i - 1][j - 1] + substitution);
            if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
                d[i][j] = smaller(d[i][j], d[i - 2][j - 2] + 1);
            }
        }
    }
    return d[a_size][b_size];
}

void cmd_suggest_consider(cmd_suggest *suggest, const char *name)
{
    size_t typed_size = strlen(suggest->typed), name_size = strlen(name);
    if (typed_size > CMD_SUGGEST_MAX || name_size > CMD_SUGGEST_MAX) {
        return;
    }
    size_t distance = edit_distance(suggest->typed, typed_size, name, name_size);
    /* Allow one edit per three typed letters. If the user typed at least three letters and the name starts with them,
     * allow any distance. */
    size_t allowed = typed_size >= 3 && strncmp(suggest->typed, name, typed_size) == 0 ? name_size : typed_size / 3;
    if (distance <= allowed && (suggest->best == NULL || distance < suggest->distance)) {
        suggest->best = name;
        suggest->distance = distance;
    }
}
