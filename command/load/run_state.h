/* Internal declarations shared by the run*.c files. */
#ifndef CMD_LOAD_RUN_STATE_H
#define CMD_LOAD_RUN_STATE_H

#include "command/load/run.h"
#include "command/load/verify.h"
#include "mesh/base/id.h"

#define LOAD_SETUP_WINDOW 64 /* setup requests in flight */
#define LOAD_USER_SIZE 48

/* Declares the Client__Request `name` with a body, like MESH_MSG. */
#define LOAD_REQUEST(name, KIND, field, value)                                                                         \
    Client__Request name = CLIENT__REQUEST__INIT;                                                                      \
    name.body_case = CLIENT__REQUEST__BODY_##KIND;                                                                     \
    name.field = (value)

typedef struct load_client {
    load_message *first, *last; /* the messages that await an ack, oldest first */
    uint64_t paused_us;         /* the client sends nothing before this time; 0 if it is not paused */
    uint64_t last_seq[2];       /* highest seq received in the direct chat [0], and in the group or channel [1] */
    /* The ID of the history request in flight (0 if there is none), and the time from which its latency is measured. */
    uint64_t history_request, history_us;
    /* Channel viewers only. `have` is the seq of the last post received. `head` is the highest seq known to exist. */
    uint64_t have, head;
    bool viewing, away;
} load_client;

typedef struct load_task { /* one setup request */
    driver_conn *conn;     /* NULL if this entry is free */
    unsigned number;
    uint64_t request; /* 0 if it must be sent, or sent again */
    uint64_t due_us;
} load_task;

typedef enum load_phase {
    LOAD_CONNECTING,
    LOAD_CREATING,
    LOAD_FOCUSING,
    LOAD_WAITING,
    LOAD_SENDING,
    LOAD_FLUSHING, /* the schedule has ended, and the clients send their backlog */
    LOAD_SETTLING  /* nothing is sent any more, and acknowledged messages are still arriving */
} load_phase;

struct load_run {
    load_plan plan;
    driver *driver;
    const char *prefix;
    bool quiet;
    bool failed; /* preparation cannot succeed */
    load_phase phase;
    uint64_t phase_us; /* when the phase began */
    load_client *clients;
    unsigned n_clients;
    char (*chat_ids)[MESH_ID_MAX + 1];
    mesh_buf corpus, body;
    mesh_rand rand;
    load_verify verify;
    load_schedule schedule;
    load_result *result;
    uint64_t last_ack_us, storm_us, tended_us, ticked_us;

    load_task tasks[LOAD_SETUP_WINDOW];
    unsigned tasks_started, tasks_done;

    uint64_t channel_head; /* the highest acknowledged seq of the channel */
    unsigned viewing;

    /* the current second of the timeline */
    size_t second;
    uint64_t counted[LOAD_COUNTS];
    load_histogram recent;
};

/* ---- run_progress.c ---- */

void load_run_sample(load_run *run, load_latency latency, uint64_t since_us, uint64_t now);
void load_run_record_second(load_run *run); /* adds the current second to the timeline, and prints it */
void load_run_progress(const load_run *run, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* ---- run_setup.c ---- */

unsigned load_run_setup_total(const load_run *run); /* the number of setup requests */
void load_run_setup_turn(load_run *run, uint64_t now);
void load_run_setup_done(load_run *run, const driver_conn *c, const Client__Event *event);
void load_run_setup_error(load_run *run, const driver_conn *c, const Client__Event *event, uint64_t now);
void load_run_setup_live(load_run *run, const driver_conn *c);

/* ---- run_messages.c ---- */

void load_run_issue(load_run *run, uint64_t now);                  /* queues the messages that are due */
void load_run_pump(load_run *run, driver_conn *c, uint64_t now);   /* sends the client's queued messages, if it may */
void load_run_resend(load_run *run, driver_conn *c, uint64_t now); /* after a reconnect */
void load_run_acked(load_run *run, driver_conn *c, const Client__Event *event, uint64_t now);
void load_run_send_error(load_run *run, driver_conn *c, const Client__Event *event, uint64_t now);
void load_run_delivered(load_run *run, driver_conn *c, const Client__Message *message, uint64_t now);
/* Returns how long to wait before a retry, or 0 if the request cannot succeed within the plan's timeout. */
uint64_t load_run_retry_us(const load_run *run, const Client__Error *error);

/* ---- run_activity.c ---- */

void load_run_focus(load_run *run, driver_conn *c); /* subscribes a new session to typing, presence and posts */
/* Randomly sends the typing, history and presence requests that accompany message `m`. */
void load_run_act(load_run *run, const load_message *m);
void load_run_read(load_run *run, driver_conn *c, const Client__Message *message, bool group);
void load_run_history(load_run *run, driver_conn *c, unsigned chat, uint64_t after, uint64_t since_us);

/* ---- run_channel.c ---- */

void load_run_posts(load_run *run, driver_conn *c, const Client__Posts *posts, uint64_t now);
void load_run_page(load_run *run, driver_conn *c, const Client__Page *page, uint64_t now);
void load_run_tend_viewer(load_run *run, driver_conn *c, uint64_t now); /* retries focus and history requests */

#endif
