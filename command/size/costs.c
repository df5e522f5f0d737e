#include "command/size/costs.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#define FORMAT 1
#define COST_MAX 1e12

const char *const size_costs_roles[SIZE_ROLES] = { "edge", "router", "leader", "follower" };

/* Contents of command/size/costs.json, NUL-terminated. */
extern const char size_costs_file[];
__asm__(".section .rodata\n"
        ".global size_costs_file\n"
        "size_costs_file:\n"
        ".incbin \"command/size/costs.json\"\n"
        ".byte 0\n"
        ".previous\n");

mesh_slice size_costs_default(void)
{
    return (mesh_slice){ (const uint8_t *)size_costs_file, strlen(size_costs_file) };
}

static bool number(const json_t *object, const char *where, const char *key, double *out, char *error)
{
    const json_t *value = json_object_get(object, key);
    *out = json_number_value(value);
    if (!json_is_number(value) || *out < 0 || *out > COST_MAX) {
        (void)snprintf(error, SIZE_ERROR_MAX, "%s.%s must be a number from 0 to %g", where, key, COST_MAX);
        return false;
    }
    return true;
}

/* Leaves *out unchanged if the key is missing. */
static bool optional_number(const json_t *object, const char *where, const char *key, double *out, char *error)
{
    return json_object_get(object, key) == NULL || number(object, where, key, out, error);
}

static bool parse_points(const json_t *list, const char *role, size_role_costs *out, char *error)
{
    out->n_points = json_array_size(list);
    if (out->n_points == 0 || out->n_points > SIZE_POINTS_MAX) {
        (void)snprintf(error, SIZE_ERROR_MAX, "%s.cpu must list 1 to %d points", role, SIZE_POINTS_MAX);
        return false;
    }
    for (size_t i = 0; i < out->n_points; i++) {
        size_point *p = &out->points[i];
        const json_t *point = json_array_get(list, i);
        if (!number(point, role, "rate", &p->rate, error) || !number(point, role, "cores", &p->cores, error)) {
            return false;
        }
        if (p->rate < 1 || (i > 0 && p->rate <= out->points[i - 1].rate)) {
            (void)snprintf(error, SIZE_ERROR_MAX, "the rates in %s.cpu must be at least 1 and ascending", role);
            return false;
        }
    }
    return true;
}

static bool parse_role(const json_t *object, const char *role, size_role_costs *out, char *error)
{
    out->cross_shard_factor = 1; /* costs without a factor were measured on several shards */
    return parse_points(json_object_get(object, "cpu"), role, out, error) &&
           number(object, role, "link_cores", &out->link_cores, error) &&
           number(object, role, "socket_cores", &out->socket_cores, error) &&
           number(object, role, "base_bytes", &out->base_bytes, error) &&
           number(object, role, "socket_bytes", &out->socket_bytes, error) &&
           number(object, role, "message_bytes", &out->message_bytes, error) &&
           number(object, role, "buffer_bytes", &out->buffer_bytes, error) &&
           number(object, role, "network_bytes", &out->network_bytes, error) &&
           optional_number(object, role, "cross_shard_factor", &out->cross_shard_factor, error);
}

/* visit_reads also applies to each kind of visit and replica for which the file has no number. */
static bool parse_reads(const json_t *object, size_storage_costs *out, char *error)
{
    double reads;
    if (!number(object, "storage", "visit_reads", &reads, error)) {
        return false;
    }
    out->returning_device = (size_reads){ .leader = reads, .follower = reads };
    out->new_device = out->returning_device;
    return optional_number(object, "storage", "follower_visit_reads", &out->returning_device.follower, error) &&
           optional_number(object, "storage", "new_visit_reads", &out->new_device.leader, error) &&
           optional_number(object, "storage", "follower_new_visit_reads", &out->new_device.follower, error);
}

static bool parse_storage(const json_t *object, size_storage_costs *out, char *error)
{
    return number(object, "storage", "untimed_bytes", &out->untimed_bytes, error) &&
           number(object, "storage", "chat_bytes", &out->chat_bytes, error) &&
           number(object, "storage", "search_bytes", &out->search_bytes, error) &&
           number(object, "storage", "block_bytes", &out->block_bytes, error) &&
           number(object, "storage", "hash_bytes", &out->hash_bytes, error) &&
           number(object, "storage", "cold_bytes", &out->cold_bytes, error) &&
           number(object, "storage", "cold_body_bytes", &out->cold_body_bytes, error) &&
           number(object, "storage", "index_share", &out->index_share, error) &&
           number(object, "storage", "row_factor", &out->row_factor, error) && parse_reads(object, out, error) &&
           number(object, "storage", "archive_bytes", &out->archive_bytes, error) &&
           optional_number(object, "storage", "purge_byte_seconds", &out->purge_byte_seconds, error);
}

static bool parse_links(const json_t *object, size_link_costs *out, char *error)
{
    return number(object, "links", "edge_frames", &out->edge_frames, error) &&
           number(object, "links", "store_frames", &out->store_frames, error) &&
           number(object, "links", "frame_seconds", &out->frame_seconds, error);
}

static bool parse_tls(const json_t *object, size_tls_costs *out, char *error)
{
    return number(object, "tls", "message_cpu_factor", &out->message_cpu_factor, error) &&
           number(object, "tls", "socket_cpu_factor", &out->socket_cpu_factor, error) &&
           number(object, "tls", "socket_bytes", &out->socket_bytes, error) &&
           number(object, "tls", "network_bytes", &out->network_bytes, error);
}

static bool parse_root(const json_t *root, size_costs *out, char *error)
{
    const char *source = json_string_value(json_object_get(root, "source"));
    if (json_integer_value(json_object_get(root, "format")) != FORMAT || source == NULL) {
        (void)snprintf(error, SIZE_ERROR_MAX, "not a costs file: it needs \"format\": %d and a \"source\"", FORMAT);
        return false;
    }
    (void)snprintf(out->source, sizeof out->source, "%s", source);
    for (size_role r = 0; r < SIZE_ROLES; r++) {
        if (!parse_role(json_object_get(root, size_costs_roles[r]), size_costs_roles[r], &out->roles[r], error)) {
            return false;
        }
    }
    const json_t *disk = json_object_get(root, "disk"), *tls = json_object_get(root, "tls");
    const json_t *storage = json_object_get(root, "storage"), *links = json_object_get(root, "links");
    out->has_tls = tls != NULL;
    return number(disk, "disk", "body_bytes", &out->body_bytes, error) &&
           number(disk, "disk", "message_bytes", &out->disk_message_bytes, error) &&
           number(disk, "disk", "user_bytes", &out->disk_user_bytes, error) &&
           (storage == NULL || parse_storage(storage, &out->storage, error)) &&
           (links == NULL || parse_links(links, &out->links, error)) &&
           (tls == NULL || parse_tls(tls, &out->tls, error));
}

static bool parse_file(mesh_slice json, size_costs *out, char *error)
{
    json_error_t why;
    json_t *root = json_loadb(json.size > 0 ? (const char *)json.data : "", json.size, JSON_REJECT_DUPLICATES, &why);
    if (root == NULL) {
        (void)snprintf(error, SIZE_ERROR_MAX, "invalid JSON in line %d: %.100s", why.line, why.text);
        return false;
    }
    bool ok = parse_root(root, out, error);
    json_decref(root);
    return ok;
}

bool size_costs_parse(mesh_slice json, size_costs *out, char error[SIZE_ERROR_MAX])
{
    /* The built-in costs of storage and links remain if the file has none. */
    return parse_file(size_costs_default(), out, error) && parse_file(json, out, error);
}
