/* Parses and caches TZif time zone files.
 *
 * A file has two data blocks. The first has 32-bit times and is skipped. Times after the last transition use the footer
 * rule (push/zone_rule.c). */
#include "push/zone.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/file.h"
#include "mesh/os/log.h"
#include "push/zone_rule.h"

#define HEAD 44                /* size of a block header in bytes */
#define LINKS_MAX 4            /* maximum number of zone aliases that are followed in a row */
#define OFFSET_MAX (26 * 3600) /* largest valid UTC offset in seconds */

struct push_zone {
    size_t n_times;
    int64_t *times;   /* transition times, ascending */
    int32_t *offsets; /* offsets[i] applies from times[i] on */
    int32_t first;    /* offset before times[0] */
    bool has_rule;
    push_zone_rule rule; /* applies from the last transition on */
};

typedef struct block { /* element counts from a block header */
    uint32_t isut, isstd, leaps, times, types, chars;
} block;

static uint32_t get_u32be(const uint8_t *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

static bool read_head(mesh_slice rest, block *b)
{
    if (rest.size < HEAD || memcmp(rest.data, "TZif", 4) != 0 || rest.data[4] < '2') {
        return false; /* also rejects version 1 files, which have only 32-bit times */
    }
    uint32_t *counts[] = { &b->isut, &b->isstd, &b->leaps, &b->times, &b->types, &b->chars };
    for (size_t i = 0; i < 6; i++) {
        *counts[i] = get_u32be(rest.data + 20 + 4 * i);
        if (*counts[i] > PUSH_ZONE_TIMES_MAX) {
            return false;
        }
    }
    return b->types > 0;
}

/* Returns the size in bytes of the data that follows a block header. time_size is the size of one timestamp: 4 in the
 * file's first block and 8 in the second. */
static size_t body_size(const block *b, size_t time_size)
{
    return b->times * (time_size + 1) + b->types * 6u + b->chars + b->leaps * (time_size + 4) + b->isstd + b->isut;
}

static void skip(mesh_slice *rest, size_t n)
{
    rest->data += n;
    rest->size -= n;
}

/* Parses the footer of a TZif file, the line with a POSIX TZ rule that follows the second block. If the line is empty,
 * the offset of the last transition applies indefinitely. */
static bool read_rule(push_zone *zone, mesh_slice rest)
{
    char text[PUSH_ZONE_RULE_MAX + 1];
    const uint8_t *end = rest.size > 1 && rest.data[0] == '\n' ? memchr(rest.data + 1, '\n', rest.size - 1) : NULL;
    size_t n = end ? (size_t)(end - rest.data) - 1 : sizeof text;
    if (n >= sizeof text) {
        return false;
    }
    memcpy(text, rest.data + 1, n);
    text[n] = '\0';
    zone->has_rule = n > 0;
    return n == 0 || push_zone_rule_parse(text, &zone->rule);
}

static bool offset_valid(int32_t offset)
{
    return offset >= -OFFSET_MAX && offset <= OFFSET_MAX;
}

static bool read_times(push_zone *zone, const block *b, const uint8_t *body)
{
    const uint8_t *index = body + b->times * 8u;
    const uint8_t *types = index + b->times;
    zone->first = (int32_t)get_u32be(types);
    for (size_t i = 0; i < b->times; i++) {
        if (index[i] >= b->types) {
            return false;
        }
        zone->times[i] = (int64_t)mesh_get_u64be(body + 8 * i);
        zone->offsets[i] = (int32_t)get_u32be(types + 6u * index[i]);
        if ((i > 0 && zone->times[i] <= zone->times[i - 1]) || !offset_valid(zone->offsets[i])) {
            return false;
        }
    }
    zone->n_times = b->times;
    return offset_valid(zone->first);
}

mesh_err push_zone_parse(mesh_slice file, push_zone **zone_p)
{
    block old, b;
    if (!read_head(file, &old) || file.size - HEAD < body_size(&old, 4)) {
        return MESH_MALFORMED;
    }
    skip(&file, HEAD + body_size(&old, 4));
    if (!read_head(file, &b) || file.size - HEAD < body_size(&b, 8)) {
        return MESH_MALFORMED;
    }
    push_zone *zone = mesh_alloc(sizeof *zone);
    zone->times = mesh_alloc((b.times + 1) * sizeof *zone->times);
    zone->offsets = mesh_alloc((b.times + 1) * sizeof *zone->offsets);
    const uint8_t *body = file.data + HEAD;
    skip(&file, HEAD + body_size(&b, 8));
    if (!read_times(zone, &b, body) || !read_rule(zone, file)) {
        push_zone_destroy(&zone);
        return MESH_MALFORMED;
    }
    *zone_p = zone;
    return MESH_OK;
}

void push_zone_destroy(push_zone **zone_p)
{
    push_zone *zone = *zone_p;
    if (zone) {
        free(zone->times);
        free(zone->offsets);
        free(zone);
        *zone_p = NULL;
    }
}

int32_t push_zone_offset(const push_zone *zone, int64_t utc)
{
    if (!zone) {
        return 0;
    }
    size_t low = 0, high = zone->n_times; /* binary search until times[low - 1] <= utc < times[high] */
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (zone->times[middle] <= utc) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low == zone->n_times && zone->has_rule) {
        return push_zone_rule_offset(&zone->rule, utc);
    }
    return low == 0 ? zone->first : zone->offsets[low - 1];
}

/* ---- zone cache ---- */

typedef struct entry {
    char name[PUSH_ZONE_NAME_MAX + 1];
    push_zone *zone;
} entry;

struct push_zones {
    char *dir;
    size_t n;
    entry entries[PUSH_ZONES_MAX];
    /* Ring buffer of the zone names that could not be loaded. It is separate from `entries`, so that such names
     * cannot use up the cache for valid zones. */
    size_t n_unknown;
    char unknown[PUSH_ZONES_MAX][PUSH_ZONE_NAME_MAX + 1];
};

push_zones *push_zones_new(const char *dir)
{
    push_zones *zones = mesh_alloc(sizeof *zones);
    zones->dir = mesh_strdup(dir);
    return zones;
}

void push_zones_destroy(push_zones **zones_p)
{
    push_zones *zones = *zones_p;
    if (zones) {
        for (size_t i = 0; i < zones->n; i++) {
            push_zone_destroy(&zones->entries[i].zone);
        }
        free(zones->dir);
        free(zones);
        *zones_p = NULL;
    }
}

/* Validates a zone name before it is used as a file path. The name comes from a user, so dots and a leading slash
 * are rejected to prevent path traversal. */
static bool name_valid(const char *name)
{
    size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+-/");
    return n > 0 && n <= PUSH_ZONE_NAME_MAX && name[n] == '\0' && name[0] != '/';
}

static mesh_err read_file(const char *dir, const char *name, size_t max, mesh_buf *file)
{
    char path[MESH_FILE_PATH];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return mesh_file_read(path, max, file);
}

/* If `name` is an alias of another zone, replaces it with that zone's name and returns true. tzdata.zi lists each
 * alias in a line "L TARGET NAME". */
static bool follow_link(const char *dir, char name[PUSH_ZONE_NAME_MAX + 1])
{
    mesh_buf text = { 0 };
    bool found = false;
    if (read_file(dir, "tzdata.zi", PUSH_ZONE_INDEX_MAX, &text) == MESH_OK) {
        char *rest = NULL;
        mesh_buf_put(&text, "", 1);
        for (char *line = strtok_r((char *)text.data, "\n", &rest); line && !found;
             line = strtok_r(NULL, "\n", &rest)) {
            char *space = strncmp(line, "L ", 2) == 0 ? strchr(line + 2, ' ') : NULL;
            if (space && strcmp(space + 1, name) == 0) {
                *space = '\0';
                found = name_valid(line + 2);
            }
            if (found) {
                memcpy(name, line + 2, strlen(line + 2) + 1);
            }
        }
    }
    mesh_buf_fini(&text);
    return found;
}

/* Loads a zone. If no file has this name, looks the name up as an alias in tzdata.zi. Browsers report old names such as
 * Asia/Calcutta, but recent distributions have files for the old names only in the separate package tzdata-legacy. */
static mesh_err load(const char *dir, const char *name, push_zone **zone_p)
{
    mesh_buf file = { 0 };
    char target[PUSH_ZONE_NAME_MAX + 1];
    memcpy(target, name, strlen(name) + 1);
    mesh_err err = read_file(dir, target, PUSH_ZONE_FILE_MAX, &file);
    for (int i = 0; i < LINKS_MAX && err == MESH_NOT_FOUND && follow_link(dir, target); i++) {
        err = read_file(dir, target, PUSH_ZONE_FILE_MAX, &file);
    }
    if (err == MESH_OK) {
        err = push_zone_parse(mesh_buf_slice(&file), zone_p);
    }
    if (err != MESH_OK) {
        mesh_log(MESH_WARN, "push_zone_unreadable", "zone=%s error=%s", name, mesh_err_name(err));
    }
    mesh_buf_fini(&file);
    return err;
}

const push_zone *push_zones_get(push_zones *zones, const char *name)
{
    if (name[0] == '\0' || !name_valid(name)) {
        return NULL;
    }
    for (size_t i = 0; i < zones->n; i++) {
        if (strcmp(zones->entries[i].name, name) == 0) {
            return zones->entries[i].zone;
        }
    }
    for (size_t i = 0; i < mesh_min(zones->n_unknown, PUSH_ZONES_MAX); i++) {
        if (strcmp(zones->unknown[i], name) == 0) {
            return NULL;
        }
    }
    push_zone *zone = NULL;
    mesh_err err = load(zones->dir, name, &zone);
    /* Remember the name as unknown, except after an I/O error, which may be temporary. */
    if (err != MESH_OK && err != MESH_IO) {
        memcpy(zones->unknown[zones->n_unknown++ % PUSH_ZONES_MAX], name, strlen(name) + 1);
    }
    if (zone == NULL || zones->n == PUSH_ZONES_MAX) {
        push_zone_destroy(&zone);
        return NULL;
    }
    entry *added = &zones->entries[zones->n++];
    memcpy(added->name, name, strlen(name) + 1);
    added->zone = zone;
    return zone;
}
