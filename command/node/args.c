/* Command-line parser shared by all subcommands. A usage error prints one line on stderr and yields exit status 2. */
#include "command/node/args.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/node/account.h"
#include "command/node/suggest.h"
#include "mesh/base/id.h"
#include "mesh/os/text_file.h"

#define BLANKS " \t\r\n"
#define DIGITS "0123456789"

int cmd_args_fail(const char *format, ...)
{
    va_list list;
    va_start(list, format);
    fputs("parley: ", stderr);
    vfprintf(stderr, format, list);
    fputc('\n', stderr);
    va_end(list);
    return CMD_EXIT_USAGE;
}

bool cmd_args_number(const char *what, const char *text, int64_t min, int64_t max, int64_t *out)
{
    char *end;
    errno = 0;
    long long v = strtoll(text, &end, 10);
    if (errno != 0 || end == text || *end != '\0' || v < min || v > max) {
        cmd_args_fail("%s must be an integer from %lld to %lld, not '%s'", what, (long long)min, (long long)max, text);
        return false;
    }
    *out = v;
    return true;
}

bool cmd_args_int(const char *name, const char *text, int64_t fallback, int64_t min, int64_t max, int64_t *out)
{
    char option[64];
    snprintf(option, sizeof option, "--%s", name);
    *out = text != NULL ? *out : fallback;
    return text == NULL || cmd_args_number(option, text, min, max, out);
}

bool cmd_args_unambiguous(const char *name, const char *text)
{
    const char *number = text + strspn(text, BLANKS "+");
    size_t whole = strspn(number, DIGITS);
    const char *point = number + whole;
    bool may_be_thousands = whole >= 1 && number[0] != '0' && (whole <= 3 || strncmp(point, ".000", 4) == 0);
    if (!may_be_thousands || *point != '.' || strspn(point + 1, DIGITS) != 3 || point[4] == 'e' || point[4] == 'E') {
        return true;
    }
    cmd_args_fail("--%s is '%s', which is ambiguous; write thousands without a separator, and a fraction "
                  "with more or fewer than three decimals",
                  name, text);
    return false;
}

/* A list may come from "$(cat FILE)", with the file's byte order mark. */
static char *skip_blanks(char *text)
{
    text += strspn(text, BLANKS);
    text += mesh_text_file_has_bom((mesh_slice){ (const uint8_t *)text, strlen(text) }) ? 3 : 0;
    return text + strspn(text, BLANKS);
}

bool cmd_args_tenant(const char *text)
{
    if (text != NULL && !mesh_tenant_valid(text)) {
        cmd_args_fail("invalid tenant '%s': use 1 to 32 characters from a-z 0-9 -", text);
        return false;
    }
    return true;
}

bool cmd_args_tenant_or_family(const char *text)
{
    return (text != NULL && mesh_tenant_is_family(text)) || cmd_args_tenant(text);
}

char *cmd_args_next_item(char **rest)
{
    char *item = skip_blanks(*rest);
    char *end = item + strcspn(item, BLANKS ",");
    char *next = skip_blanks(end);
    *rest = *next == '\0' ? NULL : *next == ',' ? next + 1 : next;
    *end = '\0';
    return item;
}

static void print_help(const cmd_args *args)
{
    printf("usage: %s\n%s\n", args->usage, args->about);
    for (const cmd_option *o = args->options; o->name; o++) {
        char head[64];
        snprintf(head, sizeof head, "--%s%s%s", o->name, o->value_name ? " " : "", o->value_name ? o->value_name : "");
        printf("  %-20s %s\n", head, o->help);
    }
}

static const cmd_option *find_option(const cmd_args *args, const char *name, size_t size)
{
    for (const cmd_option *o = args->options; o->name; o++) {
        if (strlen(o->name) == size && memcmp(o->name, name, size) == 0) {
            return o;
        }
    }
    return NULL;
}

static int fail_unknown_option(const cmd_args *args, const char *word)
{
    char name[CMD_SUGGEST_MAX + 1];
    snprintf(name, sizeof name, "%.*s", (int)strcspn(word + 2, "="), word + 2);
    cmd_suggest nearest = { .typed = name };
    for (const cmd_option *o = args->options; o->name; o++) {
        cmd_suggest_consider(&nearest, o->name);
    }
    if (nearest.best != NULL) {
        return cmd_args_fail("unknown option %s (usage: %s); did you mean --%s?", word, args->usage, nearest.best);
    }
    return cmd_args_fail("unknown option %s (usage: %s)", word, args->usage);
}

/* Parses the option argv[*i] and advances *i if its value is the next argument. Returns 0 or an exit status. */
static int parse_option(const cmd_args *args, int argc, char **argv, int *i)
{
    const char *name = argv[*i] + 2;
    size_t size = strcspn(name, "=");
    const cmd_option *option = find_option(args, name, size);
    if (!option) {
        return fail_unknown_option(args, argv[*i]);
    }
    if (!option->value_name) {
        *option->value = "";
        return name[size] == '=' ? cmd_args_fail("--%s does not take a value", option->name) : 0;
    }
    const char *value = name[size] == '=' ? name + size + 1 : *i + 1 < argc ? argv[++*i] : "";
    /* Reject an empty value. It usually comes from an unset shell variable, and --data "" would mean the root
     * directory. */
    if (value[0] == '\0') {
        return cmd_args_fail("--%s requires a value: %s", option->name, option->value_name);
    }
    *option->value = value;
    return 0;
}

/* Every command with a data directory writes as that directory's owner. */
static void choose_account(const cmd_args *args)
{
    const cmd_option *option = find_option(args, "data", strlen("data"));
    const char *dir = option != NULL && *option->value != NULL ? *option->value : "data";
    if (option != NULL && (*option->value != NULL || access(dir, F_OK) == 0)) {
        cmd_account_begin(dir);
    }
}

int cmd_args_parse(const cmd_args *args, int argc, char **argv, int *exit_code)
{
    int words = 0;
    bool only_words = false;
    for (int i = 1; i < argc; i++) {
        if (!only_words && strcmp(argv[i], "--") == 0) {
            only_words = true;
        } else if (!only_words && (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)) {
            print_help(args);
            *exit_code = 0;
            return -1;
        } else if (!only_words && strncmp(argv[i], "--", 2) == 0) {
            *exit_code = parse_option(args, argc, argv, &i);
            if (*exit_code != 0) {
                return -1;
            }
        } else if (words < args->words_max) {
            args->words[words++] = argv[i];
        } else {
            *exit_code = cmd_args_fail("unexpected argument '%s' (usage: %s)", argv[i], args->usage);
            return -1;
        }
    }
    if (words < args->words_min) {
        *exit_code = cmd_args_fail("missing argument (usage: %s)", args->usage);
        return -1;
    }
    choose_account(args);
    return words;
}
