/* Fuzzes the parser of S3 listings, the cleanup decisions that are derived from the object names, the steps of a
 * multipart upload, and the parser of temporary credentials. */
#include <assert.h>
#include <string.h>

#include "edge/media/media_multipart.h"
#include "edge/media/media_s3_list.h"
#include "mesh/s3/s3_provider.h"
#include "tests/fuzz/fuzz.h"

#define WALL 1900000000000
#define KEEP_MS (30LL * 24 * 3600 * 1000)

static void decide(const edge_media_metadata *file)
{
    if (file->id[0] == '\0') {
        return;
    }
    assert(edge_media_id_valid(file->id) && file->n_uses <= EDGE_MEDIA_USES && file->unreferenced_at >= 0);
    (void)edge_media_retention_classify(file, KEEP_MS, WALL);
    (void)edge_media_retention_decide(file->unreferenced_at, false, EDGE_MEDIA_CHECK_MS, WALL);
    if (edge_media_retention_classify(file, 0, WALL) != EDGE_MEDIA_RETENTION_CHECK) {
        return;
    }
    /* Each use (a message's reference to the file) must be valid, because the edge sends it to a store and resumes the
     * S3 listing from it. */
    for (size_t i = 0; i < file->n_uses; i++) {
        const edge_media_use *use = &file->uses[i];
        char name[MESH_S3_NAME_SIZE];
        assert(mesh_qid_valid(use->chat.s));
        assert(use->seq > 0 || (mesh_qid_valid(use->sender.s) && mesh_id_valid(use->client_msg_id)));
        edge_media_s3_list_put_use(use, name);
        assert(strncmp(name, file->id, EDGE_MEDIA_ID) == 0);
    }
}

/* Makes `response` the response to one step of a multipart upload. */
static void advance(edge_media_multipart_step step, mesh_slice response)
{
    edge_media_multipart_job job = { .step = step, .size = 7, .part_size = 5 };
    mesh_buf_put(&job.call.response, response.data, response.size);
    (void)edge_media_multipart_advance(&job);
    assert(job.n_parts <= 2 && (job.step != EDGE_MULTIPART_NEEDS_PART || edge_media_multipart_next_size(&job) > 0));
    mesh_s3_call_fini(&job.call);
    mesh_buf_fini(&job.body);
}

/* Credentials become part of request headers, so they must not contain a line break. */
static void read_credentials(mesh_s3_source source, mesh_slice response)
{
    mesh_s3 s3 = { 0 };
    if (mesh_s3_provider_parse(source, response, &s3)) {
        assert(s3.id[0] != '\0' && strpbrk(s3.id, "\r\n") == NULL && strpbrk(s3.token, "\r\n") == NULL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    mesh_slice xml = { data, size };
    edge_media_metadata file = { 0 };
    char name[MESH_S3_NAME_SIZE];
    char token[MESH_S3_LIST_TOKEN_SIZE];
    mesh_s3_list_token(xml, token);
    (void)mesh_s3_list_is_complete(xml);
    (void)mesh_s3_list_is_truncated(xml);
    (void)mesh_s3_list_error(xml, name);
    advance(EDGE_MULTIPART_CREATE, xml);
    advance(EDGE_MULTIPART_READ_RECORD, xml);
    advance(EDGE_MULTIPART_LIST_PARTS, xml);
    read_credentials(MESH_S3_WEB_IDENTITY, xml);
    read_credentials(MESH_S3_CONTAINER, xml);
    uint64_t object_size;
    for (mesh_slice rest = xml; mesh_s3_list_next_sized(&rest, name, &object_size);) {
        assert(rest.data + rest.size == data + size);
    }
    for (size_t before = xml.size; mesh_s3_list_next(&xml, name); before = xml.size) {
        assert(xml.size < before && xml.data + xml.size == data + size);
        if (!edge_media_s3_list_add(&file, name)) {
            decide(&file);
            file = (edge_media_metadata){ 0 };
            (void)edge_media_s3_list_add(&file, name);
        }
    }
    decide(&file);
    return 0;
}
