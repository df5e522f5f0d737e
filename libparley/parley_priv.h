/* The handle's state, private to libparley/. */
#ifndef LIBPARLEY_PARLEY_PRIV_H
#define LIBPARLEY_PARLEY_PRIV_H

#include <uv.h>

#include "client/socket.h"
#include "libparley/cursor.h"
#include "libparley/event.h"
#include "libparley/parley.h"
#include "libparley/pending.h"
#include "mesh/base/id.h"
#include "mesh/text/utf8.h"

#define LIBPARLEY_ERROR_SIZE 256

typedef struct libparley_item { /* a queued event */
    struct libparley_item *next;
    parley_type type;
    libparley_cursor place; /* inbox position after this event */
    uint64_t number;        /* for a message reloaded from the state file, its record number; otherwise 0 */
    size_t size;
    uint8_t frame[]; /* a packed Client__Event */
} libparley_item;

struct parley {
    uv_loop_t loop;
    uv_timer_t limit; /* timeout of parley_next */
    uv_async_t wake;
    client_socket *socket; /* NULL if the options were invalid */
    client_conn *conn;
    client_session *session;
    libparley_item *head;
    libparley_item *tail;
    libparley_item *current; /* the item whose events parley_next is returning */
    Client__Event *unpacked; /* the frame of `current`, allocated in `arena` */
    size_t events_returned;  /* number of events of `current` that were already returned */
    mesh_arena *arena;
    parley_event event;
    libparley_cursor place; /* position after the last event returned to the program */
    /* Highest request ID at the moment the current event was returned. Higher IDs belong to requests that the
     * program made while handling that event. */
    uint64_t last_request_id;
    libparley_list pending;        /* handled events whose requests await responses, oldest first */
    libparley_list saved_messages; /* messages copied to the state file, to be redelivered after a restart */
    uint64_t last_record_number;   /* highest record number in the state file */
    /* Fires when it is time to check whether the oldest event in `pending` has waited for LIBPARLEY_LATE_MS. */
    uv_timer_t late_timer;
    /* The inbox position to save. All events up to it are handled, and the requests made for them have responses. */
    libparley_cursor committed;
    int state_fd;     /* -1 if there is no state file */
    size_t state_end; /* offset after the file's last line */
    int state_errno;  /* errno of a failed write, or 0 */
    char saved[LIBPARLEY_CURSOR_SIZE];
    bool woken;
    bool timed_out; /* the timeout of parley_next (`limit`) has expired */
    bool online;    /* a welcome was received on the current connection */
    bool offline;   /* the last connection event was PARLEY_OFFLINE */
    char user[MESH_USER_ID_MAX + 1];
    char tenant[MESH_TENANT_MAX + 1];       /* from the last welcome; empty if the server names no tenants */
    char saved_tenant[MESH_TENANT_MAX + 1]; /* that of `saved_messages`; empty if the state file has none */
    char cursor[LIBPARLEY_CURSOR_SIZE];
    char error[MESH_UTF8_REPAIRED_MAX(LIBPARLEY_ERROR_SIZE)]; /* always valid UTF-8 */
};

void libparley_put(parley *p, libparley_item *item); /* queues the item and takes ownership */
/* Derives the client_msg_ids of later requests from m, the entry that the program is about to handle. If m is
 * redelivered, the repeated requests get the same IDs, so the server can deduplicate them. */
void libparley_requests_derive_ids(parley *p, const Client__Message *m);
void libparley_error(parley *p, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
