/* Classifies push service responses with one rule table per service. The functions after the tables handle the cases
 * that depend on context. */
#include "push/response.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "mesh/base/num.h"
#include "push/json.h"

#define SECOND 1000LL
#define RETRY_AFTER_MAX_S 100000000LL /* about three years: longer than any TTL, and safe from overflow */

typedef enum kind {
    ACCEPTED,
    OVER,
    OURS, /* permanent failure caused by our request */
    GONE, /* the registration is no longer valid */
    /* Either the registration is invalid or our config is wrong. If the service recently accepted other notifications,
     * our config works, so this kind is treated as GONE. */
    MAYBE_GONE,
    /* The service rejected this device. If the service recently accepted other notifications, the rejection counts
     * toward the removal of the device's registration. Otherwise this kind is treated as CONFIG. */
    REFUSED,
    /* Like MAYBE_GONE, but without a recent success the notification is kept, and the failure counts toward a pause. */
    GONE_OR_CONFIG,
    CONFIG,        /* configuration error that affects all devices of the sender */
    DEVICE_CONFIG, /* configuration error that affects only some devices, such as iOS devices reached through FCM */
    EXPIRED,       /* our auth token has expired */
    RETRY
} kind;

typedef struct rule {
    int low, high;    /* HTTP status range */
    const char *code; /* NULL matches any code */
    kind kind;
    int wait_min, wait_max; /* retry delay in seconds, unless the response has Retry-After */
    push_rate_action rate_action;
    unsigned flags;
} rule;

/* The first matching rule applies. */
static const rule apns[] = {
    { 200, 299, NULL, ACCEPTED, 0, 0, PUSH_SAME_RATE, 0 },
    /* BadDeviceToken is ambiguous: APNs also returns it for a valid token that is sent to the wrong environment
     * (sandbox or production). */
    { 400, 400, "BadDeviceToken", MAYBE_GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "DeviceTokenNotForTopic", MAYBE_GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "BadTopic", CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 400, 400, "MissingTopic", CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 400, 400, "TopicDisallowed", CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 400, 400, "IdleTimeout", RETRY, 0, 5, PUSH_SAME_RATE, PUSH_NEW_CONNECTION },
    { 400, 400, NULL, OURS, 0, 0, PUSH_SAME_RATE, 0 },
    { 403, 403, "ExpiredProviderToken", EXPIRED, 0, 0, PUSH_SAME_RATE, 0 },
    { 403, 403, "UnrelatedKeyIdInToken", RETRY, 0, 5, PUSH_SAME_RATE, PUSH_NEW_CONNECTION },
    { 403, 403, "BadCertificate", CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 403, 403, "BadCertificateEnvironment", CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 403, 403, "InvalidProviderToken", CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 403, 403, "MissingProviderToken", CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 403, 403, "BadEnvironmentKeyIdInToken", CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 403, 403, "BadEnvironmentKeyInToken", CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 401, 403, NULL, REFUSED, 0, 0, PUSH_SAME_RATE, 0 },
    { 404, 405, NULL, OURS, 0, 0, PUSH_SAME_RATE, 0 },
    { 410, 410, NULL, GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 413, 413, NULL, OURS, 0, 0, PUSH_SAME_RATE, 0 },
    { 429, 429, "TooManyProviderTokenUpdates", RETRY, 60, 1200, PUSH_SAME_RATE, 0 },
    /* APNs applies this rate limit to one device, so do not slow down requests for other devices. */
    { 429, 429, NULL, RETRY, 60, 900, PUSH_SAME_RATE, 0 },
    { 500, 500, NULL, RETRY, 900, 1800, PUSH_SAME_RATE, PUSH_NEW_CONNECTION },
    { 503, 503, "Shutdown", RETRY, 900, 1800, PUSH_SAME_RATE, PUSH_NEW_CONNECTION },
    { 500, 599, NULL, RETRY, 900, 1800, PUSH_SAME_RATE, 0 },
    { INT_MIN, INT_MAX, NULL, OVER, 0, 0, PUSH_SAME_RATE, 0 },
};
static const rule fcm[] = {
    { 200, 299, NULL, ACCEPTED, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "message.token", MAYBE_GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "message.fid", MAYBE_GONE, 0, 0, PUSH_SAME_RATE, 0 },
    /* FCM passes on the errors that it gets from Apple. */
    { 400, 400, "APNs Unregistered", GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "APNs ExpiredToken", GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "APNs BadDeviceToken", MAYBE_GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "APNs DeviceTokenNotForTopic", DEVICE_CONFIG, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "APNs BadTopic", DEVICE_CONFIG, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "APNs TopicDisallowed", DEVICE_CONFIG, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, NULL, OURS, 0, 0, PUSH_SAME_RATE, 0 },
    /* Firebase could not deliver to an Apple device, because the APNs credentials in the Firebase project are
     * invalid */
    { 401, 401, "THIRD_PARTY_AUTH_ERROR", DEVICE_CONFIG, 0, 0, PUSH_SAME_RATE, 0 },
    { 401, 401, NULL, EXPIRED, 0, 0, PUSH_SAME_RATE, 0 },
    { 403, 403, "SENDER_ID_MISMATCH", MAYBE_GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 403, 403, NULL, CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 404, 404, "UNREGISTERED", GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 404, 404, "NOT_FOUND", GONE_OR_CONFIG, 0, 0, PUSH_SAME_RATE, 0 }, /* a dead token, or an unknown project */
    { 404, 404, NULL, CONFIG, 0, 0, PUSH_PAUSE, 0 },
    { 429, 429, NULL, RETRY, 60, 120, PUSH_SLOWER, 0 },
    { 503, 503, NULL, RETRY, 10, 60, PUSH_SLOWER, 0 },
    { 500, 599, NULL, RETRY, 10, 60, PUSH_SAME_RATE, 0 },
    { INT_MIN, INT_MAX, NULL, OVER, 0, 0, PUSH_SAME_RATE, 0 },
};
static const rule web[] = {
    { 200, 299, NULL, ACCEPTED, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "VapidPkHashMismatch", MAYBE_GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 400, 400, "errno 106", GONE, 0, 0, PUSH_SAME_RATE, 0 },       /* Mozilla: the subscription is invalid */
    { 400, 400, "errno 108", MAYBE_GONE, 0, 0, PUSH_SAME_RATE, 0 }, /* Mozilla: the endpoint URL is invalid */
    { 400, 400, NULL, OURS, 0, 0, PUSH_SAME_RATE, 0 },
    { 401, 403, NULL, REFUSED, 0, 0, PUSH_SAME_RATE, 0 },
    { 404, 404, NULL, GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 406, 406, NULL, RETRY, 60, 3600, PUSH_SLOWER, 0 }, /* Microsoft's equivalent of 429 */
    { 410, 410, NULL, GONE, 0, 0, PUSH_SAME_RATE, 0 },
    { 413, 413, NULL, OURS, 0, 0, PUSH_SAME_RATE, 0 },
    { 429, 429, "TooManyRequests", RETRY, 60, 900, PUSH_SAME_RATE, 0 },
    { 429, 429, NULL, RETRY, 60, 120, PUSH_SAME_RATE, 0 },
    { 503, 503, "errno 202", RETRY, 0, 10, PUSH_SAME_RATE, 0 },
    { 507, 507, NULL, RETRY, 60, 3600, PUSH_SAME_RATE, 0 }, /* UnifiedPush: the device has not been online recently */
    { 500, 599, NULL, RETRY, 10, 60, PUSH_SAME_RATE, 0 },
    { INT_MIN, INT_MAX, NULL, OVER, 0, 0, PUSH_SAME_RATE, 0 },
};
static const rule access_token[] = {
    /* responses to an access token request */
    { 200, 299, NULL, ACCEPTED, 0, 0, PUSH_SAME_RATE, 0 },
    { 429, 429, NULL, RETRY, 10, 60, PUSH_SAME_RATE, 0 },
    { 500, 599, NULL, RETRY, 1, 60, PUSH_SAME_RATE, 0 },
    { INT_MIN, INT_MAX, NULL, CONFIG, 0, 0, PUSH_PAUSE, 0 },
};

static const rule transport_errors[] = {
    /* transport errors, indexed by mesh_http_error */
    [MESH_HTTP_UNREACHABLE] = { 0, 0, "unreachable", RETRY, 10, 60, PUSH_SAME_RATE, 0 },
    [MESH_HTTP_BAD_ADDRESS] = { 0, 0, "address", OVER, 0, 0, PUSH_SAME_RATE, 0 },
    [MESH_HTTP_TIMEOUT] = { 0, 0, "no answer in time", RETRY, 10, 60, PUSH_SAME_RATE, PUSH_NEW_CONNECTION },
    [MESH_HTTP_DISCONNECTED] = { 0, 0, "connection lost", RETRY, 0, 60, PUSH_SAME_RATE, PUSH_NEW_CONNECTION },
    [MESH_HTTP_NOT_PROCESSED] = { 0, 0, "not taken", RETRY, 0, 5, PUSH_SAME_RATE, PUSH_NEW_CONNECTION },
};

static const rule *find(const push_response_context *context, int status, const char *code)
{
    const rule *r = context->credentials                                  ? access_token
                    : context->platform == MESH__PUSH_PLATFORM__PUSH_APNS ? apns
                    : context->platform == MESH__PUSH_PLATFORM__PUSH_FCM  ? fcm
                                                                          : web;
    while (status < r->low || status > r->high || (r->code && strcmp(r->code, code) != 0)) {
        r++; /* this loop ends, because the last rule of each table matches everything */
    }
    return r;
}

/* ---- times ---- */

/* Parses an HTTP date such as "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110, 5.6.7). Returns Unix milliseconds, or 0 if it
 * is invalid. */
static mesh_ms read_date(const char *text)
{
    static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
    char month[4];
    struct tm tm = { 0 };
    if (!text || sscanf(text, "%*3s, %2d %3s %4d %2d:%2d:%2d GMT", &tm.tm_mday, month, &tm.tm_year, &tm.tm_hour,
                        &tm.tm_min, &tm.tm_sec) != 6) {
        return 0;
    }
    const char *found = strstr(months, month);
    tm.tm_mon = found ? (int)(found - months) / 3 : 0;
    tm.tm_year -= 1900;
    return (mesh_ms)timegm(&tm) * SECOND;
}

mesh_ms push_response_retry_after(const char *text, mesh_ms wall)
{
    if (!text) {
        return 0;
    }
    size_t digits = strspn(text, "0123456789");
    if (digits > 0 && text[digits] == '\0') {
        int64_t seconds = 0;
        for (size_t i = 0; i < digits && seconds < RETRY_AFTER_MAX_S; i++) {
            seconds = seconds * 10 + (text[i] - '0');
        }
        return seconds * SECOND;
    }
    return mesh_later(read_date(text) - wall, 0);
}

/* A Web Push service may keep a notification for less time than requested. If it granted less than half of the
 * requested TTL, adds the granted TTL to response->reason. */
static void report_short_ttl(const mesh_http_reply *reply, const push_response_context *context,
                             push_response *response)
{
    unsigned long seconds = reply->ttl ? strtoul(reply->ttl, NULL, 10) : ULONG_MAX;
    if (seconds < (unsigned long)(mesh_later(context->ttl, 0) / SECOND) / 2) {
        snprintf(response->reason, sizeof response->reason, "%d, kept for %lu s", reply->status, seconds);
    }
}

/* Compares our clock with the response's Date header. If they differ by more than PUSH_CLOCK_MS, reports the skew in
 * response->reason, because it would explain why the service rejects our auth tokens. */
static void report_clock_skew(const mesh_http_reply *reply, const push_response_context *context,
                              push_response *response)
{
    mesh_ms date = read_date(reply->date);
    mesh_ms ahead = context->wall - date;
    if (date > 0 && (ahead > PUSH_CLOCK_MS || ahead < -PUSH_CLOCK_MS)) {
        snprintf(response->reason, sizeof response->reason, "this machine's clock is %lld min %s",
                 (long long)(ahead > 0 ? ahead : -ahead) / (60 * SECOND), ahead > 0 ? "ahead" : "behind");
    }
}

/* ---- replies whose meaning depends on other state, such as the auth token's age ---- */

static void refuse_all(push_response *response)
{
    response->outcome = PUSH_AFTER_PAUSE;
    response->rate_action = PUSH_PAUSE;
    response->flags |= PUSH_CONFIG_FAULT;
}

static void set_wait(push_response *response, mesh_ms from, mesh_ms to)
{
    response->outcome = PUSH_RETRY;
    response->wait_min = from;
    response->wait_max = to;
}

/* A gateway knows no devices. Push services respond with JSON or no body, or with plain text and status 410. */
static bool may_be_gateway_page(const mesh_http_reply *reply)
{
    return reply->body.size > 0 && reply->body.data[0] != '{' &&
           (reply->status == 404 || memmem(reply->body.data, reply->body.size, "</", 2) != NULL);
}

static void count_refusal(const push_response_context *context, push_response *response)
{
    response->refused = true;
    response->remove_registration = context->accepted_lately && context->refusals + 1 >= PUSH_REFUSALS_MAX &&
                                    context->wall - (mesh_ms)context->refused_since_ms >= PUSH_REFUSED_MS;
}

static void classify_expired(const push_response_context *context, push_response *response)
{
    bool apple = context->platform == MESH__PUSH_PLATFORM__PUSH_APNS;
    if (context->token_age < (apple ? PUSH_TOKEN_YOUNG_MS : PUSH_ACCESS_YOUNG_MS)) {
        refuse_all(response);
        return;
    }
    set_wait(response, 0, 5 * SECOND);
    response->flags |= PUSH_NEW_TOKEN;
}

static void classify_retry(const rule *r, const mesh_http_reply *reply, const push_response_context *context,
                           push_response *response)
{
    mesh_ms asked = push_response_retry_after(reply->retry_after, context->wall);
    response->throttled = asked > 0 || reply->status == 429 || reply->status == 406;
    if (asked > 0) {
        set_wait(response, asked, asked + asked / 2);
    } else {
        set_wait(response, r->wait_min * SECOND, r->wait_max * SECOND);
    }
    if (response->wait_min >= context->ttl && !context->credentials) {
        response->outcome = PUSH_NO_RETRY; /* do not retry: the notification would expire first */
    }
}

/* Returns true if the reply indicates a failure of the whole push service. Status 507 does not count, because it
 * concerns only one device. Neither does a request that the server reports as not processed, which is simply
 * retried. */
static bool is_service_failure(const mesh_http_reply *reply)
{
    if (reply->transport_error == MESH_HTTP_ANSWERED) {
        return reply->status >= 500 && reply->status != 507;
    }
    return reply->transport_error == MESH_HTTP_UNREACHABLE || reply->transport_error == MESH_HTTP_TIMEOUT ||
           reply->transport_error == MESH_HTTP_DISCONNECTED;
}

void push_response_read(const mesh_http_reply *reply, const push_response_context *context, push_response *response)
{
    push_json_answer body;
    push_json_read_answer(reply->body, &body);
    const rule *r = reply->transport_error != MESH_HTTP_ANSWERED ? &transport_errors[reply->transport_error]
                                                                 : find(context, reply->status, body.code);
    *response = (push_response){ .outcome = PUSH_NO_RETRY, .rate_action = r->rate_action, .flags = r->flags };
    response->service_failed = is_service_failure(reply);
    response->affects_all = mesh_http_reply_is_unreachable(reply) || r->kind == CONFIG || r->kind == EXPIRED;
    if (reply->transport_error != MESH_HTTP_ANSWERED) {
        snprintf(response->reason, sizeof response->reason, "%s", r->code);
    } else {
        snprintf(response->reason, sizeof response->reason, "%d%s%.58s", reply->status, body.code[0] ? " " : "",
                 body.code);
    }
    switch (r->kind) {
    case ACCEPTED:
        response->outcome = PUSH_ACCEPTED;
        report_short_ttl(reply, context, response);
        break;
    case OURS:
        response->flags |= PUSH_OUR_FAULT;
        break;
    case GONE:
        if (body.code[0] == '\0' && may_be_gateway_page(reply)) {
            count_refusal(context, response);
            break;
        }
        /* APNs reports when the device token became invalid. If the device has registered again since then, keep the
         * registration. A retry would get the same response. */
        if (body.timestamp != 0 && context->registered_ms > body.timestamp) {
            count_refusal(context, response);
        } else {
            response->remove_registration = true;
        }
        break;
    case GONE_OR_CONFIG:
        if (context->accepted_lately) {
            response->remove_registration = true;
        } else {
            refuse_all(response);
        }
        break;
    case MAYBE_GONE:
        response->remove_registration = context->accepted_lately;
        response->refused = !response->remove_registration;
        break;
    case REFUSED:
        if (context->accepted_lately) {
            count_refusal(context, response);
        } else {
            refuse_all(response);
        }
        break;
    case CONFIG:
        refuse_all(response);
        break;
    case DEVICE_CONFIG:
        response->flags |= PUSH_CONFIG_FAULT;
        break;
    case EXPIRED:
        classify_expired(context, response);
        break;
    case RETRY:
        classify_retry(r, reply, context, response);
        break;
    case OVER:
    default:
        break;
    }
    if (response->rate_action == PUSH_PAUSE) {
        report_clock_skew(reply, context, response);
    }
}
