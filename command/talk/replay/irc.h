/* command/talk/replay/irc.h: IRC channel logs, as plain data: who said what, in which order.
 *
 *   [HH:MM] <nick> text           a message
 *   [HH:MM] * nick text           an action
 *   === nick is now known as new  a rename
 *   === anything else             joins, parts, topics: counted and skipped; so is a message without text
 *
 * That is how the channels of Ubuntu are logged. The same in the forms of four programs, as they come without settings;
 * seconds and a date (2004-12-25) may be there or not, and an operator's "@" does not belong to the nick:
 *
 *            message                               action                              rename, and other events
 *   ZNC      [09:14:01] <nick> text                [09:14:01] * nick text              [09:14:01] *** nick is now ...
 *   irssi    09:14 <@nick> text                    09:14  * nick text                  09:14 -!- nick is now ...
 *   WeeChat  2004-12-25 09:14:01 TAB nick TAB text ... TAB " *" TAB nick text          ... TAB "--" TAB nick is now ...
 *   HexChat  Dec 25 09:14:01 <nick> TAB text       Dec 25 09:14:01 * TAB nick text     Dec 25 09:14:01 * TAB nick is
 * now ...
 *
 * A person is a user with one id for the whole log, made from the first nick they are seen with; the nick they use at
 * the time is their display name. A rename moves the nick's person to the new nick, whoever had it before. A nick that
 * nobody has at the time belongs to the person first seen with it, else to a new person. scripts/irc-list.mjs has the
 * same rules, written a second time as a check. */
#ifndef COMMAND_IRC_H
#define COMMAND_IRC_H

#include "mesh/buf.h"
#include "mesh/err.h"
#include "mesh/id.h"

#define TALK_IRC_NICK_MAX 64 /* bytes */
#define TALK_IRC_FILE_MAX (64u << 20)

typedef enum talk_irc_kind { TALK_IRC_TEXT, TALK_IRC_ACTION, TALK_IRC_RENAME, TALK_IRC_SKIP } talk_irc_kind;

typedef struct talk_irc_line { /* borrowed from the line */
    talk_irc_kind kind;
    mesh_slice nick;
    mesh_slice text; /* of a rename: the new nick */
} talk_irc_line;

/* One line without its newline. Errors: MESH_MALFORMED not a form above. */
MESH_MUST mesh_err talk_irc_parse(mesh_slice line, talk_irc_line *out);

/* The id of a nick: each byte outside [A-Za-z0-9_-] becomes ".hh"; and back, for tests.
 * Errors: MESH_TOO_BIG the id would pass MESH_ID_MAX bytes; MESH_MALFORMED empty, or not such an id. */
MESH_MUST mesh_err talk_irc_id(mesh_slice nick, char out[MESH_ID_MAX + 1]);
MESH_MUST mesh_err talk_irc_nick(const char *id, char out[MESH_ID_MAX + 1]);

typedef struct talk_irc_user {
    char id[MESH_ID_MAX + 1];
    char nick[TALK_IRC_NICK_MAX + 1]; /* the first */
} talk_irc_user;

typedef struct talk_irc_entry {
    talk_irc_kind kind;               /* TEXT, ACTION or RENAME */
    size_t user;                      /* index */
    char nick[TALK_IRC_NICK_MAX + 1]; /* the display name from here on */
    char *text;                       /* NULL for a rename */
} talk_irc_entry;

typedef struct talk_irc_log {
    talk_irc_user *users;
    size_t n_users;
    talk_irc_entry *entries; /* in the file's order */
    size_t n_entries;
    size_t lines; /* entries that are messages or actions */
    size_t renames;
    size_t skipped;
    const char *converted; /* from this encoding (command/talk/replay/irc_text.h); NULL: it was UTF-8 */
} talk_irc_log;

/* Errors: MESH_IO; MESH_TOO_BIG; MESH_MALFORMED of an unknown encoding or form, a NUL, or a nick that makes no id. why
 * says where. */
MESH_MUST mesh_err talk_irc_load(const char *path, talk_irc_log *log, char *why, size_t why_size);
/* The same from memory. */
MESH_MUST mesh_err talk_irc_read(mesh_slice bytes, talk_irc_log *log, char *why, size_t why_size);
void talk_irc_fini(talk_irc_log *log);

#endif
