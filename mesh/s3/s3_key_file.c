/* Loads S3 credentials, and leaves no copy of them in memory. */
#include "mesh/s3/s3_key_file.h"

#include <sodium.h>

#include "mesh/os/text_file.h"

mesh_err mesh_s3_key_file_load(const char *path, mesh_s3 *s3)
{
    mesh_buf text = { 0 };
    mesh_s3 loaded = *s3;
    mesh_err err = mesh_text_file_read(path, MESH_S3_KEY_FILE_MAX, &text);
    if (err == MESH_OK) {
        err = mesh_s3_read_key(mesh_buf_slice(&text), &loaded);
        sodium_memzero(text.data, text.size);
    }
    mesh_buf_fini(&text);
    if (err == MESH_OK) {
        *s3 = loaded;
    }
    sodium_memzero(&loaded, sizeof loaded);
    return err;
}
