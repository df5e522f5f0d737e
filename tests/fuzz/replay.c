/* Replaces libFuzzer in `make check`. Runs a fuzz target on each file of its corpus, and on deterministic mutations of
 * each file.
 *
 * Usage: replay_TARGET CORPUS_DIR */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/buf.h"
#include "mesh/base/num.h"
#include "mesh/base/rand.h"
#include "tests/fuzz/fuzz.h"

#define CHANGED 100           /* mutations per file */
#define SIZE_MAX_READ 262144u /* maximum input size, as in tests/fuzz/run.sh */

static void read_all(const char *path, mesh_buf *out)
{
    FILE *f = fopen(path, "rb");
    mesh_buf_clear(out);
    if (f == NULL) {
        perror(path);
        exit(2);
    }
    uint8_t *at = mesh_buf_grow(out, SIZE_MAX_READ);
    out->size = fread(at, 1, SIZE_MAX_READ, f);
    (void)fclose(f);
}

/* Runs the target on a copy of exactly this size, so that the sanitizer detects reads past the end. */
static void give(const uint8_t *data, size_t size)
{
    uint8_t *copy = mesh_alloc(size + 1);
    uint8_t *exact = realloc(copy, size > 0 ? size : 1);
    if (size > 0) {
        memcpy(exact, data, size);
    }
    (void)LLVMFuzzerTestOneInput(exact, size);
    free(exact);
}

/* Changes, removes or duplicates a few bytes. */
static void change(mesh_rand *r, const mesh_buf *from, mesh_buf *to)
{
    size_t at = (size_t)mesh_rand_below(r, from->size), n = 1 + (size_t)mesh_rand_below(r, 8);
    n = mesh_min(n, from->size - at);
    mesh_buf_clear(to);
    mesh_buf_put(to, from->data, at);
    switch (mesh_rand_below(r, 4)) {
    case 0: /* replace with random bytes */
        for (size_t i = 0; i < n; i++) {
            uint8_t byte = (uint8_t)mesh_rand_next(r);
            mesh_buf_put(to, &byte, 1);
        }
        break;
    case 1: /* flip one bit */
        mesh_buf_put(to, from->data + at, n);
        to->data[at] ^= (uint8_t)(1u << mesh_rand_below(r, 8));
        break;
    case 2: /* duplicate */
        mesh_buf_put(to, from->data + at, n);
        mesh_buf_put(to, from->data + at, n);
        break;
    default: /* remove */
        break;
    }
    mesh_buf_put(to, from->data + at + n, from->size - at - n);
}

int main(int argc, char **argv)
{
    char path[4096];
    mesh_buf file = { 0 }, changed = { 0 };
    mesh_rand r = { 1 };
    struct dirent **names;
    int n = argc == 2 ? scandir(argv[1], &names, NULL, alphasort) : -1, given = 0;
    if (n < 0 || LLVMFuzzerInitialize(&argc, &argv) != 0) {
        fprintf(stderr, "usage: replay_TARGET CORPUS_DIR\n");
        return 2;
    }
    for (int i = 0; i < n; i++) {
        if (names[i]->d_name[0] != '.') {
            (void)snprintf(path, sizeof path, "%s/%s", argv[1], names[i]->d_name);
            read_all(path, &file);
            give(file.data, file.size);
            for (int k = 0; k < CHANGED && file.size > 0; k++) {
                change(&r, &file, &changed);
                give(changed.data, changed.size);
            }
            given++;
        }
        free(names[i]);
    }
    free(names);
    mesh_buf_fini(&file);
    mesh_buf_fini(&changed);
    fprintf(stderr, "  %s: %d inputs and their mutations\n", argv[1], given);
    return given > 0 ? 0 : 1;
}
