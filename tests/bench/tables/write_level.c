/* Writes rows into one empty level of a database, and multiplies them. The levels above it must be empty too.
 *
 * Each line of the input is "KEY VALUE" in hex, or "KEY" for a deletion, in the order of the keys. With more than one
 * copy, every key must start with its owner: a table, a slot, and the ID of a user or a direct chat. The first copy
 * keeps that ID, and the others get derived ones. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "store/kv/key.h"
#include "tests/bench/tables/tool.h"

#define PICK_LEVEL "__wrap__ZN7leveldb7Version26PickLevelForMemTableOutputERKNS_5SliceES3_"

typedef struct input_row {
    mesh_slice key, value; /* value.data is NULL for a deletion */
} input_row;

typedef struct owner { /* one copy of a user's or chat's rows in one table */
    mesh_slice prefix; /* replaces the start of their keys */
    const input_row *rows, *end;
} owner;

static int level;
static mesh_hash_key hash_key;

/* Takes the place of the function in store/kv/leveldb/kv_overrides.c. The rows are written in order, so the tables of
 * successive memtables do not overlap, and need no compaction. */
__attribute__((used)) int level_of_new_table(void *version, const void *smallest,
                                             const void *largest) __asm__(PICK_LEVEL);
int level_of_new_table(void *version, const void *smallest, const void *largest)
{
    (void)version;
    (void)smallest;
    (void)largest;
    return level;
}

static mesh_slice from_hex(const char *text)
{
    const size_t digits = strcspn(text, " \n");
    uint8_t *bytes = mesh_alloc(digits / 2 + 1);
    tables_tool_check(sodium_hex2bin(bytes, digits / 2, text, digits, NULL, NULL, NULL) == 0 ? NULL : "invalid hex");
    return (mesh_slice){ bytes, digits / 2 };
}

static const input_row *read_rows(size_t *count)
{
    mesh_buf rows = { 0 };
    char *line = NULL;
    size_t capacity = 0;
    while (getline(&line, &capacity, stdin) > 0) {
        const char *space = strchr(line, ' ');
        const input_row row = { from_hex(line), space != NULL ? from_hex(space + 1) : (mesh_slice){ 0 } };
        mesh_buf_put(&rows, &row, sizeof row);
    }
    free(line);
    *count = rows.size / sizeof(input_row);
    return (const void *)rows.data;
}

static mesh_slice prefix_of(mesh_slice key)
{
    if (key.size > STORE_KEY_SLOT) {
        key.size = STORE_KEY_SLOT + strnlen((const char *)key.data + STORE_KEY_SLOT, key.size - STORE_KEY_SLOT);
    }
    return key;
}

/* The derived ID has the length and the alphabet of the original, and is the same in every table and level. */
static mesh_slice derive_prefix(mesh_slice original, unsigned long copy)
{
    uint8_t *prefix = mesh_alloc(original.size + 1);
    memcpy(prefix, original.data, original.size);
    char *qid = (char *)prefix + STORE_KEY_SLOT;

    uint8_t seed[randombytes_SEEDBYTES] = { 0 }, noise[MESH_QID_MAX];
    mesh_put_u64be(seed, mesh_id_hash(&hash_key, qid) + copy);
    randombytes_buf_deterministic(noise, strlen(qid), seed);
    const bool is_chat = mesh_id_is_direct(qid);
    const char *alphabet = is_chat ? "abcdefghijklmnopqrstuvwxyz234567" : "0123456789abcdef";
    for (size_t i = strcspn(qid, is_chat ? ":" : "/") + 1; qid[i] != '\0'; i++) {
        qid[i] = alphabet[noise[i] % strlen(alphabet)];
    }

    store_key start;
    store_key_slot_rows(&start, (char)prefix[0], mesh_id_slot(&hash_key, qid));
    memcpy(prefix, start.data, start.size);
    return (mesh_slice){ prefix, original.size };
}

static owner *multiply(const input_row *rows, const input_row *end, unsigned long copies, size_t *count)
{
    mesh_buf owners = { 0 };
    while (rows < end) {
        const input_row *first = rows;
        const mesh_slice prefix = prefix_of(first->key);
        while (rows < end && store_omap_compare(prefix_of(rows->key), prefix) == 0) {
            rows++;
        }
        for (unsigned long copy = 0; copy < copies; copy++) {
            const owner o = { copy == 0 ? prefix : derive_prefix(prefix, copy), first, rows };
            mesh_buf_put(&owners, &o, sizeof o);
        }
    }
    *count = owners.size / sizeof(owner);
    return (void *)owners.data;
}

static int by_prefix(const void *a, const void *b)
{
    return store_omap_compare(((const owner *)a)->prefix, ((const owner *)b)->prefix);
}

static void write_owner(const kv_database *base, const owner *o)
{
    leveldb_writebatch_t *batch = leveldb_writebatch_create();
    for (const input_row *row = o->rows; row < o->end; row++) {
        store_key key;
        store_key_from(&key, row->key);
        memcpy(key.data, o->prefix.data, o->prefix.size);
        if (row->value.data != NULL) {
            leveldb_writebatch_put(batch, (const char *)key.data, key.size, (const char *)row->value.data,
                                   row->value.size);
        } else {
            leveldb_writebatch_delete(batch, (const char *)key.data, key.size);
        }
    }
    char *error = NULL;
    leveldb_write(base->db, base->write, batch, &error);
    tables_tool_check(error);
    leveldb_writebatch_destroy(batch);
}

int main(int argc, char **argv)
{
    const bool is_valid = argc == 5 && sodium_hex2bin(hash_key.bytes, sizeof hash_key.bytes, argv[4], strlen(argv[4]),
                                                      NULL, NULL, NULL) == 0;
    tables_tool_check(is_valid ? NULL : "usage: write_level DIRECTORY LEVEL COPIES HASH_KEY < ROWS");
    level = (int)strtol(argv[2], NULL, 10);

    /* The rows and prefixes stay allocated until the program exits. */
    size_t n_rows, n_owners;
    const input_row *rows = read_rows(&n_rows);
    owner *owners = multiply(rows, rows + n_rows, strtoul(argv[3], NULL, 10), &n_owners);
    if (owners == NULL) {
        return 0;
    }
    qsort(owners, n_owners, sizeof *owners, by_prefix);

    kv_database base;
    tables_tool_open(&base, argv[1]);
    for (size_t i = 0; i < n_owners; i++) {
        write_owner(&base, &owners[i]);
    }
    leveldb_compact_range(base.db, "", 0, "", 0); /* an empty range only flushes the memtable */
    store_kv_database_close(&base);
    return 0;
}
