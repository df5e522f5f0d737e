/* push/fcm.h: requests to Firebase Cloud Messaging (HTTP v1), for apps on Android.
 *
 * Each request needs an access token, which Google gives for an assertion that the service account has signed.
 * push/core.c says when to fetch one.
 *
 * Source: Firebase's reference of projects.messages; Google's "OAuth 2.0 for server to server applications". */
#ifndef PUSH_FCM_H
#define PUSH_FCM_H

#include "mesh/conf/conf.h"
#include "push/core.h"
#include "push/http/http.h"

#define PUSH_FCM_TTL_MAX (28LL * 24 * 3600 * 1000)
#define PUSH_FCM_TOKEN_MAX 4096 /* bytes of a registration token */

typedef struct push_fcm push_fcm;

/* As push_apns_new. */
push_fcm *push_fcm_new(const mesh_conf *conf, const char **why);
void push_fcm_destroy(push_fcm **fcm_p);
/* order->device NULL: for an access token. dry: Firebase only checks it. */
const char *push_fcm_request(push_fcm *fcm, const push_order *order, bool dry, mesh_time now, push_request *request);
/* Take the access token out of an answer. Returns how long it is good, in ms; 0: not said, or there is none. */
mesh_ms push_fcm_take_access(push_fcm *fcm, const push_reply *reply, mesh_time now);

#endif
