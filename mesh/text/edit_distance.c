/* Computes the optimal string alignment distance. */
#include "mesh/text/edit_distance.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "mesh/base/num.h"

static bool same(char a, char b)
{
    return tolower((unsigned char)a) == tolower((unsigned char)b);
}

size_t mesh_edit_distance(const char *a, const char *b)
{
    const size_t a_size = strlen(a), b_size = strlen(b);
    if (a_size > MESH_EDIT_DISTANCE_MAX || b_size > MESH_EDIT_DISTANCE_MAX) {
        return SIZE_MAX;
    }
    size_t d[MESH_EDIT_DISTANCE_MAX + 1][MESH_EDIT_DISTANCE_MAX + 1] = { { 0 } };
    for (size_t i = 0; i <= a_size; i++) {
        for (size_t j = 0; j <= b_size; j++) {
            if (i == 0 || j == 0) {
                d[i][j] = i + j;
                continue;
            }
            size_t substitution = same(a[i - 1], b[j - 1]) ? 0 : 1;
            d[i][j] = mesh_min(mesh_min(d[i - 1][j], d[i][j - 1]) + 1, d[i - 1][j - 1] + substitution);
            if (i > 1 && j > 1 && same(a[i - 1], b[j - 2]) && same(a[i - 2], b[j - 1])) {
                d[i][j] = mesh_min(d[i][j], d[i - 2][j - 2] + 1);
            }
        }
    }
    return d[a_size][b_size];
}
