/* Fuzzes the backup manifest parser. The input is a byte of flags and the manifest. If bit 0 of the flags is set, the
 * digest in the manifest's last line is corrected, so that the input passes the digest check. */
#include <assert.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/recovery/backup.h"
#include "tests/fuzz/fuzz.h"

static void fix_digest(mesh_buf *text)
{
    uint8_t sum[STORE_BACKUP_DIGEST];
    char hex[2 * STORE_BACKUP_DIGEST + 1];
    const uint8_t *end = text->size > 0 ? memmem(text->data, text->size, "\nend ", 5) : NULL;
    if (end != NULL) {
        text->size = (size_t)(end - text->data) + 1;
        (void)crypto_generichash(sum, sizeof sum, text->data, text->size, NULL, 0);
        sodium_bin2hex(hex, sizeof hex, sum, sizeof sum);
        mesh_buf_printf(text, "end %s\n", hex);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char path[64];
    char why[512];
    store_backup *backup = NULL;
    mesh_buf text = { 0 };
    mesh_buf_put(&text, data + (size > 0), size - (size > 0));
    if (size > 0 && (data[0] & 1) != 0) {
        fix_digest(&text);
    }
    (void)snprintf(path, sizeof path, "%s/manifest", fuzz_dir());
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, text.data, text.size) != (ssize_t)text.size || close(fd) != 0) {
        abort();
    }
    mesh_buf_fini(&text);
    if (store_backup_load(fuzz_dir(), &backup, why, sizeof why) != MESH_OK) {
        return 0;
    }
    assert(backup->n_shards > 0 && backup->cluster != NULL && backup->hash_key != NULL);
    store_backup *again = NULL; /* a loaded manifest must survive a round trip */
    if (store_backup_save(backup, fuzz_dir(), why, sizeof why) != MESH_OK ||
        store_backup_load(fuzz_dir(), &again, why, sizeof why) != MESH_OK) {
        abort();
    }
    assert(again->n_shards == backup->n_shards && strcmp(again->hash_key, backup->hash_key) == 0);
    store_backup_destroy(&again);
    store_backup_destroy(&backup);
    return 0;
}
