/* Tab completion of commands, users and chat names in `parley chat`. */
#include <string.h>
#include <strings.h>

#include "command/talk/chat/chat_priv.h"

#define CHOICES_MAX 40 /* maximum number of candidates shown */

typedef struct guess {
    const char *begun;
    const char *rest; /* remainder of the first match, after the typed prefix */
    size_t n;         /* number of bytes of `rest` that all matches share */
    unsigned found;
    mesh_buf all; /* all matches, formatted for display */
} guess;

static void consider(guess *g, const char *word)
{
    size_t begun = strlen(g->begun), n = 0;
    if (word[0] == '\0' || strncasecmp(word, g->begun, begun) != 0) {
        return;
    }
    const char *rest = word + begun;
    if (g->found < CHOICES_MAX) {
        mesh_buf_printf(&g->all, "  %s", word);
    } else if (g->found == CHOICES_MAX) {
        mesh_buf_puts(&g->all, "  ...");
    }
    if (g->found++ == 0) {
        g->rest = rest;
        g->n = strlen(rest);
    }
    while (n < g->n && rest[n] == g->rest[n]) {
        n++;
    }
    while (n < g->n && n > 0 && ((unsigned char)g->rest[n] & 0xc0) == 0x80) { /* Do not split a UTF-8 character. */
        n--;
    }
    g->n = n;
}

/* Returns true if sanitizing the name for the terminal leaves it unchanged. Chat names come from other users and may
 * contain control characters, so tab completion offers only names that pass this check. */
static bool is_harmless(const char *name)
{
    mesh_buf clean = { 0 };
    talk_term_sanitize(name, NULL, &clean);
    bool same = clean.size == strlen(name) && memcmp(clean.data, name, clean.size) == 0;
    mesh_buf_fini(&clean);
    return same;
}

void talk_chat_complete(const talk_chat *chat, const char *typed, mesh_buf *out, mesh_buf *choices)
{
    const char *blank = strrchr(typed, ' ');
    const char *word = blank ? blank + 1 : typed;
    bool is_chat = strncmp(typed, "/open ", 6) == 0 && typed[6] != '@';
    guess g = { .begun = is_chat ? typed + 6 : word + 1 };
    if (typed[0] == '/' && !blank) {
        const char *name;
        for (size_t i = 0; (name = talk_chat_command(i)) != NULL; i++) {
            consider(&g, name);
        }
    } else if (is_chat || word[0] == '@') {
        for (const talk_room *r = mesh_table_first(chat->rooms); r; r = mesh_table_next(chat->rooms)) {
            consider(&g, r->peer);
            if (is_chat && !r->peer[0] && is_harmless(r->name)) {
                consider(&g, r->name);
            }
        }
    }
    if (g.found > 0) {
        mesh_buf_put(out, g.rest, g.n);
        mesh_buf_puts(out, g.found == 1 ? " " : "");
    }
    if (g.found > 1 && g.n == 0) {
        mesh_buf_put(&g.all, "\n", 1);
        mesh_buf_put(choices, g.all.data, g.all.size);
    }
    mesh_buf_fini(&g.all);
}
