/* Core of `parley chat`, independent of the terminal and the socket. Turns input lines into session requests and
 * session events into text. Every message is displayed exactly once, even across reconnects. */
#ifndef COMMAND_CHAT_H
#define COMMAND_CHAT_H

#include "client/session.h"
#include "mesh/base/id.h"

typedef struct talk_chat talk_chat;

typedef struct talk_file_job { /* one upload or download */
    bool upload;
    const char *url;  /* signed URL; relative to the server if it starts with / */
    const char *path; /* the file to upload, or the directory for the download */
    const char *name; /* file name, without a directory */
    const char *content_type;
    uint64_t size;
    bool write_once; /* see Link.write_once */
} talk_file_job;

typedef struct talk_chat_conf {
    bool tty;                                   /* interactive mode: input is already echoed on the screen */
    bool text_only;                             /* every input line is sent as it is, even if it starts with / */
    void (*print)(void *arg, const char *text); /* prints complete lines */
    /* Called when all inbox entries up to the cursor have been printed. May be NULL. */
    void (*stored)(void *arg, client_cursor cursor);
    /* Called with the attempt number (see client_session_conf.attempt) of the next `hello` frame, so that the caller
     * can save the number. May be NULL. */
    void (*hello)(void *arg, uint64_t attempt);
    /* Stores the size of a file for /send in *size. Returns NULL on success, or the reason why the file cannot be
     * sent. */
    const char *(*measure)(const char *path, uint64_t *size);
    /* Starts a transfer. The callee must call talk_chat_transferred later. The job is borrowed. */
    void (*transfer)(void *arg, const talk_file_job *job);
    void *arg;
} talk_chat_conf;

talk_chat *talk_chat_new(const talk_chat_conf *conf);
void talk_chat_destroy(talk_chat **chat_p);

/* Returns the session callbacks. Pass the talk_chat as their arg. */
const client_handler *talk_chat_handler(void);
/* Sets the session, which is borrowed. Call it before the first input line. */
void talk_chat_set_session(talk_chat *chat, client_session *session);

/* Processes one input line, without its newline. Returns false after /quit. */
bool talk_chat_line(talk_chat *chat, const char *line);
/* Opens a chat as /open does, but never by its number in the list. Call it only while talk_chat_busy is false. */
void talk_chat_open_named(talk_chat *chat, const char *name);
/* Returns true if a line of text has a destination. */
bool talk_chat_is_open(const talk_chat *chat);
/* Returns true if the next input line (`line`, with its newline) must wait. A line waits while a request that it may
 * depend on is pending, such as a request that creates a chat or changes a name. */
bool talk_chat_busy(const talk_chat *chat, mesh_slice line);
/* Reports the end of a transfer. `path` is the local file, and `error` is NULL on success. */
void talk_chat_transferred(talk_chat *chat, const char *path, const char *error);
/* Marks the user as active; call it after each key press. After TALK_CHAT_AWAY_MS without a key press, the user counts
 * as away and incoming messages are not marked as read. */
void talk_chat_set_active(talk_chat *chat, mesh_ms now);
void talk_chat_set_away(talk_chat *chat); /* marks the user as away until the next key press */
/* Updates the typing indicator shown to other members who have the chat open. Call it after each key press. */
void talk_chat_typing(talk_chat *chat, bool on, mesh_ms now);
/* Appends the name of the open chat for the prompt, or nothing if no chat is open. */
void talk_chat_put_place(const talk_chat *chat, mesh_buf *out);
/* Appends the status bar shown above the input line: the other user's presence or a typing indicator, the user's own
 * status, and the chats with unread messages. May append nothing. */
void talk_chat_put_bar(const talk_chat *chat, mesh_buf *out);
/* Returns the number of input lines that failed locally or were rejected by the server. */
unsigned talk_chat_failed(const talk_chat *chat);
/* Tab completion: appends the rest of the command, user or chat name at the end of `typed`. If the prefix is ambiguous,
 * appends a line of candidates to `choices` instead. */
void talk_chat_complete(const talk_chat *chat, const char *typed, mesh_buf *out, mesh_buf *choices);
/* Sends a read receipt for the open chat if needed. Call it at the end of each event loop iteration. */
void talk_chat_flush(talk_chat *chat);
/* Runs the timers that are due, and returns the deadline for the next call. Call it in each event loop iteration. For
 * example, while the server reports some chats as unavailable, a timer requests the chat list again with exponential
 * backoff. */
mesh_ms talk_chat_turn(talk_chat *chat, mesh_ms now);

#endif
