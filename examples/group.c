/* Creates a group. usage: TOKEN=… group URL NAME USER... */
#include "client.pb-c.h"
#include <parley.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv)
{
    parley *p = parley_open(&(parley_options){ .url = argv[1], .token = getenv("TOKEN"), .device = "group" });
    Client__ChatCreate group = CLIENT__CHAT_CREATE__INIT;
    group.client_msg_id = group.name = argv[2]; /* reusing the ID makes a retry idempotent */
    group.members = argv + 3;
    group.n_members = argc > 3 ? (size_t)argc - 3 : 0;
    group.kind = CLIENT__CHAT_KIND__CHAT_KIND_GROUP;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
    request.chat_create = &group;
    void *bytes = malloc(client__request__get_packed_size(&request));
    uint64_t id = parley_request(p, bytes, client__request__pack(&request, bytes));
    const parley_event *e = NULL;
    while (id && (e = parley_next(p, 10000)) && e->request != id) {
    }
    bool created = id && e && e->type == PARLEY_DONE;
    puts(created ? e->chat : parley_error(p));
    free(bytes);
    parley_close(p);
    return created ? 0 : 1;
}
