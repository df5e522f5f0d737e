/* Prints each row of a LevelDB database as "KEY VALUE" in hex, for rows.mjs. It uses none of parley's code, so it reads
 * the data of any version without converting it or applying the Raft log. */
#include <leveldb/c.h>
#include <stdio.h>
#include <stdlib.h>

static void check(const char *error)
{
    if (error != NULL) {
        (void)fprintf(stderr, "%s\n", error);
        exit(1);
    }
}

static void print_hex(const char *bytes, size_t size, char end)
{
    static const char digits[] = "0123456789abcdef";
    for (size_t i = 0; i < size; i++) {
        (void)putchar(digits[(unsigned char)bytes[i] >> 4]);
        (void)putchar(digits[bytes[i] & 15]);
    }
    (void)putchar(end);
}

int main(int argc, char **argv)
{
    check(argc == 2 ? NULL : "usage: dump_rows DIRECTORY");
    char *error = NULL;
    leveldb_options_t *options = leveldb_options_create();
    leveldb_options_set_paranoid_checks(options, 1);
    leveldb_t *db = leveldb_open(options, argv[1], &error);
    check(error);

    leveldb_readoptions_t *read = leveldb_readoptions_create();
    leveldb_readoptions_set_verify_checksums(read, 1);
    leveldb_iterator_t *it = leveldb_create_iterator(db, read);
    for (leveldb_iter_seek_to_first(it); leveldb_iter_valid(it); leveldb_iter_next(it)) {
        size_t size;
        const char *key = leveldb_iter_key(it, &size);
        print_hex(key, size, ' ');
        const char *value = leveldb_iter_value(it, &size);
        print_hex(value, size, '\n');
    }
    leveldb_iter_get_error(it, &error);
    check(error);

    leveldb_iter_destroy(it);
    leveldb_readoptions_destroy(read);
    leveldb_close(db);
    leveldb_options_destroy(options);
    return 0;
}
