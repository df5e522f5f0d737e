/* push/web.h: requests to the push services of browsers, and of apps with UnifiedPush. The service is on a host that
 * the client has named, and cannot read what it passes on.
 *
 * Source: RFC 8030 (protocol), RFC 8291 (encryption), RFC 8292 (VAPID). */
#ifndef PUSH_WEB_H
#define PUSH_WEB_H

#include "mesh/conf/conf.h"
#include "push/core.h"
#include "push/http/http.h"
#include "push/web_keys.h"

#define PUSH_WEB_SMALL 512                    /* a payload is padded to one of two sizes, so that its length ... */
#define PUSH_WEB_LARGE 2000                   /* ... tells the service nothing; a larger one is not sent */
#define PUSH_WEB_TOKEN_MS (6LL * 3600 * 1000) /* a token is used for so long, ... */
#define PUSH_WEB_TOKEN_GOOD_S (12 * 3600)     /* ... and is good for so long; 24 h are the limit */

typedef struct push_web push_web;

/* As push_apns_new. */
push_web *push_web_new(const mesh_conf *conf, const char **why);
void push_web_destroy(push_web **web_p);
const char *push_web_request(push_web *web, const push_order *order, mesh_time now, push_request *request);
const char *push_web_new_key(const push_web *web); /* for new subscriptions; borrowed */

#endif
