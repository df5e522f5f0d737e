/* Builds Web Push requests for browsers and UnifiedPush apps. Each request goes to the push service URL that the device
 * registered. The payload is encrypted so that the push service cannot read it.
 *
 * References: RFC 8030 (protocol), RFC 8291 (encryption), RFC 8292 (VAPID). */
#ifndef PUSH_WEB_H
#define PUSH_WEB_H

#include "mesh/conf/conf.h"
#include "mesh/http/http.h"
#include "push/core.h"
#include "push/web_keys.h"

/* A payload is padded to one of two sizes to hide its length. This is the smaller size, in bytes. */
#define PUSH_WEB_SMALL 512
#define PUSH_WEB_LARGE 2000                   /* the larger padded size; a payload that exceeds it is not sent */
#define PUSH_WEB_TOKEN_MS (6LL * 3600 * 1000) /* how long a VAPID token is reused */
#define PUSH_WEB_TOKEN_LIFETIME_S (12 * 3600) /* lifetime of a VAPID token; RFC 8292 allows at most 24 hours */

typedef struct push_web push_web;

/* Loads the VAPID keys. If Web Push is not configured, returns NULL and sets *why to NULL. If the configuration is
 * invalid, returns NULL and sets *why to a static error message. */
push_web *push_web_new(const mesh_conf *conf, const char **why);
void push_web_destroy(push_web **web_p);
const char *push_web_request(push_web *web, const push_task *task, mesh_time now, mesh_http_request *request);
const char *push_web_new_key(const push_web *web); /* public key for new subscriptions; borrowed */

#endif
