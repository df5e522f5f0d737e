/* libparley/parley_priv.h: the handle, shared by libparley/parley.c (connection and events) and libparley/requests.c.
 */
#ifndef LIBPARLEY_PARLEY_PRIV_H
#define LIBPARLEY_PARLEY_PRIV_H

#include <uv.h>

#include "client/socket.h"
#include "libparley/cursor.h"
#include "libparley/event.h"
#include "libparley/parley.h"
#include "libparley/pending.h"
#include "mesh/utf8.h"

#define LIBPARLEY_ERROR_SIZE 256

typedef struct libparley_item { /* an event that waits to be asked for */
    struct libparley_item *next;
    parley_type type;
    libparley_cursor place; /* behind it */
    uint64_t number;        /* of its line in the state file; 0: it came from the server */
    size_t size;
    uint8_t frame[]; /* a packed Client__Event */
} libparley_item;

struct parley {
    uv_loop_t loop;
    uv_timer_t limit; /* ends a wait */
    uv_async_t wake;
    client_socket *socket; /* NULL: the options were wrong */
    client_conn *conn;
    client_session *session;
    libparley_item *head;
    libparley_item *tail;
    libparley_item *current; /* whose events parley_next gives out */
    Client__Event *unpacked; /* of current; borrows from arena */
    size_t given;            /* of its events */
    mesh_arena *arena;
    parley_event event;
    libparley_cursor place; /* behind what the program is done with or has now */
    uint64_t asked;         /* the newest request when the program got the current event */
    libparley_list owed;    /* `kept` waits for them; the oldest first */
    libparley_list filed;   /* in the state file */
    uint64_t filed_number;  /* of the newest line there */
    uv_timer_t late_timer;  /* looks at the oldest of owed again */
    libparley_cursor kept;  /* in the state file: behind what is done and answered */
    int state_fd;           /* -1: none */
    size_t state_end;       /* of its last line */
    int state_errno;        /* the file could not be written */
    char saved[LIBPARLEY_CURSOR_SIZE];
    bool woken;
    bool late;    /* limit has fired */
    bool online;  /* there was a welcome, and no end of the connection since */
    bool offline; /* PARLEY_OFFLINE was the last word on the connection */
    char user[65];
    char cursor[LIBPARLEY_CURSOR_SIZE];
    char error[MESH_UTF8_MENDED(LIBPARLEY_ERROR_SIZE)]; /* always valid UTF-8 */
};

void libparley_put(parley *p, libparley_item *item); /* into the queue; taken */
void libparley_error(parley *p, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
