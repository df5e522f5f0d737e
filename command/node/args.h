/* Command-line parsing for subcommands: --name VALUE, --name=VALUE, --flag, and positional arguments ("words"). */
#ifndef CMD_ARGS_H
#define CMD_ARGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CMD_EXIT_USAGE 2

typedef struct cmd_option {
    const char *name;       /* without "--"; NULL terminates the table */
    const char *value_name; /* placeholder shown in the help; NULL for a flag */
    const char *help;
    const char **value; /* receives the value, borrowed from argv; "" if a flag is present */
} cmd_option;

typedef struct cmd_args {
    const char *usage; /* one line: "parley token USER [options]" */
    const char *about; /* description shown by --help */
    const cmd_option *options;
    const char **words; /* receives the positional arguments, in order */
    int words_min;
    int words_max; /* capacity of words */
} cmd_args;

/* Parses argv[1..] and returns the number of positional arguments. Returns -1 if the command must exit with *exit_code,
 * which is 0 after --help and CMD_EXIT_USAGE after printing an error. */
int cmd_args_parse(const cmd_args *args, int argc, char **argv, int *exit_code);
/* Parses the value of option --name as an integer from min to max. Uses fallback if text is NULL. Returns false after
 * printing an error. */
bool cmd_args_int(const char *name, const char *text, int64_t fallback, int64_t min, int64_t max, int64_t *out);
/* Parses an integer from min to max. Returns false after printing an error that refers to the value as `what`. */
bool cmd_args_number(const char *what, const char *text, int64_t min, int64_t max, int64_t *out);
/* Checks the decimal number at the start of option --name. Returns false after printing an error if its point could be
 * a thousands separator, as in 200.000. */
bool cmd_args_unambiguous(const char *name, const char *text);
/* These check the value of --tenant, which may be NULL. They return false after printing an error. */
bool cmd_args_tenant(const char *text);
bool cmd_args_tenant_or_family(const char *text);
/* Like strsep, for a list whose items are separated by commas or whitespace. Returns the next item without surrounding
 * whitespace, and sets *rest to NULL after the last one. A stray comma yields an empty item. */
char *cmd_args_next_item(char **rest);
/* Prints a one-line "parley: ..." error on stderr and returns CMD_EXIT_USAGE. */
int cmd_args_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
