/* Finds the name that the user probably meant by a mistyped command or option. */
#ifndef CMD_SUGGEST_H
#define CMD_SUGGEST_H

#include <stddef.h>

#define CMD_SUGGEST_MAX 32 /* longer words get no suggestion */

typedef struct cmd_suggest {
    const char *typed; /* set by the caller; borrowed */
    const char *best;  /* the nearest name so far, borrowed; NULL if no name is near enough */
    size_t distance;   /* edits between typed and best */
} cmd_suggest;

/* Sets suggest->best to `name` if `name` is close enough to the typed word, and closer than all earlier names. */
void cmd_suggest_consider(cmd_suggest *suggest, const char *name);

#endif
