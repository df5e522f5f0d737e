/* Determines the push service of a device and validates Web Push endpoints. */
#include "push/target.h"

#include <ctype.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define SCHEME "https://"

/* Returns true if the URL is within the length limit and consists of printable ASCII without spaces or quotes. The
 * host's IP address is checked later, when the connection is opened. */
static bool plain(const char *url)
{
    size_t n = 0;
    while (url[n] > ' ' && url[n] < 0x7f && !strchr("\"<>\\^`{|}", url[n])) {
        n++;
    }
    return n <= PUSH_ENDPOINT_MAX && url[n] == '\0';
}

static const char *origin_of(const char *endpoint, char name[PUSH_SENDER_NAME_MAX + 1])
{
    size_t scheme = strlen(SCHEME);
    if (!plain(endpoint) || strncmp(endpoint, SCHEME, scheme) != 0) {
        return "endpoint";
    }
    size_t n = scheme + strcspn(endpoint + scheme, "/?#");
    if (n == scheme || n > PUSH_SENDER_NAME_MAX || memchr(endpoint, '@', n)) {
        return "endpoint";
    }
    for (size_t i = 0; i < n; i++) {
        name[i] = (char)tolower((unsigned char)endpoint[i]);
    }
    name[n] = '\0';
    return NULL;
}

const char *push_target_sender(const Mesh__PushTarget *target, char name[PUSH_SENDER_NAME_MAX + 1])
{
    switch (target ? target->platform : MESH__PUSH_PLATFORM__PUSH_NONE) {
    case MESH__PUSH_PLATFORM__PUSH_APNS:
        snprintf(name, PUSH_SENDER_NAME_MAX + 1, "%s", target->sandbox ? "apns-sandbox" : "apns");
        return NULL;
    case MESH__PUSH_PLATFORM__PUSH_FCM:
        snprintf(name, PUSH_SENDER_NAME_MAX + 1, "fcm");
        return NULL;
    case MESH__PUSH_PLATFORM__PUSH_WEB:
        return origin_of(target->endpoint, name);
    case MESH__PUSH_PLATFORM__PUSH_NONE:
    case _MESH__PUSH_PLATFORM_IS_INT_SIZE:
    default:
        return "no registration";
    }
}
