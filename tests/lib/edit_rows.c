/* Changes rows of a stopped store, for rows.mjs. Each pair of arguments is a key and a value in hex. The value "-"
 * deletes the row. All checksums stay right, as after a bug. */
#include <leveldb/c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void check(const char *error)
{
    if (error != NULL) {
        (void)fprintf(stderr, "%s\n", error);
        exit(1);
    }
}

/* Decodes in place, and returns the number of bytes. */
static size_t unhex(char *text)
{
    const size_t size = strlen(text) / 2;
    for (size_t i = 0; i < size; i++) {
        const char digits[] = { text[2 * i], text[2 * i + 1], '\0' };
        text[i] = (char)strtoul(digits, NULL, 16);
    }
    return size;
}

int main(int argc, char **argv)
{
    check(argc % 2 == 0 ? NULL : "usage: edit_rows DIRECTORY [KEY VALUE]...");
    char *error = NULL;
    leveldb_options_t *options = leveldb_options_create();
    leveldb_t *db = leveldb_open(options, argv[1], &error);
    check(error);

    leveldb_writeoptions_t *write = leveldb_writeoptions_create();
    for (int i = 2; i < argc; i += 2) {
        const size_t key_size = unhex(argv[i]);
        if (strcmp(argv[i + 1], "-") == 0) {
            leveldb_delete(db, write, argv[i], key_size, &error);
        } else {
            leveldb_put(db, write, argv[i], key_size, argv[i + 1], unhex(argv[i + 1]), &error);
        }
        check(error);
    }

    leveldb_writeoptions_destroy(write);
    leveldb_close(db);
    leveldb_options_destroy(options);
    return 0;
}
