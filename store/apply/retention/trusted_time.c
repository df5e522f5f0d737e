/* Compares each stamp with the shard's own time. Whenever the two disagree, the later date is the safe one. */
#include "store/apply/retention/trusted_time.h"

#include "mesh/base/num.h"
#include "mesh/version.h"

/* Danger: these values affect how log entries are applied. To change one, follow rule 6 in proto/README.md. */
#define BEHIND_MS STORE_RETENTION_CLOCK_HOUR_MS /* a stamp that is behind by at most this much is trusted */
/* The running time that no tick has reported yet. A backward jump can postpone the hourly tick by another hour. */
#define UNCOUNTED_MS (2 * STORE_RETENTION_CLOCK_HOUR_MS)

uint64_t store_trusted_time_of_id(uint64_t id)
{
    return id >> 22;
}

uint64_t store_trusted_time_now(const store_fsm *fsm)
{
    return mesh_max(fsm->trusted_time.trusted_ms, fsm->trusted_time.counted_ms);
}

static bool is_ahead(const store_fsm *fsm)
{
    return fsm->stamp > store_trusted_time_now(fsm) + STORE_RETENTION_CLOCK_JUMP_MS;
}

static bool is_behind(const store_fsm *fsm)
{
    return fsm->stamp + BEHIND_MS < store_trusted_time_now(fsm);
}

/* No clock can be corrected to a time after this one without a jump that the shard must first accept. */
static uint64_t latest_ms(const store_fsm *fsm)
{
    return store_trusted_time_now(fsm) + UNCOUNTED_MS + STORE_RETENTION_CLOCK_JUMP_MS;
}

/* Returns false below the feature level. The IDs from before that level count as trusted, because nothing records
 * whether they are ahead or the clock is behind. */
static bool start(store_fsm *fsm)
{
    Store__TrustedTime *t = &fsm->trusted_time;
    if (fsm->level < STORE_GROUP_LEVEL_V1_4) {
        return false;
    }
    if (t->trusted_ms == 0) {
        const uint64_t known_ms = mesh_max(fsm->retention_clock.ms, store_trusted_time_of_id(fsm->last_id));
        t->trusted_ms = known_ms != 0 ? known_ms : fsm->stamp;
        t->counted_ms = fsm->retention_clock.ms != 0 ? fsm->retention_clock.ms : t->trusted_ms;
    }
    return true;
}

void store_trusted_time_observe(store_fsm *fsm)
{
    Store__TrustedTime *t = &fsm->trusted_time;
    if (!start(fsm)) {
        return;
    }
    if (is_ahead(fsm)) {
        t->jumped = true;
    } else if (!is_behind(fsm)) {
        t->trusted_ms = mesh_max(t->trusted_ms, fsm->stamp);
    }
}

uint64_t store_trusted_time_of_new(const store_fsm *fsm, uint64_t id)
{
    const uint64_t now = store_trusted_time_now(fsm), id_ms = store_trusted_time_of_id(id);
    uint64_t ms = id_ms;
    if (fsm->trusted_time.jumped) {
        ms = mesh_min(ms, is_ahead(fsm) || is_behind(fsm) ? latest_ms(fsm) : now);
    }
    if (is_behind(fsm)) {
        ms = mesh_max(ms, now + UNCOUNTED_MS);
    }
    return ms != id_ms ? ms : 0;
}

uint64_t store_trusted_time_of_notice(const store_fsm *fsm)
{
    const uint64_t now = store_trusted_time_now(fsm);
    if (now != 0 && is_ahead(fsm)) {
        return latest_ms(fsm);
    }
    return is_behind(fsm) ? now + UNCOUNTED_MS : 0;
}

/* The retention clock's own wait may have begun earlier, at the correction of a slow clock. */
static bool has_waited(const Store__TrustedTime *t)
{
    const uint64_t behind_ms = mesh_min(t->behind_ms, STORE_RETENTION_CLOCK_DISTRUST_MS);
    return t->counted_ms >= t->trusted_ms + behind_ms + STORE_RETENTION_CLOCK_DISTRUST_MS;
}

bool store_trusted_time_tick(store_fsm *fsm, uint64_t ran_ms, bool would_adopt)
{
    Store__TrustedTime *t = &fsm->trusted_time;
    if (!start(fsm)) {
        return would_adopt;
    }
    /* A clock that stays behind is probably right, so the shard's time eventually waits for it. */
    if (t->behind_ms < STORE_RETENTION_CLOCK_DISTRUST_MS || is_ahead(fsm)) {
        t->counted_ms = mesh_max(t->counted_ms + ran_ms, t->trusted_ms);
    }
    if (is_behind(fsm)) {
        t->behind_ms += ran_ms;
        return would_adopt;
    }
    if (is_ahead(fsm)) {
        if (!would_adopt || !has_waited(t)) {
            return false;
        }
        t->accepted_ms = mesh_max(t->accepted_ms, fsm->stamp);
    }
    t->trusted_ms = mesh_max(t->trusted_ms, fsm->stamp);
    t->counted_ms = fsm->stamp;
    t->behind_ms = 0;
    t->jumped = t->jumped && store_trusted_time_of_id(fsm->last_id) > t->trusted_ms;
    return would_adopt;
}

void store_trusted_time_send(const store_fsm *fsm, Mesh__SlotRows *part)
{
    part->trusted_ms = store_trusted_time_now(fsm);
    part->accepted_ms = fsm->trusted_time.accepted_ms;
    part->jumped = fsm->trusted_time.jumped;
}

void store_trusted_time_receive(store_fsm *fsm, const Mesh__SlotRows *part)
{
    Store__TrustedTime *t = &fsm->trusted_time;
    if (!start(fsm)) {
        return;
    }
    t->accepted_ms = mesh_max(t->accepted_ms, part->accepted_ms);
    t->jumped = t->jumped || part->jumped;
    /* This shard already trusts a time that the source does not, so the entries take that jump by moving. */
    if (part->jumped && part->trusted_ms + STORE_RETENTION_CLOCK_JUMP_MS < store_trusted_time_now(fsm)) {
        t->accepted_ms = mesh_max(t->accepted_ms, latest_ms(fsm));
    }
}

Store__TrustedTime store_trusted_time_load(const Store__AppliedRow *row)
{
    const Store__TrustedTime none = STORE__TRUSTED_TIME__INIT;
    Store__TrustedTime time = row->trusted_time != NULL ? *row->trusted_time : none;
    time.base = none.base; /* unknown fields would point into the row's arena */
    return time;
}

void store_trusted_time_save(Store__TrustedTime *time, Store__AppliedRow *row)
{
    row->trusted_time = time->trusted_ms != 0 ? time : NULL;
}
