/* command/talk/chat/chat_priv.h: shared by command/talk/chat*.c only. */
#ifndef COMMAND_CHAT_PRIV_H
#define COMMAND_CHAT_PRIV_H

#include "command/talk/chat/chat.h"
#include "command/talk/term/term.h"
#include "mesh/msg/content_check.h"
#include "mesh/table.h"

#define TALK_CHAT_LISTED 1000        /* numbers that /open takes */
#define TALK_CHAT_SHOWN 199          /* people of the last list who are watched, beside the one of the open chat */
#define TALK_CHAT_PEOPLE_MS 1500     /* a list of people waits so long for how they are */
#define TALK_CHAT_AWAY_MS 120000     /* a terminal that nobody has touched for so long is not looked at */
#define TALK_CHAT_TYPES_MS 3000      /* who goes on typing says so again after this time */
#define TALK_CHAT_AGAIN_MS 2000      /* pause before an incomplete list is asked for again; then twice as long ... */
#define TALK_CHAT_AGAIN_MAX_MS 60000 /* ... up to this */

typedef struct talk_room { /* a chat as far as it is known here */
    char id[MESH_ID_MAX + 1];
    char peer[MESH_ID_MAX + 1]; /* direct: the other user */
    char *name;                 /* the id until better is known */
    bool direct;
    bool unavailable;              /* by the last list */
    uint64_t low, high;            /* seqs shown so far; high 0: none */
    uint64_t gap_low, gap_high;    /* of these, what has not been shown; gap_high 0: nothing */
    uint64_t last;                 /* seq of the last message known */
    uint64_t unread;               /* messages of others that came while another chat was open; terminal only */
    uint64_t news;                 /* inbox_seq of the last entry: the chat with the highest one has the latest news */
    uint64_t to_read;              /* shown in the open chat */
    uint64_t read;                 /* told to the server */
    uint64_t last_own, last_other; /* seqs of the last messages of this user, and of others */
    Client__ChatState own;         /* the user's state with the chat; its texts are not kept */
} talk_room;

typedef struct talk_person { /* how somebody is who is watched */
    char user[MESH_ID_MAX + 1];
    Client__PresenceState state;
    uint64_t last_seen_ms, until_ms;
    char *text;
} talk_person;

typedef struct talk_row { /* of a list of people that has not been shown yet */
    char user[MESH_ID_MAX + 1];
    char *text;
} talk_row;

typedef struct talk_mentions { /* people whose id stands behind an @ in a text */
    size_t n;
    char *users[MESH_MENTIONS_MAX]; /* into ids */
    char ids[MESH_MENTIONS_MAX][MESH_ID_MAX + 1];
} talk_mentions;

typedef enum talk_ask_kind {
    TALK_ASK_SEND,
    TALK_ASK_NEW,
    TALK_ASK_EDIT,
    TALK_ASK_LIST,
    TALK_ASK_AGAIN, /* the list again; shows only what has become available */
    TALK_ASK_OPEN,
    TALK_ASK_HISTORY,
    TALK_ASK_WHO,
    TALK_ASK_NAME,
    TALK_ASK_SEEN,
    TALK_ASK_BLOCKS,
    TALK_ASK_CONTACTS,
    TALK_ASK_PUSHES,
    TALK_ASK_SAY /* when it is done, say the text */
} talk_ask_kind;

typedef struct talk_ask { /* a request on its way */
    struct talk_ask *next;
    talk_ask_kind kind;
    uint64_t id;
    char *text; /* what was typed */
    char msg_id[33];
    char peer[MESH_ID_MAX + 1];
} talk_ask;

struct talk_chat {
    talk_chat_conf conf;
    client_session *session;
    char user[MESH_ID_MAX + 1];
    char name[300];
    bool greeted;
    bool listed_once;
    bool list_all;   /* the list that comes is shown to its end */
    size_t n_hidden; /* chats of the list that were not shown */
    bool offline;
    char typer[MESH_ID_MAX + 1]; /* who types in the open chat; empty: nobody */
    bool types;                  /* the others see that the user is typing */
    mesh_ms types_at;            /* when they were last told */
    char day[TALK_TERM_DAY];     /* of the last line shown */
    uint64_t older;              /* seq of the first message of the open chat that was shown: /more goes on there */
    uint64_t wall_ms;            /* the last time that the server told, and when it did; 0: in this turn */
    mesh_ms wall_at;
    mesh_ms now;             /* of the last turn */
    mesh_ms touched_at;      /* the last key; 0: none yet */
    bool away;               /* nobody has touched a key for long */
    unsigned failed;         /* lines that were not carried out */
    Client__StatusShow show; /* the user's own status */
    char *status;
    uint64_t status_until_ms;
    Client__Circle online, last_seen;             /* who may know them */
    size_t n_except;                              /* people for whom that is otherwise */
    mesh_table *people;                           /* user -> talk_person */
    char shown[TALK_CHAT_SHOWN][MESH_ID_MAX + 1]; /* people of the last list */
    size_t n_shown;
    bool watches; /* somebody */
    talk_row rows[TALK_CHAT_SHOWN];
    size_t n_rows;
    mesh_ms rows_at;                 /* when they are shown at the latest; 0: not planned */
    char open[MESH_ID_MAX + 1];      /* the open chat, empty: none, or a direct one that does not exist yet: */
    char open_peer[MESH_ID_MAX + 1]; /* with this user */
    mesh_table *rooms;               /* id -> talk_room */
    mesh_table *own;                 /* client_msg_ids of lines typed here whose inbox entry has not come */
    talk_ask *asks;
    char listed[TALK_CHAT_LISTED][MESH_ID_MAX + 1]; /* ids in the order of the last list */
    size_t n_listed;
    size_t n_unavailable; /* of the last list */
    bool asking_again;
    mesh_ms again_at, again_ms; /* 0: not planned */
    mesh_buf line;
};

/* chat.c */
mesh_buf *talk_chat_begin(talk_chat *chat); /* start a line in the chat's buffer; talk_chat_end prints it */
void talk_chat_end(talk_chat *chat);
void talk_chat_say(talk_chat *chat, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* A line was not carried out: say why, behind a "!". */
void talk_chat_fail(talk_chat *chat, const char *format, ...) __attribute__((format(printf, 2, 3)));
uint64_t talk_chat_wall(const talk_chat *chat);             /* the server's clock */
talk_room *talk_chat_room(talk_chat *chat, const char *id); /* made when it is not known */
void talk_chat_name_room(talk_room *room, const char *name);
talk_ask *talk_chat_ask(talk_chat *chat, talk_ask_kind kind, uint64_t id, const char *text);

/* chat_show.c */
void talk_chat_show(talk_chat *chat, const talk_room *room, const Client__Message *m, const char *mark);
/* Who did what; m is no text. */
void talk_chat_put_event(mesh_buf *line, const Client__Message *m);
/* A line typed here, now that it is on the server's disk. */
void talk_chat_show_sent(talk_chat *chat, const talk_ask *ask, const Client__Sent *sent);
/* Remember the message as the last one of its room. */
void talk_chat_note(const talk_chat *chat, talk_room *room, const Client__Message *m);
/* Does the entry only change a message? Then pages, which have messages as they are now, need not show it. */
bool talk_chat_is_change(const Client__Message *m);

/* Commands; rest: what stands behind the command. chat_message.c: for one message. */
bool talk_chat_do_reply(talk_chat *chat, char *rest);
bool talk_chat_do_edit(talk_chat *chat, char *rest);
bool talk_chat_do_delete(talk_chat *chat, char *rest);
bool talk_chat_do_react(talk_chat *chat, char *rest);
bool talk_chat_do_pin(talk_chat *chat, char *rest);
bool talk_chat_do_forward(talk_chat *chat, char *rest);
bool talk_chat_do_report(talk_chat *chat, char *rest);
bool talk_chat_do_seen(talk_chat *chat, char *rest);
void talk_chat_show_seen(talk_chat *chat, const Client__WhoList *list);
void talk_chat_mentions(const char *text, talk_mentions *out);

/* chat_unread.c */
/* An entry has come through the inbox; own: it was typed here. Returns whether it is to be shown now. */
bool talk_unread_take(talk_chat *chat, talk_room *room, const Client__Message *m, bool own);
/* The same on a page of history, which is shown when the chat is opened. */
bool talk_unread_is_on_screen(const talk_chat *chat, const talk_room *room, uint64_t seq);
void talk_unread_opened(talk_chat *chat, talk_room *room, const Client__Page *page);
/* The chat with unread messages in which something came last, before the one with these `news`; NULL: none. */
talk_room *talk_unread_newest(const talk_chat *chat, uint64_t before);
void talk_unread_put(const talk_chat *chat, mesh_buf *out); /* their names; nothing if there are none */

/* chat_presence.c */
void talk_people_fini(talk_chat *chat);
void talk_people_take(talk_chat *chat, const Client__Presence *presence);
/* Append how somebody is. False: nothing is known, or nobody is watched. */
bool talk_people_put(const talk_chat *chat, const char *user, mesh_buf *out);
/* Watch the other one of the open chat, and the people of the last list: begin, add each, watch. */
void talk_people_watch(talk_chat *chat);
void talk_people_begin(talk_chat *chat);
void talk_people_add(talk_chat *chat, const char *user);
/* The same with a line for each, which is shown with how they are: begin, a row for each, end. user: may be "". */
void talk_people_row(talk_chat *chat, const char *user, const char *text);
void talk_people_end(talk_chat *chat);
mesh_ms talk_people_turn(talk_chat *chat, mesh_ms now); /* returns the next turn's time */
bool talk_chat_do_contact(talk_chat *chat, char *rest);
bool talk_chat_do_contacts(talk_chat *chat, char *rest);
void talk_chat_show_contacts(talk_chat *chat, const Client__ContactList *list);

/* chat_status.c: how others see the user */
void talk_self_take(talk_chat *chat, const Client__StateChanges *changes);
bool talk_self_put(const talk_chat *chat, mesh_buf *out); /* false: no status is set */
/* "90m", "2h" or "3d" at the beginning of the text is cut off. In ms; 0: there is none. */
uint64_t talk_chat_take_duration(char **rest);
bool talk_chat_do_status(talk_chat *chat, char *rest);
bool talk_chat_do_visible(talk_chat *chat, char *rest);

/* chat_push.c */
bool talk_chat_do_push(talk_chat *chat, char *rest);
void talk_chat_show_pushes(talk_chat *chat, const Client__PushList *list);

/* chat_group.c: for groups and the people in them */
/* Cut the @names off text; people point into it. What stands before them stays in text, without blanks at its end. */
size_t talk_chat_take_people(char *text, char **people, size_t max);
bool talk_chat_people_valid(talk_chat *chat, char **people, size_t n); /* if not, the user is told */
bool talk_chat_do_new(talk_chat *chat, char *rest);
bool talk_chat_do_add(talk_chat *chat, char *rest);
bool talk_chat_do_remove(talk_chat *chat, char *rest);
bool talk_chat_do_leave(talk_chat *chat, char *rest);
bool talk_chat_do_rename(talk_chat *chat, char *rest);
bool talk_chat_do_role(talk_chat *chat, char *rest);
bool talk_chat_do_rules(talk_chat *chat, char *rest);

/* chat_settings.c: for what the user decides alone */
bool talk_chat_do_mute(talk_chat *chat, char *rest);
bool talk_chat_do_top(talk_chat *chat, char *rest);
bool talk_chat_do_archive(talk_chat *chat, char *rest);
bool talk_chat_do_accept(talk_chat *chat, char *rest);
bool talk_chat_do_decline(talk_chat *chat, char *rest);
bool talk_chat_do_block(talk_chat *chat, char *rest);
bool talk_chat_do_unblock(talk_chat *chat, char *rest);
void talk_chat_show_blocks(talk_chat *chat, const Client__BlockList *list);

/* chat_commands.c */
/* Send the request and remember it with what was typed. msg_id: its client_msg_id, or "". */
void talk_chat_request(talk_chat *chat, Client__Request *r, talk_ask_kind kind, const char *text, const char *msg_id);
void talk_chat_send(talk_chat *chat, const char *text, uint64_t reply_to);
/* Is a chat open? If none is, the user is told. */
bool talk_chat_need_open(talk_chat *chat);
/* By its id, its name, its number in the last list, or @user; NULL: it is not known. */
talk_room *talk_chat_find_room(talk_chat *chat, const char *what);
void talk_chat_set_open(talk_chat *chat, const char *id); /* empty: none */
void talk_chat_open(talk_chat *chat, talk_room *room);    /* and say so */
/* A chat could not be opened. What a program writes next is meant for it: the chat before must not get that. A person
 * sees in the prompt where they are. */
void talk_chat_leave_it(talk_chat *chat);
void talk_chat_show_page(talk_chat *chat, const Client__Page *page, bool only_new);
void talk_chat_show_members(talk_chat *chat, const Client__MemberList *list);

const char *talk_chat_command(size_t i); /* the name of a command; NULL: there are no more */

/* chat_list.c */
void talk_chat_ask_list(talk_chat *chat, uint64_t before);
void talk_chat_show_list(talk_chat *chat, Client__Summary **list, size_t n, bool has_more, bool first);
void talk_chat_listed_again(talk_chat *chat, const Client__ChatList *list, bool first); /* NULL: refused */
mesh_ms talk_chat_list_turn(talk_chat *chat, mesh_ms now); /* returns the next turn's time */

#endif
