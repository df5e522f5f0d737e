/* push/apns.h: requests to the Apple Push Notification service, for apps on iOS and macOS.
 *
 * One token proves who we are, on all connections. Apple refuses tokens older than an hour, and those who make a new
 * one more often than every 20 minutes.
 *
 * Source: Apple's "Sending notification requests to APNs" and "Establishing a token-based connection to APNs". */
#ifndef PUSH_APNS_H
#define PUSH_APNS_H

#include "mesh/conf/conf.h"
#include "push/core.h"
#include "push/http/http.h"

#define PUSH_APNS_TOKEN_MS (30 * 60 * 1000)
#define PUSH_APNS_PAYLOAD_MAX 4096
#define PUSH_APNS_DEVICE_MAX 200 /* hex digits of a device token; today they have 64 */

typedef struct push_apns push_apns;

/* NULL: it is not configured (*why NULL), or cannot be used (*why says what is wrong; constant). */
push_apns *push_apns_new(const mesh_conf *conf, const char **why);
void push_apns_destroy(push_apns **apns_p);
/* Fill in the request. Returns NULL, or why there can be none for this device. */
const char *push_apns_request(push_apns *apns, const push_order *order, mesh_time now, push_request *request);
/* Sign a new token for the next request, if the last one is still the one that was made at this time (mono). */
void push_apns_renew(push_apns *apns, mesh_ms made_at);

#endif
