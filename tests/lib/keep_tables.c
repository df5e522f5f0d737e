/* Deletes all rows of a stopped store's database except those of some tables, and compacts it. Its files then have the
 * size of these tables. Prints the number of the remaining rows, and the bytes of their keys and values.
 *
 * The options that affect the size must be those of store/kv/kv_open.c. */
#include <leveldb/c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BLOOM_BITS 10

static void check(const char *error)
{
    if (error != NULL) {
        (void)fprintf(stderr, "%s\n", error);
        exit(1);
    }
}

static void delete_others(leveldb_t *db, const char *letters)
{
    size_t rows = 0, bytes = 0;
    char *error = NULL;
    leveldb_writeoptions_t *write = leveldb_writeoptions_create();
    leveldb_readoptions_t *read = leveldb_readoptions_create();
    leveldb_iterator_t *it = leveldb_create_iterator(db, read);
    for (leveldb_iter_seek_to_first(it); leveldb_iter_valid(it); leveldb_iter_next(it)) {
        size_t key_size, value_size;
        const char *key = leveldb_iter_key(it, &key_size);
        (void)leveldb_iter_value(it, &value_size);
        if (key[0] != '\0' && strchr(letters, key[0]) != NULL) {
            rows++;
            bytes += key_size + value_size;
        } else {
            leveldb_delete(db, write, key, key_size, &error);
            check(error);
        }
    }
    leveldb_iter_get_error(it, &error);
    check(error);
    leveldb_iter_destroy(it);
    leveldb_readoptions_destroy(read);
    leveldb_writeoptions_destroy(write);
    (void)printf("%zu %zu\n", rows, bytes);
}

int main(int argc, char **argv)
{
    check(argc == 3 ? NULL : "usage: keep_tables DIRECTORY LETTERS");
    char *error = NULL;
    leveldb_filterpolicy_t *bloom = leveldb_filterpolicy_create_bloom(BLOOM_BITS);
    leveldb_options_t *options = leveldb_options_create();
    leveldb_options_set_filter_policy(options, bloom);
    leveldb_t *db = leveldb_open(options, argv[1], &error);
    check(error);

    delete_others(db, argv[2]);
    /* A compaction chooses its levels before it writes the memtable to a file, so it can miss that file. */
    leveldb_compact_range(db, NULL, 0, NULL, 0);
    leveldb_compact_range(db, NULL, 0, NULL, 0);

    leveldb_close(db);
    leveldb_options_destroy(options);
    leveldb_filterpolicy_destroy(bloom);
    return 0;
}
