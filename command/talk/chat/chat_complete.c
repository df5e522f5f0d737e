/* The rest of the word that a person has begun in `parley chat`, when they press Tab: cmd_chat.c asks for it. */
#include <string.h>
#include <strings.h>

#include "command/talk/chat/chat_priv.h"

#define CHOICES_MAX 40 /* that are shown */

typedef struct guess {
    const char *begun;
    const char *rest; /* of the first word that begins like this */
    size_t n;         /* so much of it do all others have, too */
    unsigned found;
    mesh_buf all; /* these words */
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
    while (n < g->n && n > 0 && ((unsigned char)g->rest[n] & 0xc0) == 0x80) { /* not into a character */
        n--;
    }
    g->n = n;
}

/* A name that others gave goes into the line only if the terminal may show it as it is. */
static bool is_harmless(const char *name)
{
    mesh_buf clean = { 0 };
    talk_term_clean(name, NULL, &clean);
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
