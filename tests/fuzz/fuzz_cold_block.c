/* Fuzzes the decoders of a cold block, of its index row, of the name of its segment, and of the time in an ID. */
#include <assert.h>
#include <ctype.h>

#include "mesh/text/ulid.h"
#include "store/apply/cold/cold_cache.h"
#include "store/apply/cold/cold_index.h"
#include "store/cold/segment.h"
#include "store/kv/id_time.h"
#include "store/recovery/backup.h"
#include "tests/fuzz/fuzz.h"

static uint8_t key[STORE_COLD_KEY_SIZE];

/* The fuzzer cannot guess a valid MAC, so this seals the input to reach the code behind the decryption. */
static void check_plaintext(mesh_slice plain, mesh_arena *arena)
{
    mesh_buf sealed = { 0 };
    const Store__ColdBlock *block = store_cold_block_unpack(plain, arena);
    Store__ColdBlockRow row = STORE__COLD_BLOCK_ROW__INIT;
    row.key = (ProtobufCBinaryData){ sizeof key, key };
    row.first_seq = 1;
    row.last_seq = block != NULL ? block->n_entries : 1;
    store_cold_block_seal(plain, key, &sealed);
    store_cold_cache *cache = store_cold_cache_new(&(mesh_hash_key){ 0 });
    bool cached = store_cold_cache_put(cache, &row, mesh_buf_slice(&sealed), 0);
    assert(cached == (block != NULL));
    for (size_t i = 0; block != NULL && i < block->n_entries; i++) {
        mesh_slice entry = store_cold_block_entry(store_cold_cache_get(cache, &row), i);
        assert(entry.size == block->entries[i].len);
        assert(entry.size == 0 || memcmp(entry.data, block->entries[i].data, entry.size) == 0);
    }
    row.size = (uint32_t)sealed.size;
    bool backed_up = store_backup_has_block(fuzz_file(mesh_buf_slice(&sealed)), &row, arena);
    assert(backed_up == cached);
    (void)store_cold_block_decode(&row, plain, arena);
    store_cold_cache_destroy(&cache);
    mesh_buf_fini(&sealed);
}

/* Overwrites the start of a valid name with the input, so that short inputs pass the check of the length. */
static void check_name(const uint8_t *data, size_t size)
{
    char name[STORE_COLD_NAME_MAX + 1] = "";
    store_cold_segment_id id = { .slot = 1 };
    store_cold_segment_name(id, name);
    for (size_t i = 0; i < size && i < STORE_COLD_NAME_MAX; i++) {
        name[i] = (char)data[i];
    }
    bool valid = store_cold_segment_parse(name, &id);
    assert(!valid || (id.slot < MESH_SLOTS && name[strspn(name, "0123456789abcdef/-")] == '\0'));
}

/* In `shape`, "x" stands for a character of `digits`, and "v" for the variant of a UUID. Returns the number that the
 * first n digits form, or 0 if the ID has another shape. */
static uint64_t model_number(const char *id, const char *shape, const char *digits, size_t n)
{
    uint64_t number = 0;
    if (strlen(id) != strlen(shape)) {
        return 0;
    }
    for (; *id != '\0'; id++, shape++) {
        const int c = toupper((unsigned char)*id);
        const char *allowed = *shape == 'x' ? digits : *shape == 'v' ? "89AB" : (char[]){ *shape, '\0' };
        if (strchr(allowed, c) == NULL) {
            return 0;
        }
        if (*shape == 'x' && n > 0) {
            number = number * strlen(digits) + (uint64_t)(strchr(digits, c) - digits);
            n--;
        }
    }
    return number;
}

static uint64_t model_ms(const char *id)
{
    static const char hex[] = "0123456789ABCDEF";
    const uint64_t ulid = model_number(id, "xxxxxxxxxxxxxxxxxxxxxxxxxx", "0123456789ABCDEFGHJKMNPQRSTVWXYZ", 10);
    return (ulid < UINT64_C(1) << 48 ? ulid : 0) + model_number(id, "xxxxxxxxxxxx7xxxvxxxxxxxxxxxxxxx", hex, 12) +
           model_number(id, "xxxxxxxx-xxxx-7xxx-vxxx-xxxxxxxxxxxx", hex, 12);
}

static void check_id(const uint8_t *data, size_t size)
{
    char id[MESH_ID_MAX + 1] = "";
    for (size_t i = 0; i < size && i < MESH_ID_MAX; i++) {
        id[i] = (char)data[i];
    }
    assert(store_id_time_ms(id) == model_ms(id));
    if (size >= 8) {
        const uint64_t bits = mesh_get_u64be(data);
        mesh_ulid_format(bits >> 16, bits, ~bits, id);
        assert(store_id_time_ms(id) == bits >> 16);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    mesh_arena *arena = mesh_arena_new();
    check_plaintext((mesh_slice){ data, size }, arena);
    check_name(data, size);
    check_id(data, size);
    const Store__ColdBlockRow *row = store_cold_index_unpack((mesh_slice){ data, size }, arena);
    if (row != NULL) {
        assert(store_cold_block_is_pack(row->first_seq) ||
               store_cold_index_count(row, row->last_seq) - row->count < STORE_COLD_BLOCK_ENTRIES);
        (void)store_backup_has_block(fuzz_file((mesh_slice){ data, size }), row, arena);
    }
    mesh_arena_destroy(&arena);
    return 0;
}
