/* Human-readable text for the codes in the push notification log, used by `parley push why` and `parley chat`. */
#include "command/node/push_format.h"

#include <stddef.h>
#include <string.h>

static const char *word(const char *const *words, size_t n, unsigned i)
{
    return i < n ? words[i] : "?";
}

const char *cmd_push_format_result(unsigned verdict)
{
    static const char *const verdicts[] = { "?", "accepted by the push service", "held", "dropped",
                                            "registration removed" };
    return word(verdicts, sizeof verdicts / sizeof *verdicts, verdict);
}

const char *cmd_push_format_platform(unsigned platform)
{
    static const char *const platforms[] = { "?", "apns", "fcm", "web" };
    return word(platforms, sizeof platforms / sizeof *platforms, platform);
}

const char *cmd_push_format_reason(const char *why)
{
    static const char *const sentences[][2] = {
        { "not_registered", "no device of this user is registered for push notifications" },
        { "not_in_inbox", "the message is not in this user's inbox" },
        { "too_old",
          "the message is not among the latest entries that this user's inbox keeps, so the result is unknown" },
        { "no_message", "no notification applies: the entry is the user's own, is silent or is not a message" },
        { "thread_only", "the reply stays in its thread, so it notifies only followers who have not seen it" },
        { "deleted", "the message was deleted before the notification was due" },
        { "request", "the chat is a message request that the user has not accepted, so it sends no notifications" },
        { "read", "the user read the message before the notification was due" },
        { "answered", "the user wrote in this chat before the notification was due" },
        { "seen", "an active device received the message before the notification was due" },
        { "muted", "the chat was muted" },
        { "held", "notifications to this user are on hold" },
        { "suspended", "the user's tenant is suspended" },
        { "owed", "the notification is pending: it is due within seconds or is waiting for a push node" },
        { "under_way", "a notification to this user is in flight; try again" },
        { "busy", "too many notifications are pending; try again" },
        { "no_push_node", "no push node is connected to this user's store" },
    };
    for (size_t i = 0; i < sizeof sentences / sizeof *sentences; i++) {
        if (strcmp(why, sentences[i][0]) == 0) {
            return sentences[i][1];
        }
    }
    return why;
}
