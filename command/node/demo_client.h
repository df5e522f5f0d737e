/* A blocking client of the HTTP API, which acts as each user of the demo in turn. A failed request does not end the
 * series, so the caller checks `problem` once at the end. */
#ifndef CMD_DEMO_CLIENT_H
#define CMD_DEMO_CLIENT_H

#include "client/url.h"
#include "mesh/base/buf.h"
#include "mesh/base/id.h"

typedef struct cmd_demo_client { /* set the first two fields, and zero the rest */
    const char *dir;             /* borrowed; has the token key */
    const client_url *edge;      /* borrowed */
    char chat[MESH_ID_MAX + 1];  /* the current chat, or "" */
    unsigned requests;
    bool is_unreachable; /* a request got no response, so no further one is sent */
    char problem[512];   /* the first failure, or "" */
} cmd_demo_client;

/* Sends a request of this type as `user`. `format` and its arguments describe the fields, as in jansson's json_pack.
 * Adds a client_msg_id and the current chat. Returns the `seq` of the response, or 0 if it has none. */
int cmd_demo_client_call(cmd_demo_client *c, const char *user, const char *type, const char *format, ...);
/* Sends chat.create in the same way. The new chat becomes the current one. */
void cmd_demo_client_create_chat(cmd_demo_client *c, const char *user, const char *format, ...);
/* Uploads a file for the current chat. Returns its `ref`, which the caller frees, or NULL after a failure. */
char *cmd_demo_client_upload(cmd_demo_client *c, const char *user, const char *content_type, mesh_slice file);

#endif
