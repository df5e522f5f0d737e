/* What the numbers and words of the ledger of notifications mean, for `parley push why` and `parley chat`. */
#include "command/node/push_format.h"

#include <stddef.h>
#include <string.h>

static const char *word(const char *const *words, size_t n, unsigned i)
{
    return i < n ? words[i] : "?";
}

const char *cmd_push_verdict(unsigned verdict)
{
    static const char *const verdicts[] = { "?", "accepted by the gateway", "held", "dropped", "registration removed" };
    return word(verdicts, sizeof verdicts / sizeof *verdicts, verdict);
}

const char *cmd_push_platform(unsigned platform)
{
    static const char *const platforms[] = { "?", "apns", "fcm", "web" };
    return word(platforms, sizeof platforms / sizeof *platforms, platform);
}

const char *cmd_push_sentence(const char *why)
{
    static const char *const sentences[][2] = {
        { "not_registered", "no device of this user is registered for push notifications" },
        { "not_in_inbox", "the message is not in this user's inbox" },
        { "too_old", "the message has left this user's inbox: it is too old to say" },
        { "no_message", "it rings nobody: it is the user's own, or no message" },
        { "deleted", "the message was deleted before it was due" },
        { "request", "a stranger began this chat, and the user has not answered: such requests do not ring" },
        { "read", "the user read it before it was due" },
        { "answered", "the user wrote in this chat before it was due" },
        { "seen", "the user had it on a device that was active, before it was due" },
        { "muted", "the chat was muted" },
        { "held", "notifications to this user are held" },
        { "owed", "it is owed: due within seconds, or waiting for a push node" },
        { "under_way", "a notification to this user is just under way: try again" },
        { "busy", "too many users are to be rung now: try again" },
        { "no_push_node", "no push node is connected to this user's store" },
    };
    for (size_t i = 0; i < sizeof sentences / sizeof *sentences; i++) {
        if (strcmp(why, sentences[i][0]) == 0) {
            return sentences[i][1];
        }
    }
    return why;
}
