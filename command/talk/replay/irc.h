/* Parses IRC channel logs into an ordered list of messages and nick changes. The Ubuntu IRC archive format is:
 *
 *   [HH:MM] <nick> text           a message
 *   [HH:MM] * nick text           an action
 *   === nick is now known as new  a rename
 *   === anything else             joins, parts and topics: counted and skipped, as are messages without text
 *
 * The default formats of four other programs are also supported. Seconds and a date (2004-12-25) are optional, and a
 * channel operator's "@" is not part of the nick.
 *
 *            message                                action                       rename and other events
 *   ZNC      [09:14:01] <nick> text                 [09:14:01] * nick text       [09:14:01] *** nick is now ...
 *   irssi    09:14 <@nick> text                     09:14  * nick text           09:14 -!- nick is now ...
 *   WeeChat  2004-12-25 09:14:01 TAB nick TAB text  ... TAB " *" TAB nick text   ... TAB "--" TAB nick is now ...
 *   HexChat  Dec 25 09:14:01 <nick> TAB text        ... * TAB nick text          ... * TAB nick is now ...
 *
 * Each user keeps one ID for the whole log, derived from their first nick. Their current nick is their display name. A
 * rename assigns the new nick to the user even if another user held it before. If a line uses a nick that no user
 * currently holds, the line belongs to the user whose first nick it was. If there is no such user, a new one is
 * created. scripts/irc-list.mjs implements the same rules independently, as a cross-check. */
#ifndef COMMAND_IRC_H
#define COMMAND_IRC_H

#include "mesh/base/buf.h"
#include "mesh/base/err.h"
#include "mesh/base/id.h"

#define TALK_IRC_NICK_MAX 64 /* maximum length of a nick, in bytes */
#define TALK_IRC_FILE_MAX (64u << 20)

typedef enum talk_irc_kind { TALK_IRC_TEXT, TALK_IRC_ACTION, TALK_IRC_RENAME, TALK_IRC_SKIP } talk_irc_kind;

typedef struct talk_irc_line { /* slices point into the parsed line */
    talk_irc_kind kind;
    mesh_slice nick;
    mesh_slice text; /* the message text; for a rename, the new nick */
} talk_irc_line;

/* Parses one line, without its newline. Returns MESH_MALFORMED if it is in none of the formats above. */
mesh_err talk_irc_parse(mesh_slice line, talk_irc_line *out);

/* talk_irc_id converts a nick to a user ID. It writes each byte outside [A-Za-z0-9_-] as a dot and two hex digits, so
 * "[" becomes ".5b". talk_irc_nick is the inverse, for tests. Both return MESH_MALFORMED if the input is empty or
 * invalid. talk_irc_id returns MESH_TOO_BIG if the ID would exceed MESH_ID_MAX bytes. */
mesh_err talk_irc_id(mesh_slice nick, char out[MESH_ID_MAX + 1]);
mesh_err talk_irc_nick(const char *id, char out[MESH_ID_MAX + 1]);

typedef struct talk_irc_user {
    char id[MESH_ID_MAX + 1];
    char nick[TALK_IRC_NICK_MAX + 1]; /* the user's first nick */
} talk_irc_user;

typedef struct talk_irc_entry {
    talk_irc_kind kind;               /* TEXT, ACTION or RENAME */
    size_t user;                      /* index into users */
    char nick[TALK_IRC_NICK_MAX + 1]; /* the user's display name from this entry on */
    char *text;                       /* the message text; NULL for a rename */
} talk_irc_entry;

typedef struct talk_irc_log {
    talk_irc_user *users;
    size_t n_users;
    talk_irc_entry *entries; /* in file order */
    size_t n_entries;
    size_t lines; /* number of messages and actions */
    size_t renames;
    size_t skipped;
} talk_irc_log;

/* Loads a log file. Returns MESH_IO if the file cannot be read, or MESH_TOO_BIG if it is too large. Returns
 * MESH_MALFORMED for an unknown format, a NUL byte, a nick that cannot be converted to an ID, or text that is neither
 * UTF-8 nor UTF-16 with a byte order mark. On failure, `why` describes the error and its line. */
mesh_err talk_irc_load(const char *path, talk_irc_log *log, char *why, size_t why_size);
/* Like talk_irc_load, but reads from memory. */
mesh_err talk_irc_read(mesh_slice bytes, talk_irc_log *log, char *why, size_t why_size);
void talk_irc_fini(talk_irc_log *log);

#endif
