/* Maps the names in a request's list `changed` to the flags that the stores read. */
#include "edge/handler/changed_fields.h"

#include <stdio.h>
#include <string.h>

#include "edge/upstream/upstream.h"

#define NO_FIELD "none" /* lets a list name nothing, because an empty list is an absent one */
#define FLAG(name) offsetof(Mesh__ChangedFields, name)

static const struct field {
    const ProtobufCMessageDescriptor *request;
    const char *name;
    size_t flag;
} fields[] = {
    { &client__settings__descriptor, "hide_read", FLAG(hide_read) },
    { &client__settings__descriptor, "requests", FLAG(requests) },
    { &client__settings__descriptor, "push.zone", FLAG(push_zone) },
    { &client__settings__descriptor, "push.locale", FLAG(push_locale) },
    { &client__settings__descriptor, "push.previews", FLAG(push_previews) },
    { &client__settings__descriptor, "push.preview_choice", FLAG(push_previews) },
    { &client__settings__descriptor, "push.quiet", FLAG(push_quiet) },
    /* A rule is one value, because its `to` decides whether `except` admits or excludes users. */
    { &client__audience__descriptor, "online", FLAG(online) },
    { &client__audience__descriptor, "last_seen", FLAG(last_seen) },
    { &client__status__descriptor, "show", FLAG(show) },
    { &client__status__descriptor, "text", FLAG(text) },
    { &client__status__descriptor, "until_ms", FLAG(until_ms) },
    { &client__card_set__descriptor, "avatar", FLAG(avatar) },
    { &client__card_set__descriptor, "large_avatar", FLAG(avatar) },
    { &client__card_set__descriptor, "locale", FLAG(locale) },
    { &client__card_set__descriptor, "zone", FLAG(zone) },
};
#define FIELDS (sizeof fields / sizeof *fields)

static const struct field *find(const ProtobufCMessage *request, const char *name)
{
    for (const struct field *f = fields; f < fields + FIELDS; f++) {
        if (f->request == request->descriptor && strcmp(f->name, name) == 0) {
            return f;
        }
    }
    return NULL;
}

static void reject(const edge_ctx *ctx, const ProtobufCMessage *request, size_t index)
{
    char detail[256];
    snprintf(detail, sizeof detail, "changed[%zu]: must be one of ", index);
    for (const struct field *f = fields; f < fields + FIELDS; f++) {
        size_t used = strlen(detail);
        if (f->request == request->descriptor) {
            snprintf(detail + used, sizeof detail - used, "%s, ", f->name);
        }
    }
    char *error = mesh_arena_alloc(ctx->turn->arena, sizeof detail + sizeof NO_FIELD);
    snprintf(error, sizeof detail + sizeof NO_FIELD, "%s" NO_FIELD, detail);
    edge_upstream_invalid(ctx, error);
}

bool edge_changed_fields_read(const edge_ctx *ctx, const ProtobufCMessage *request, char *const *names, size_t n,
                              Mesh__ChangedFields **changed_p)
{
    Mesh__ChangedFields *changed = mesh_arena_alloc(ctx->turn->arena, sizeof *changed);
    mesh__changed_fields__init(changed);
    for (size_t i = 0; i < n; i++) {
        const struct field *field = find(request, names[i]);
        if (field != NULL) {
            *(int *)(void *)((char *)changed + field->flag) = true;
        } else if (strcmp(names[i], NO_FIELD) != 0) {
            reject(ctx, request, i);
            return false;
        }
    }
    *changed_p = n > 0 ? changed : NULL;
    return true;
}
