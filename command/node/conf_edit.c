/* Edits one setting in the text of a config file. mesh/conf/conf.h describes the syntax. */
#include "command/node/conf_edit.h"

#include <stdbool.h>
#include <string.h>

#define BOM "\xef\xbb\xbf"

static size_t line_size(const char *line)
{
    size_t n = strcspn(line, "\n");
    return line[n] == '\n' ? n + 1 : n;
}

/* Returns true if the line starts with exactly `indent` spaces followed by the word `name`. */
static bool has_name(const char *line, size_t indent, const char *name)
{
    size_t n = strlen(name);
    return strspn(line, " ") == indent && strncmp(line + indent, name, n) == 0 &&
           strchr(" \t\r\n=#", line[indent + n]) != NULL; /* strchr also matches the terminating NUL */
}

static void put_setting(mesh_buf *out, const char *key, const char *value, const char *line)
{
    size_t n = line_size(line);
    bool crlf = n >= 2 && line[n - 2] == '\r';
    mesh_buf_printf(out, "    %s = \"%s\"%s", key, value, crlf ? "\r\n" : "\n");
}

/* Returns the start of the setting's line, or NULL if it is absent. Sets *section_p to the section's header line, or to
 * NULL if the section is absent. */
static const char *find(const char *text, const char *section, const char *key, const char **section_p)
{
    const char *line = text + (strncmp(text, BOM, 3) == 0 ? 3 : 0);
    bool inside = false;
    *section_p = NULL;
    for (; *line != '\0'; line += line_size(line)) {
        if (strchr(" \t\r\n#", line[0]) == NULL) {
            inside = has_name(line, 0, section);
            *section_p = inside ? line : *section_p;
        } else if (inside && has_name(line, 4, key)) {
            return line;
        }
    }
    return NULL;
}

void cmd_conf_edit(const char *text, const char *section, const char *key, const char *value, mesh_buf *out)
{
    const char *head;
    const char *line = find(text, section, key, &head);
    const char *from = line != NULL ? line : head != NULL ? head + line_size(head) : text + strlen(text);
    mesh_buf_put(out, text, (size_t)(from - text));
    if (from > text && from[-1] != '\n') {
        mesh_buf_puts(out, "\n");
    }
    if (head == NULL) {
        mesh_buf_printf(out, "%s\n", section);
    }
    put_setting(out, key, value, line != NULL ? line : head != NULL ? head : "");
    mesh_buf_puts(out, line != NULL ? line + line_size(line) : from);
}
