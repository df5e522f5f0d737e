/* Reads one uploaded file from media.dir or from the bucket, and changes neither. */
#include "command/operator/report_photo.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "command/node/data.h"
#include "edge/media/media.h"
#include "mesh/os/file.h"
#include "mesh/s3/s3_client.h"

bool cmd_report_photo_id(const Mesh__Entry *entry, size_t index, char id[EDGE_MEDIA_ID + 1])
{
    static const char image[] = "image/";
    if (index >= entry->n_attachments || mesh_content_is_ciphertext(entry)) {
        return false;
    }
    const Mesh__Attachment *file = entry->attachments[index];
    return strncasecmp(file->content_type, image, sizeof image - 1) == 0 && edge_media_is_inline(file->content_type) &&
           edge_media_ref_id(file->ref, id);
}

static bool read_from_dir(const char *dir, const char *id, mesh_buf *out)
{
    char name[EDGE_MEDIA_NAME_SIZE], path[MESH_FILE_PATH];
    edge_media_dir_path(id, "", name);
    return snprintf(path, sizeof path, "%s/%s", dir, name) < (int)sizeof path &&
           mesh_file_read(path, CMD_REPORT_PHOTO_MAX, out) == MESH_OK;
}

static bool read_from_bucket(const mesh_conf *conf, const char *id, mesh_buf *out)
{
    edge_media *media;
    if (edge_media_new(conf, &media) != MESH_OK || media == NULL) {
        return false;
    }
    const mesh_s3 *s3 = edge_media_get_s3(media);
    const atomic_bool give_up = false;
    mesh_s3_client *http = mesh_s3_client_new(s3, &give_up);
    mesh_s3_call call = { .size = CMD_REPORT_PHOTO_MAX + 1 };
    mesh_s3_call_sign(&call, s3, (mesh_s3_request){ .method = "GET", .name = id });
    mesh_s3_client_run(http, &call);
    const bool is_read = call.err == MESH_OK && call.response.size <= CMD_REPORT_PHOTO_MAX;
    if (is_read) {
        mesh_buf_put(out, call.response.data, call.response.size);
    }
    mesh_s3_call_fini(&call);
    mesh_s3_client_destroy(&http);
    edge_media_destroy(&media);
    return is_read;
}

bool cmd_report_photo_read(const mesh_conf *conf, const char *data, const char *id, mesh_buf *out)
{
    const char *dir = mesh_conf_str(conf, "media.dir");
    if (dir[0] != '\0') {
        return read_from_dir(dir, id, out);
    }
    if (mesh_conf_str(conf, "media.s3_url")[0] != '\0') {
        return read_from_bucket(conf, id, out);
    }
    char *fallback = cmd_data_path(data, "media"); /* the default of `parley serve` */
    const bool is_read = read_from_dir(fallback, id, out);
    free(fallback);
    return is_read;
}
