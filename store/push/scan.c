/* Finds users with pending push notifications by scanning the device registrations, a few per event loop iteration.
 * A new leader starts with this scan. */
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/read/read_push.h"
#include "store/apply/user/push.h"
#include "store/push/state.h"

#define CROWDED_STEP_MS 100

void store_pusher_scan(store_pusher *p)
{
    if (p->scanning && p->cursor.size > 0) {
        /* A scan is in progress, so start the new scan only when this one has finished. If every call restarted the
         * scan, it might never finish. */
        p->rescan = true;
        return;
    }
    p->scanning = true;
    p->rescan = false;
    p->scan_at = MESH_NEVER;
    p->cursor.size = 0;
}

/* Returns the user ID in a registration key. It points into the key, where the ID is NUL-terminated. */
static const char *user_of(mesh_slice key)
{
    return (const char *)key.data + STORE_KEY_SLOT;
}

static mesh_err look(store_pusher *p, const char *user, mesh_time now)
{
    bool may;
    mesh_err err = store_read_push_may_be_pending(p->fsm, user, &may);
    if (err == MESH_OK && may) {
        store_pusher_add(p, user, now);
    }
    return err;
}

static bool is_crowded(const store_pusher *p)
{
    return mesh_table_size(p->users) >= STORE_PUSH_USERS / 2;
}

static void scan_step(store_pusher *p, mesh_time now)
{
    store_pace pace = store_pace_begin(&p->fsm->pacing);
    store_scan scan = store_scan_resume(p->fsm->kv, STORE_TABLE_TARGET, &p->cursor, STORE_PUSH_SCAN_ROWS);
    mesh_err err = MESH_OK;
    char last[MESH_QID_MAX + 1] = "";
    while (store_scan_next(&scan) && err == MESH_OK && store_pace_allows(&pace)) {
        if (strcmp(user_of(scan.key), last) != 0) {
            (void)strncpy(last, user_of(scan.key), MESH_QID_MAX);
            err = look(p, last, now);
        }
    }
    p->scanning = !store_fsm_close_scan(p->fsm, &scan);
    p->fsm->error = err == MESH_OK ? p->fsm->error : MESH_CORRUPT;
    p->step_at = now.mono + mesh_later(store_pace_pause_ms(&pace, 0), is_crowded(p) ? CROWDED_STEP_MS : 0);
}

mesh_ms store_pusher_scan_turn(store_pusher *p, mesh_time now)
{
    /* One tenant's backlog only slows the scan, because the registrations of another tenant may lie ahead. */
    bool room = !is_crowded(p) || mesh_fair_queue_has_tenants(p->shares, now.mono);
    if (!p->scanning && room && (p->rescan || now.mono >= p->scan_at)) {
        store_pusher_scan(p);
    }
    if (p->scanning && room) {
        if (now.mono >= p->step_at) {
            scan_step(p, now);
            store_fsm_evict(p->fsm);
        }
        /* Let the event loop handle messages first. */
        return p->scanning ? mesh_later(p->step_at, now.mono + 1) : MESH_NEVER;
    }
    return room ? p->scan_at : MESH_NEVER;
}
