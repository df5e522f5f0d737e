/* Seals and opens archived objects. */
#include "command/archive/seal.h"

#include <assert.h>
#include <isa-l/igzip_lib.h>
#include <sodium.h>
#include <stdlib.h>

#include "mesh/base/alloc.h"
#include "mesh/os/file.h"
#include "mesh/os/text_file.h"
#include "store/archive/object.h"

#define MAGIC "parley-archive"
#define VERSION 1
#define KEY_FILE_MAX 1024
#define KEY_ID_SIZE 4
#define TAG_SIZE crypto_aead_xchacha20poly1305_ietf_ABYTES

enum { AT_VERSION = sizeof MAGIC - 1, AT_KEY_ID, AT_SIZE = AT_KEY_ID + KEY_ID_SIZE, AT_NONCE = AT_SIZE + 4 };
#define AT_TEXT (AT_NONCE + crypto_aead_xchacha20poly1305_ietf_NPUBBYTES)

/* ---- the key ---- */

mesh_err cmd_seal_key_read(const char *path, cmd_seal_key *key)
{
    /* The first call switches to the CPU's fastest code, which would corrupt a MAC that another thread is computing. */
    if (sodium_init() < 0) {
        abort();
    }
    mesh_buf text = { 0 };
    size_t size = 0;
    mesh_err err = mesh_text_file_read(path, KEY_FILE_MAX, &text);
    const mesh_slice hex = mesh_text_file_trim(mesh_buf_slice(&text));
    if (err == MESH_TOO_BIG || (err == MESH_OK && (hex.size == 0 ||
                                                   sodium_hex2bin(key->bytes, sizeof key->bytes, (const char *)hex.data,
                                                                  hex.size, " \n", &size, NULL) != 0 ||
                                                   size != sizeof key->bytes))) {
        err = MESH_MALFORMED;
    }
    if (text.size > 0) {
        sodium_memzero(text.data, text.size);
    }
    mesh_buf_fini(&text);
    return err;
}

mesh_err cmd_seal_key_create(const char *path)
{
    cmd_seal_key key;
    char hex[2 * CMD_SEAL_KEY_SIZE + 1];
    randombytes_buf(key.bytes, sizeof key.bytes);
    sodium_bin2hex(hex, sizeof hex, key.bytes, sizeof key.bytes);
    hex[sizeof hex - 1] = '\n';
    const mesh_err err = mesh_file_write(path, 0600, (mesh_slice){ (const uint8_t *)hex, sizeof hex });
    sodium_memzero(&key, sizeof key);
    sodium_memzero(hex, sizeof hex);
    return err;
}

enum { FOR_ENCRYPTION = 1, FOR_HASHING };

static cmd_seal_key derive(const cmd_seal_key *key, uint64_t purpose)
{
    cmd_seal_key derived;
    (void)crypto_kdf_derive_from_key(derived.bytes, sizeof derived.bytes, purpose, "archive1", key->bytes);
    return derived;
}

void cmd_seal_hash(const cmd_seal_key *key, mesh_slice bytes, uint8_t hash[16])
{
    const cmd_seal_key derived = derive(key, FOR_HASHING);
    (void)crypto_generichash(hash, 16, bytes.data, bytes.size, derived.bytes, sizeof derived.bytes);
}

static void put_key_id(const cmd_seal_key *key, uint8_t id[KEY_ID_SIZE])
{
    uint8_t hash[16];
    cmd_seal_hash(key, (mesh_slice){ (const uint8_t *)MAGIC, sizeof MAGIC }, hash);
    memcpy(id, hash, KEY_ID_SIZE);
}

/* ---- objects ---- */

static mesh_buf associated_data(const uint8_t *sealed, const char *name)
{
    mesh_buf data = { 0 };
    mesh_buf_put(&data, sealed, AT_NONCE);
    mesh_buf_puts(&data, name);
    return data;
}

/* Returns the compressed size. `room` suffices even for stored blocks. */
static size_t deflate_to(mesh_slice plain, uint8_t *to, size_t room)
{
    struct isal_zstream *z = mesh_alloc(sizeof *z);
    isal_deflate_stateless_init(z);
    z->level = 1;
    z->level_buf = mesh_alloc(ISAL_DEF_LVL1_DEFAULT);
    z->level_buf_size = ISAL_DEF_LVL1_DEFAULT;
    z->end_of_stream = 1;
    z->next_in = (uint8_t *)(uintptr_t)plain.data;
    z->avail_in = (uint32_t)plain.size;
    z->next_out = to;
    z->avail_out = (uint32_t)room;
    const int result = isal_deflate_stateless(z);
    assert(result == COMP_OK);
    const size_t size = z->total_out;
    free(z->level_buf);
    free(z);
    return size;
}

static bool inflate_to(mesh_slice compressed, uint8_t *to, size_t size)
{
    struct inflate_state *z = mesh_alloc(sizeof *z);
    isal_inflate_init(z);
    z->next_in = (uint8_t *)(uintptr_t)compressed.data;
    z->avail_in = (uint32_t)compressed.size;
    z->next_out = to;
    z->avail_out = (uint32_t)size;
    const bool ok = isal_inflate_stateless(z) == ISAL_DECOMP_OK && z->total_out == size;
    free(z);
    return ok;
}

void cmd_seal(const cmd_seal_key *key, const char *name, mesh_slice plain, mesh_buf *out)
{
    assert(plain.size <= STORE_ARCHIVE_OBJECT_MAX);
    const cmd_seal_key derived = derive(key, FOR_ENCRYPTION);
    const size_t room = plain.size + CMD_SEAL_OVERHEAD - AT_TEXT - TAG_SIZE;
    mesh_buf_clear(out);
    uint8_t *sealed = mesh_buf_grow(out, plain.size + CMD_SEAL_OVERHEAD);
    memcpy(sealed, MAGIC, AT_VERSION);
    sealed[AT_VERSION] = VERSION;
    put_key_id(key, sealed + AT_KEY_ID);
    mesh_put_u32le(sealed + AT_SIZE, (uint32_t)plain.size);
    randombytes_buf(sealed + AT_NONCE, AT_TEXT - AT_NONCE);
    const size_t size = deflate_to(plain, sealed + AT_TEXT, room);
    mesh_buf data = associated_data(sealed, name);
    (void)crypto_aead_xchacha20poly1305_ietf_encrypt(sealed + AT_TEXT, NULL, sealed + AT_TEXT, size, data.data,
                                                     data.size, NULL, sealed + AT_NONCE, derived.bytes);
    out->size = AT_TEXT + size + TAG_SIZE;
    mesh_buf_fini(&data);
}

mesh_err cmd_seal_open(const cmd_seal_key *key, const char *name, mesh_slice sealed, mesh_buf *out)
{
    uint8_t id[KEY_ID_SIZE];
    mesh_buf_clear(out);
    if (sealed.size <= AT_TEXT + TAG_SIZE || memcmp(sealed.data, MAGIC, AT_VERSION) != 0 ||
        mesh_get_u32le(sealed.data + AT_SIZE) > STORE_ARCHIVE_OBJECT_MAX) {
        return MESH_CORRUPT;
    }
    if (sealed.data[AT_VERSION] != VERSION) {
        return MESH_UNSUPPORTED;
    }
    put_key_id(key, id);
    if (memcmp(id, sealed.data + AT_KEY_ID, sizeof id) != 0) {
        return MESH_DENIED;
    }
    const cmd_seal_key derived = derive(key, FOR_ENCRYPTION);
    const size_t size = mesh_get_u32le(sealed.data + AT_SIZE);
    mesh_buf data = associated_data(sealed.data, name), compressed = { 0 };
    const bool ok = crypto_aead_xchacha20poly1305_ietf_decrypt(
                        mesh_buf_grow(&compressed, sealed.size - AT_TEXT - TAG_SIZE), NULL, NULL, sealed.data + AT_TEXT,
                        sealed.size - AT_TEXT, data.data, data.size, sealed.data + AT_NONCE, derived.bytes) == 0 &&
                    inflate_to(mesh_buf_slice(&compressed), mesh_buf_grow(out, size), size);
    mesh_buf_fini(&data);
    mesh_buf_fini(&compressed);
    return ok ? MESH_OK : MESH_CORRUPT;
}
