/* Applies a log entry to a second state machine, which reads the same rows and writes none. */
#include "store/integrity/dry_run.h"

#include <string.h>

#include "store/apply/fsm.h"
#include "store/apply/model/metrics.h"
#include "store/integrity/row_format.h"

#define WHY_SIZE 256

static mesh_err preload_chat(store_fsm *fsm, const Mesh__Msg *msg)
{
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, msg->key, &chat);
    if (err == MESH_OK &&
        (msg->body_case == MESH__MSG__BODY_CHANGE || msg->body_case == MESH__MSG__BODY_CHANGE_JUDGED)) {
        store_key key;
        Mesh__Entry *target;
        store_key_entry(&key, chat->slot, chat->id, msg->change->seq);
        mesh_arena_reset(fsm->row_arena);
        err = store_rows_read(fsm->rows, &key, &mesh__entry__descriptor, fsm->row_arena, &target);
    }
    return err;
}

static mesh_err preload_user(store_fsm *fsm, const Mesh__Msg *msg)
{
    store_user *user;
    const mesh_err err = store_users_get(fsm->users, msg->key, &user);
    return err == MESH_OK && msg->body_case == MESH__MSG__BODY_ATTACH ? store_users_load_devices(fsm->users, user)
                                                                      : err;
}

void store_dry_run_preload(store_fsm *fsm, const Mesh__Msg *msg)
{
    if (msg->key[0] == '\0' || msg->body_case == MESH__MSG__BODY_APPEND) {
        return;
    }
    /* A chat and a user can have the same ID. */
    const bool is_user = strcmp(mesh_msg_body_text(msg, "user"), msg->key) == 0;
    mesh_err err = is_user ? preload_user(fsm, msg) : MESH_OK;
    if (err == MESH_OK && (!is_user || strcmp(mesh_msg_body_text(msg, "chat"), msg->key) == 0)) {
        err = preload_chat(fsm, msg);
    }
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
}

bool store_dry_run_names(mesh_slice packed, const mesh_qid *id)
{
    return memmem(packed.data, packed.size, id->s, strlen(id->s)) != NULL;
}

static bool names_bad_copy(const store_findings *findings, mesh_slice packed)
{
    for (size_t i = 0; i < findings->n_rows; i++) {
        mesh_qid chat;
        const store_key *key = &findings->rows[i];
        if (store_tables_contain(STORE_TABLES_COPIED, key->data[0]) &&
            store_row_format_owner(store_key_slice(key), &chat) && store_dry_run_names(packed, &chat)) {
            return true;
        }
    }
    return false;
}

static void ignore_response(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)arg;
    (void)at;
    (void)msg;
    (void)answer;
}

/* Sets *starts_job_p if a message starts a job on its chat's copies (store/apply/user/inbox/erase_names.h). */
static mesh_err try_frame(const store_fsm *fsm, mesh_slice frame, mesh_ms wall, bool *starts_job_p)
{
    mesh_buf payload = { 0 };
    uint8_t *stamp = mesh_buf_grow(&payload, STORE_STAMP_SIZE);
    mesh_put_u32le(stamp, (uint32_t)wall);
    mesh_put_u32le(stamp + 4, (uint32_t)((uint64_t)wall >> 32));
    mesh_buf_put(&payload, frame.data, frame.size);

    char why[WHY_SIZE];
    store_fsm *trial = NULL;
    mesh_stats *stats = store_metrics_new();
    mesh_err err = store_fsm_new(fsm->conf, fsm->shard, fsm->kv, stats, &trial, why, sizeof why);
    if (err == MESH_OK) {
        store_rows_set_dry(trial->rows);
        store_kv_work(fsm->kv)->last_read.size = 0; /* the rows read so far are no suspects */
        trial->sweep.has_name_jobs = false;
        err = store_fsm_apply(trial, trial->applied + 1, trial->term, mesh_buf_slice(&payload), ignore_response, NULL);
        *starts_job_p = trial->sweep.has_name_jobs;
    }
    store_fsm_destroy(&trial);
    mesh_stats_destroy(&stats);
    mesh_buf_fini(&payload);
    return err;
}

bool store_dry_run_fails(store_fsm *fsm, store_findings *findings, mesh_slice frame, mesh_ms wall)
{
    bool starts_job = false;
    if (try_frame(fsm, frame, wall, &starts_job) == MESH_CORRUPT) {
        store_key key;
        store_row_take_bad_key(fsm->kv, &key);
        if (store_kv_error(fsm->kv) == MESH_OK) {
            store_findings_add_row(findings, store_key_slice(&key));
        }
        return true;
    }
    /* The steps of that job run at the start of any later entry, so they could not be refused. */
    return starts_job && names_bad_copy(findings, frame);
}
