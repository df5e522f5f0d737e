/* Runs the background jobs that remove data from this shard's copies of chat entries: erased users' names, expired
 * text, and the content of deleted chats. */
#include "store/apply/user/inbox/erase_names.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/common/entry_resolve.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/user/inbox/copy.h"

/* A job that removes expired text has this value as its `user`. It is not a valid user ID. */
static char expiry[] = "*";

/* Errors: MESH_NOT_FOUND, MESH_CORRUPT. */
static mesh_err load_job(store_fsm *fsm, const store_key *key, Store__EraseNameRow *job)
{
    const Store__EraseNameRow *row;
    mesh_err err = store_rows_read(fsm->rows, key, &store__erase_name_row__descriptor, fsm->arena, &row);
    if (err == MESH_OK) {
        *job = *row;
        return MESH_OK;
    }
    fsm->error = err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    return err == MESH_NOT_FOUND ? err : MESH_CORRUPT;
}

static void put_job(store_fsm *fsm, char *chat, char *user, uint64_t upto)
{
    Store__EraseNameRow job = STORE__ERASE_NAME_ROW__INIT;
    store_key key;
    store_key_erase_name(&key, mesh_id_slot(fsm->hash_key, chat), chat, user);
    if (load_job(fsm, &key, &job) == MESH_CORRUPT) {
        return;
    }
    job.chat = chat;
    job.user = user;
    job.after = 0;
    job.upto = mesh_max(job.upto, upto);
    store_rows_pack(fsm->rows, &key, &job, STORE_ROW_ENTRY);
    fsm->sweep.has_name_jobs = true;
    fsm->sweep.has_only_bad_jobs = false;
    /* Request a purge from disk even if the job finds nothing to change. LevelDB's files may still hold deleted copies
     * of chat entries that contain the erased user's name. */
    fsm->entry.needs_purge = true;
}

static void schedule(store_fsm *fsm, const Mesh__Entry *entry, char *user)
{
    /* The job removes the user's name from this shard's copies of the chat's entries. A chat on this shard needs no
     * job: inboxes read its entries directly, so its copy rows hold only a reference count and no names. */
    if (!store_fsm_owns_id(fsm, entry->chat) && mesh_qid_valid(user)) {
        put_job(fsm, entry->chat, user, entry->seq);
    }
}

void store_erase_names_schedule_chat(store_fsm *fsm, char *chat, uint64_t last_seq)
{
    static char everyone[] = "";
    put_job(fsm, chat, everyone, last_seq - 1);
}

/* Returns true if a removal job for `user` is pending in the entry's chat, and its range includes the entry. */
static bool is_covered(store_fsm *fsm, mesh_arena *arena, const Mesh__Entry *entry, const char *user)
{
    store_key key;
    if (!fsm->sweep.has_name_jobs) {
        return false;
    }
    store_key_erase_name(&key, mesh_id_slot(fsm->hash_key, entry->chat), entry->chat, user);
    const Store__EraseNameRow *job = store_row_load(fsm, &key, &store__erase_name_row__descriptor, arena);
    return job != NULL && entry->seq <= job->upto;
}

void store_erase_names_hide_deleted(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry)
{
    if (is_covered(fsm, arena, entry, "")) {
        store_retention_rules_tombstone(entry);
    }
    store_erase_names_hide_expired(fsm, arena, entry);
}

void store_erase_names_hide_expired(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry)
{
    if (is_covered(fsm, arena, entry, expiry)) {
        (void)store_copy_expire_entry(entry);
    }
}

/* Returns true if a deleted chat on this shard still has entry rows. Until those rows are gone, the chat's cleanup job
 * must not finish. Inbox reads hide the deleted content only while that job exists. */
static bool awaits_entries(store_fsm *fsm, const Store__EraseNameRow *job, mesh_slot slot)
{
    store_key key;
    mesh_slice value;
    /* Entries are deleted in ascending order, so if the entry at job->upto is gone, all earlier ones are too. */
    store_key_entry(&key, slot, job->chat, job->upto);
    mesh_err err = store_rows_get(fsm->rows, &key, false, &value);
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    return err == MESH_OK;
}

void store_erase_names_schedule(store_fsm *fsm, const Mesh__Entry *entry)
{
    if (entry->chat_deleted) {
        store_erase_names_schedule_chat(fsm, entry->chat, entry->seq);
    }
    if (entry->expired_seq > 0) {
        put_job(fsm, entry->chat, expiry, entry->expired_seq);
    }
    if (entry->erased) {
        schedule(fsm, entry, entry->sender);
    }
    for (size_t i = 0; i < entry->n_erased_users; i++) {
        schedule(fsm, entry, entry->erased_users[i]);
    }
}

/* Continues one job within the budget `left`. Returns true if the job is finished. */
static bool run(store_fsm *fsm, Store__EraseNameRow *job, store_sweep_budget *left)
{
    store_key key;
    mesh_slot slot = mesh_id_slot(fsm->hash_key, job->chat);
    if (fsm->level >= STORE_GROUP_LEVEL_CHANNELS && fsm->slots[slot].state == STORE_SLOT_LEAVING) {
        /* Wait until the chat has finished moving to another shard. The move leaves copies of the chat's entries here
         * for this shard's inboxes. They may contain the name that this job removes, so the job must run after they are
         * written. */
        return false;
    }
    if (fsm->level >= STORE_GROUP_LEVEL_OPERATIONS && job->user[0] == '\0' &&
        fsm->slots[slot].state == STORE_SLOT_ARRIVING) {
        /* The deleted chat is moving to this shard, and some of its entries may arrive with it. Do not finish this job
         * yet, because inbox reads hide a deleted chat's entries only while its job exists. */
        return false;
    }
    if (job->user[0] == '\0' && store_fsm_owns(fsm, slot)) {
        bool waits = awaits_entries(fsm, job, slot);
        /* The deleted chat is on this shard, so wait until its entry rows are deleted. This shard may also hold copies
         * of those entries, brought by an inbox that moved here after the rows were deleted. If the feature level is at
         * least STORE_GROUP_LEVEL_OPERATIONS, the code below cleans those copies too. */
        if (waits || fsm->level < STORE_GROUP_LEVEL_OPERATIONS) {
            return !waits;
        }
    }
    store_key_copy(&key, slot, job->chat, job->after + 1);
    store_scan scan = store_scan_numbered(fsm->kv, &key);
    bool more, expires = strcmp(job->user, expiry) == 0;
    for (;;) {
        more = store_scan_next(&scan) && store_key_number(scan.key) <= job->upto;
        if (!more || !store_fsm_sweep_may_continue(fsm, left)) {
            break;
        }
        job->after = store_key_number(scan.key);
        store_fsm_sweep_spend(left, expires ? store_copy_expire(fsm, job->chat, job->after)
                                            : store_copy_erase_name(fsm, job->chat, job->after, job->user));
        (void)store_fsm_sweep_skip(fsm);
    }
    store_fsm_close_scan(fsm, &scan);
    return !more;
}

store_erase_names_outcome store_erase_names_step(store_fsm *fsm, store_sweep_budget *left)
{
    Store__EraseNameRow job;
    store_key key;
    store_key_erase_names(&key);
    store_scan scan = store_scan_prefix(fsm->kv, &key);
    store_erase_names_outcome outcome = store_scan_next(&scan) ? STORE_ERASE_NAMES_ONLY_BAD : STORE_ERASE_NAMES_NO_JOB;
    for (; scan.valid && store_fsm_sweep_may_continue(fsm, left); store_scan_next(&scan)) {
        store_key_from(&key, scan.key);
        if (load_job(fsm, &key, &job) != MESH_OK) {
            (void)store_fsm_sweep_skip(fsm);
            continue;
        }
        outcome = STORE_ERASE_NAMES_RAN;
        if (run(fsm, &job, left)) {
            store_rows_remove(fsm->rows, &key);
        } else {
            store_rows_pack(fsm->rows, &key, &job, STORE_ROW_ENTRY);
        }
        store_fsm_sweep_spend(left, 0);
    }
    store_fsm_close_scan(fsm, &scan);
    return outcome;
}

static void apply_job(const Store__EraseNameRow *job, Mesh__Entry *entry, uint32_t level)
{
    static char none[] = "";
    if (entry->seq <= job->upto) {
        (void)store_entry_resolve_erase_user(entry, job->user, level);
    }
    if (entry->quote != NULL && entry->quote->seq <= job->upto && strcmp(entry->quote->sender, job->user) == 0) {
        entry->quote->sender_name = none;
    }
}

mesh_err store_erase_names_apply(store_fsm *fsm, mesh_arena *arena, Mesh__Entry *entry)
{
    store_key prefix;
    if (!fsm->sweep.has_name_jobs || !mesh_qid_valid(entry->chat)) {
        return MESH_OK;
    }
    store_key_erase_name(&prefix, mesh_id_slot(fsm->hash_key, entry->chat), entry->chat, "");
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    while (store_scan_next(&scan)) {
        const Store__EraseNameRow *job = store_scan_unpack(&scan, &store__erase_name_row__descriptor, arena);
        if (job != NULL) {
            apply_job(job, entry, fsm->level);
        }
    }
    return store_scan_close(&scan, MESH_OK) == MESH_OK ? MESH_OK : MESH_CORRUPT;
}
