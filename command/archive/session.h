/* The threads that do the I/O of one attempt, and their shared state. Private to the archiver; archiver.c defines the
 * terms.
 *
 * The main thread (attempt.c) runs the links and the shippers, and never waits for the archive. The other threads
 * each have a storage handle:
 *   - The keeper (session_owner.c) holds the lease, and copies the config and new segments. It admits a log
 *     object only after it has copied the segments that existed when the object was cut.
 *   - The uploaders (session.c) store the shippers' objects, and retry until that works.
 *   - One thread (session.c) copies new uploaded files.
 *   - One thread (session_upkeep.c) verifies and expires the archive. */
#ifndef CMD_SESSION_H
#define CMD_SESSION_H

#include <pthread.h>

#include "command/archive/catalog.h"
#include "command/archive/mirror.h"
#include "mesh/os/file.h"

#define CMD_SESSION_OWNER_RENEW_MS 60000
#define CMD_SESSION_OWNER_LAPSE_MS 150000 /* after this time without a renewal, another archiver takes over */
#define CMD_SESSION_UPLOADERS 4

typedef enum cmd_session_thread {
    CMD_SESSION_KEEPER,
    CMD_SESSION_FILES,
    CMD_SESSION_UPKEEP,
    CMD_SESSION_UPLOADER,
    CMD_SESSION_THREADS = CMD_SESSION_UPLOADER + CMD_SESSION_UPLOADERS
} cmd_session_thread;

typedef enum cmd_session_phase { /* only moves forward */
                                 CMD_SESSION_NEW,
                                 CMD_SESSION_RUNNING,
                                 CMD_SESSION_LEAVING, /* the keeper is to release the lease */
                                 CMD_SESSION_ENDED /* it has done so, or the archive has another owner object or none;
                                                      nothing more is written */
} cmd_session_phase;

typedef struct cmd_session_upload {
    store_archive_object *object; /* NULL if the lane is empty */
    uint64_t ticket;              /* the keeper must have admitted this one */
    bool is_taken, is_stored;
} cmd_session_upload;

typedef struct cmd_session_shard {
    cmd_session_upload lanes[STORE_SHIPPER_LANES];
    store_shipper_state head; /* what is stored */
} cmd_session_shard;

typedef struct cmd_session cmd_session;

typedef struct cmd_session_worker {
    cmd_session *session;
    cmd_storage *storage;
    pthread_t thread;
    Mesh__ArchiveProblem problem; /* guarded by the session's lock */
    bool owes_last_pass;          /* likewise */
    char logged[128];             /* the start of the last error that was logged */
    mesh_ms logged_at;
} cmd_session_worker;

struct cmd_session {
    /* These do not change while the threads run. */
    const mesh_conf *conf;
    mesh_slice conf_text;
    const char *data;
    size_t n_shards;
    mesh_ms interval_ms;
    char roots[CMD_MIRROR_KINDS][MESH_FILE_PATH]; /* media.dir and cold.dir; empty if unused */
    uint64_t holder, process;                     /* see ArchiveOwner */
    uint64_t previous_process;                    /* of the owner object that this session replaces */
    uint64_t previous_files_ms;
    bool was_holder; /* the previous archiver had this host and directory */
    cmd_session_worker workers[CMD_SESSION_THREADS];
    size_t n_threads;
    atomic_bool stop;

    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* The lock guards the rest. */
    cmd_session_phase phase;
    cmd_session_shard *shards;
    uint64_t tickets, admitted;
    bool heads_changed;
    mesh_ms owned_until;      /* the other threads may write until this time, unless the keeper extends it */
    mesh_ms unrivalled_until; /* they may delete until then, also from an archive that is too full for any write */
    uint64_t mirrored_ms[CMD_MIRROR_KINDS]; /* the files that existed then are archived; 0 during the first copy */
    bool owns[CMD_MIRROR_KINDS];            /* the cluster owns that directory */
    uint64_t damage_ms;                     /* when the recorded damage was found; 0 if there is none */
    mesh_ms review_began_at;                /* of the review that is running, or 0 */
    mesh_ms review_took_ms;                 /* the previous one */
};

/* `owner` may be NULL. `ends` has each shard's state. The session borrows the first three arguments. */
cmd_session *cmd_session_new(const mesh_conf *conf, mesh_slice conf_text, const char *data,
                             const Store__ArchiveOwner *owner, const store_shipper_state *ends);
void cmd_session_start(cmd_session *session);
/* Has the config and the files copied once more, without waiting for their intervals. */
void cmd_session_begin_last_pass(cmd_session *session);
/* Returns its result: MESH_AGAIN until it has ended; MESH_CLOSED if a local file could not be read. */
mesh_err cmd_session_last_pass(cmd_session *session);
void cmd_session_leave(cmd_session *session);
bool cmd_session_has_ended(cmd_session *session);
void cmd_session_destroy(cmd_session **session_p); /* stops the threads, and waits for them */
uint64_t cmd_session_holder(const char *data);
/* Returns true if an archiver with another holder is writing to the archive. `owner` may be NULL. */
bool cmd_session_is_held(const Store__ArchiveOwner *owner, uint64_t holder);

/* These need the lock. */
Mesh__ArchiveProblem cmd_session_problem(const cmd_session *session);
uint64_t cmd_session_files_ms(const cmd_session *session); /* see ArchiveOwner; UINT64_MAX without any directory */
bool cmd_session_wait(cmd_session *session, mesh_ms ms);   /* until a change or a timeout; false if the session stops */

/* For the threads. These take the lock themselves. */
bool cmd_session_sleep(cmd_session *session, mesh_ms ms);        /* returns false if the session stops */
bool cmd_session_await_owner(cmd_session *session);              /* likewise */
bool cmd_session_await_unrivalled(cmd_session *session);         /* likewise */
void cmd_session_note(cmd_session_worker *worker, mesh_err err); /* reports and logs a result of the worker's storage */
void cmd_session_end_last_pass(cmd_session_worker *worker);
void *cmd_session_run_keeper(void *worker);
void *cmd_session_run_upkeep(void *worker);

#endif
