/* `parley message why`: explains whether a message has reached each recipient. */
#include <string.h>

#include "command/node/args.h"
#include "command/operator/message_why.h"

#define REQUEST_MS 15000 /* how long to retry a request to a shard */

static int explain(const char *dir, const cmd_message_question *question)
{
    cmd_user requests = { .timeout_ms = REQUEST_MS, .corr = (uint64_t)mesh_clock_now().wall << 8 };
    if (!cmd_cluster_open(&requests.cluster, dir)) {
        return 1;
    }
    cmd_cluster_poll(&requests.cluster);
    const bool is_complete = cmd_message_why_print(&requests, question, stdout);
    cmd_cluster_close(&requests.cluster);
    return is_complete ? 0 : 1;
}

int cmd_message_run(int argc, char **argv)
{
    const char *dir = "data", *action = "";
    cmd_message_options typed = { "", "", "", "", "" };
    const cmd_option options[] = {
        { "from", "USER", "sender, as ID or TENANT/ID", &typed.from },
        { "at", "TIME", "such as 14:02 in this host's zone, \"yesterday 14:02 +01:00\" or \"1 hour ago\"", &typed.at },
        { "to", "USER", "show only this recipient", &typed.to },
        { "chat", "CHAT", "search only this chat, as ID or TENANT/ID", &typed.chat },
        { "seq", "N", "sequence number of the message in --chat", &typed.seq },
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { 0 },
    };
    const cmd_args args = {
        .usage = "parley message why (--from USER --at TIME | --chat CHAT --seq N) [options]",
        .about = "Explains whether a sender's messages within 5 minutes of TIME have reached each recipient. Prints no "
                 "message text. Exits with status 1 if the result is incomplete.",
        .options = options,
        .words = &action,
        .words_min = 1,
        .words_max = 1
    };
    int status;
    cmd_message_question question;
    if (cmd_args_parse(&args, argc, argv, &status) < 0) {
        return status;
    }
    if (strcmp(action, "why") != 0) {
        return cmd_args_fail("unknown action '%s': use why", action);
    }
    if (!cmd_message_question_parse(&typed, "default", &question)) {
        return cmd_args_fail("%s (usage: %s)", question.error, args.usage);
    }
    return explain(dir, &question);
}
