/* The owner objects of a directory or a bucket. */
#include "edge/media/media_owner.h"

#include "edge/media/media_s3_gc.h"
#include "mesh/base/rand.h"

static const char *const NAMES[MESH_OWNER_OBJECTS] = { MESH_OWNER_NAME, MESH_OWNER_NAME ".dispute" };

void edge_media_owner_init(edge_media_owner *owner, const edge_media *media, const mesh_conf *conf)
{
    *owner = (edge_media_owner){ .media = media, .check = MESH__OWNER_CHECK__INIT };
    Mesh__OwnerCheck *check = &owner->check;
    check->store = MESH__OWNER_STORE__OWNER_MEDIA;
    check->claim = owner->texts[MESH_OWNER_CLAIM];
    check->dispute = owner->texts[MESH_OWNER_DISPUTE];
    check->bucket = edge_media_get_bucket(media) != NULL;
    check->location = mesh_owner_location(mesh_conf_str(conf, check->bucket ? "media.s3_url" : "media.dir"),
                                          mesh_conf_str(conf, "media.s3_prefix"));
    check->keep_days = (uint32_t)mesh_conf_int(conf, "media.keep_days");
    check->renew = true; /* a clone then shows as soon as both copies have started */
}

bool edge_media_owner_read(edge_media_owner *owner)
{
    Mesh__OwnerCheck *check = &owner->check;
    check->read_failed = check->found = false;
    check->history = NULL;
    check->value = mesh_rand_seed() | 1;
    memset(owner->texts, 0, sizeof owner->texts);
    for (size_t i = 0; i < MESH_OWNER_OBJECTS && !check->read_failed; i++) {
        mesh_buf bytes = { 0 };
        mesh_err err = check->bucket ? edge_media_s3_gc_get(edge_media_get_bucket(owner->media), NAMES[i], &bytes)
                                     : edge_media_dir_get(edge_media_get_dir(owner->media), NAMES[i],
                                                          MESH_OWNER_TEXT_SIZE, &bytes);
        if (err == MESH_OK) {
            Mesh__OwnerHistory history;
            mesh_owner_read(mesh_buf_slice(&bytes), owner->texts[i], &history);
            if (i == MESH_OWNER_CLAIM && history.rank != 0) {
                owner->history = history;
                check->history = &owner->history;
            }
        }
        check->read_failed = err != MESH_OK && err != MESH_NOT_FOUND;
        mesh_buf_fini(&bytes);
    }
    return !check->read_failed && check->claim[0] == '\0';
}

size_t edge_media_owner_sample(edge_media_owner *owner, edge_media_use *uses, size_t max)
{
    size_t n = 0;
    if (owner->check.bucket) {
        owner->check.found = !edge_media_s3_gc_sample(edge_media_get_bucket(owner->media), uses, max, &n);
        return n;
    }
    /* Without retention, and at the end of time, every referenced file is due. */
    const edge_media_dir dir = { .fd = edge_media_get_dir(owner->media)->fd };
    for (unsigned i = 0; i < EDGE_MEDIA_SUBDIRS && n + EDGE_MEDIA_USES <= max; i++) {
        n += edge_media_usage_due(&dir, owner->subdir++, MESH_NEVER, uses + n, max - n);
    }
    owner->check.found = n == 0;
    return n;
}

void edge_media_owner_write(edge_media_owner *owner, const edge_media_verdict *verdict)
{
    bool failed = false;
    for (size_t i = 0; i < MESH_OWNER_OBJECTS; i++) {
        const char *text = verdict->texts[i];
        if (text[0] != '\0' && !failed) {
            failed = owner->check.bucket
                         ? !edge_media_s3_gc_put(edge_media_get_bucket(owner->media), NAMES[i], text)
                         : edge_media_dir_put(edge_media_get_dir(owner->media), NAMES[i], text) != MESH_OK;
            owner->check.renew = owner->check.write_failed = failed;
        }
    }
}
