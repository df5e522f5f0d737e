/* Replies to every message that its user receives. usage: TOKEN=… bot URL */
#include <parley.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    parley *p = parley_open(&(parley_options){
        .url = argc > 1 ? argv[1] : NULL, .token = getenv("TOKEN"), .device = "bot", .state = "bot.state" });
    const parley_event *e;
    while ((e = parley_next(p, -1))) {
        if (e->type == PARLEY_MESSAGE && !e->mine) {
            printf("%s: %s\n", e->user, e->text);
            parley_reply(p, e->chat, e->seq, "You said that?");
        }
    }
    fprintf(stderr, "bot: %s\n", parley_error(p));
    parley_close(p);
    return 1;
}
