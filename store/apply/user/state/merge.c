/* Merges the changed fields of a StateSet into a user's settings, presence visibility or status. */
#include "store/apply/user/state/merge.h"

#include <stdbool.h>

static Mesh__PushWishes *merge_wishes(mesh_arena *arena, const Mesh__PushWishes *stored, const Mesh__PushWishes *given,
                                      const Mesh__ChangedFields *changed)
{
    static const Mesh__PushWishes empty = MESH__PUSH_WISHES__INIT;
    const Mesh__PushWishes *from = given != NULL ? given : &empty;
    Mesh__PushWishes *to = mesh_arena_alloc(arena, sizeof *to);
    if (stored != NULL) {
        *to = *stored;
    } else {
        /* A user without push settings has not chosen. PREVIEW_NONE would count as an opt-out. */
        *to = empty;
        to->preview_choice = MESH__PREVIEW_CHOICE__PREVIEW_DEFAULT;
    }
    if (changed->push_zone) {
        to->zone = from->zone;
    }
    if (changed->push_locale) {
        to->locale = from->locale;
    }
    if (changed->push_previews) {
        to->previews = from->previews;
        to->preview_choice = from->preview_choice;
    }
    if (changed->push_quiet) {
        to->quiet = from->quiet;
        to->n_quiet = from->n_quiet;
    }
    return to;
}

Mesh__Settings store_merge_settings(mesh_arena *arena, const Mesh__Settings *stored, const Mesh__StateSet *set)
{
    const Mesh__ChangedFields *changed = set->changed;
    Mesh__Settings to = *set->settings;
    if (changed == NULL) {
        return to;
    }
    if (!changed->hide_read) {
        to.hide_read = stored->hide_read;
    }
    if (!changed->requests) {
        to.requests = stored->requests;
    }
    bool sets_push = changed->push_zone || changed->push_locale || changed->push_previews || changed->push_quiet;
    to.wishes = sets_push ? merge_wishes(arena, stored->wishes, to.wishes, changed) : NULL;
    return to;
}

Mesh__Audience store_merge_audience(const Mesh__Audience *stored, const Mesh__StateSet *set)
{
    Mesh__Audience to = *set->audience;
    if (set->changed != NULL && !set->changed->online) {
        to.online = stored->online;
    }
    if (set->changed != NULL && !set->changed->last_seen) {
        to.last_seen = stored->last_seen;
    }
    return to;
}

static bool has_expired(const Mesh__Status *status, uint64_t now_ms)
{
    return status->until_ms != 0 && status->until_ms <= now_ms;
}

static bool is_invisible(const Mesh__Status *status)
{
    return status->show == MESH__STATUS_SHOW__STATUS_INVISIBLE;
}

static bool expires_before(const Mesh__Status *status, const Mesh__Status *other)
{
    return status->until_ms != 0 && (other->until_ms == 0 || status->until_ms < other->until_ms);
}

Mesh__Status store_merge_status(const Mesh__Status *stored, const Mesh__StateSet *set, uint64_t now_ms)
{
    static const Mesh__Status none = MESH__STATUS__INIT;
    const Mesh__Status *current = has_expired(stored, now_ms) ? &none : stored;
    Mesh__Status to = *set->status;
    if (set->changed != NULL && !set->changed->show) {
        to.show = current->show;
    }
    if (set->changed != NULL && !set->changed->text) {
        to.text = current->text;
    }
    if (set->changed != NULL && !set->changed->until_ms) {
        to.until_ms = current->until_ms;
        if (to.until_ms != 0 && is_invisible(&to) && !is_invisible(current)) {
            /* The earlier expiry would make the user visible again, and its text must not outlast it. */
            to.until_ms = 0;
            to.text = set->changed->text ? to.text : none.text;
        }
    }
    if (has_expired(&to, now_ms)) {
        to = none;
    }
    if (set->keeps_invisible && is_invisible(current)) {
        if (expires_before(&to, current)) {
            to.text = none.text; /* a status has only one expiry, so the text would outlast its own */
        }
        to.show = current->show;
        to.until_ms = current->until_ms;
    }
    to.since_ms = current == stored && stored->show == to.show ? stored->since_ms : now_ms;
    return to;
}
