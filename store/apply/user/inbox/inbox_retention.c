/* Tracks the retention rules of the chats in an inbox, and computes the inbox's expiry cutoff. */
#include "store/apply/user/inbox/inbox_retention.h"

#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/retention/retention_rules.h"

#define HOUR_MS (3600ull * 1000)
#define DAY_MS (24 * HOUR_MS)
#define KEEP_DAYS ((uint32_t)(STORE_INBOX_KEEP_MS / (int64_t)DAY_MS))

/* Returns the time of the oldest inbox row, or of the next row if the oldest has no content. When an inbox's last row
 * expires, it only loses its content and is not deleted, so it can be much older than the other rows. Rows written by
 * the current Raft log entry are not readable yet, and count as written now. */
static uint64_t first_row_ms(store_fsm *fsm, const store_user *user)
{
    for (uint64_t seq = user->trimmed + 1;; seq++) {
        store_key key;
        store_key_inbox(&key, user->slot, user->id, seq);
        const Mesh__Entry *entry = store_row_load(fsm, &key, &mesh__entry__descriptor, fsm->arena);
        if (entry == NULL) {
            return fsm->error == MESH_OK ? fsm->stamp : 0;
        }
        if (!entry->deleted || seq > user->trimmed + 1) {
            return entry->ts_ms;
        }
    }
}

static void move_rule(store_user *user, size_t to, size_t from, size_t n)
{
    memmove(user->rule_days + to, user->rule_days + from, n * sizeof *user->rule_days);
    memmove(user->rule_until_ms + to, user->rule_until_ms + from, n * sizeof *user->rule_until_ms);
    memmove(user->rule_from_ms + to, user->rule_from_ms + from, n * sizeof *user->rule_from_ms);
}

/* Drops the user's retention rules that no longer apply to any row in the inbox. */
static void drop_ended(store_fsm *fsm, store_user *user)
{
    uint64_t first = user->n_rules > 0 ? first_row_ms(fsm, user) : 0;
    for (size_t i = user->n_rules; i-- > 0;) {
        if (user->rule_until_ms[i] <= first) {
            user->n_rules--;
            move_rule(user, i, i + 1, user->n_rules - i);
        }
    }
}

/* Adds a retention rule to the user's list, which is sorted by `days`, shortest first. The rule takes effect at `from`,
 * and covers the rows written before `until`. If the list is full, the rule is merged with a neighbor, keeping the
 * smaller `days` and the earlier `from`. */
static void insert(store_user *user, uint32_t days, uint64_t until, uint64_t from)
{
    size_t at = 0;
    while (at < user->n_rules && user->rule_days[at] < days) {
        at++;
    }
    if (at == user->n_rules || user->rule_days[at] != days) {
        if (user->n_rules < STORE_USER_RULES) {
            move_rule(user, at + 1, at, user->n_rules - at);
            user->n_rules++;
            user->rule_days[at] = days;
            user->rule_from_ms[at] = from;
        } else if (at > 0) {
            at--;
        } else {
            user->rule_days[0] = days;
        }
    }
    user->rule_until_ms[at] = until;
    user->rule_from_ms[at] = mesh_min(user->rule_from_ms[at], from);
}

/* An inbox is trimmed only from its oldest row, so the entry's retention period must cover all earlier rows too. A
 * rule in the user's row applies the period to all inbox rows written before `until`. That time is rounded up to the
 * end of the day, so that not every message rewrites the user's row. An hour is added first, because the entry's
 * timestamp may come from a shard whose clock is ahead. */
bool store_inbox_retention_add(store_fsm *fsm, store_user *user, const Mesh__Entry *entry)
{
    uint32_t days = entry->keep_days;
    uint64_t until = ((mesh_max(fsm->stamp, entry->stored_ms) + HOUR_MS) / DAY_MS + 1) * DAY_MS;
    if (days == 0) {
        return false;
    }
    for (size_t i = 0; i < user->n_rules; i++) { /* look for a rule that already covers this entry */
        if (user->rule_days[i] <= days && user->rule_until_ms[i] >= until &&
            user->rule_from_ms[i] <= entry->keep_from_ms &&
            (user->rule_days[i] == days || user->n_rules == STORE_USER_RULES)) {
            return false;
        }
    }
    drop_ended(fsm, user);
    insert(user, days, until, entry->keep_from_ms);
    return true;
}

uint64_t store_inbox_retention_cutoff(uint64_t now_ms, uint32_t keep_days, store_inbox_retention rules)
{
    uint64_t before = keep_days > 0 ? store_retention_rules_cutoff(now_ms, keep_days, KEEP_DAYS) : 0;
    for (size_t i = 0; i < rules.n; i++) {
        uint64_t old = rules.from_ms != NULL && now_ms < rules.from_ms[i]
                           ? 0
                           : store_retention_rules_cutoff(now_ms, rules.days[i], KEEP_DAYS);
        old = old < rules.until_ms[i] ? old : rules.until_ms[i];
        before = before > old ? before : old;
    }
    return before;
}
