/* Validates the options of a message lookup. The errors name no flags, because the console shows them too. */
#include "command/operator/message_question.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/point_in_time.h"

static bool parse_id(cmd_message_question *q, const char *what, const char *text, mesh_qid *id)
{
    if (text[0] == '\0') {
        return true;
    }
    const bool has_tenant = mesh_qid_valid(text);
    if (has_tenant && !mesh_tenant_matches(q->tenant, text)) {
        snprintf(q->error, sizeof q->error, "the %s must be in the same tenant, %s", what, q->tenant);
        return false;
    }
    if (mesh_qid_make(q->tenant, has_tenant ? mesh_qid_bare(text) : text, id) != MESH_OK ||
        (id == &q->chat && !mesh_qid_chat_valid(id->s))) {
        snprintf(q->error, sizeof q->error, "the %s must be a valid ID or TENANT/ID", what);
        return false;
    }
    return true;
}

static bool parse_seq(cmd_message_question *q, const char *text)
{
    errno = 0;
    q->seq = strtoull(text, NULL, 10);
    if (text[strspn(text, "0123456789")] != '\0' || errno != 0 || q->seq == 0) {
        snprintf(q->error, sizeof q->error, "the seq must be a positive integer");
        return false;
    }
    return true;
}

bool cmd_message_question_parse(const cmd_message_options *options, const char *tenant, cmd_message_question *question)
{
    *question = (cmd_message_question){ 0 };
    const bool has_from = options->from[0] != '\0', has_at = options->at[0] != '\0', has_seq = options->seq[0] != '\0';
    const bool by_time = has_from && has_at && !has_seq;
    const bool by_seq = has_seq && options->chat[0] != '\0' && !has_from && !has_at;
    if (!by_time && !by_seq) {
        snprintf(question->error, sizeof question->error, "give either a sender and a time, or a chat and a seq");
        return false;
    }
    const char *const ids[] = { options->to, options->chat, options->from };
    for (size_t i = 0; i < sizeof ids / sizeof *ids; i++) {
        if (mesh_qid_valid(ids[i])) {
            tenant = ids[i];
        }
    }
    snprintf(question->tenant, sizeof question->tenant, "%.*s", (int)strcspn(tenant, "/"), tenant);
    if (!parse_id(question, "sender", options->from, &question->from) ||
        !parse_id(question, "chat", options->chat, &question->chat) ||
        !parse_id(question, "recipient", options->to, &question->to)) {
        return false;
    }
    if (by_seq) {
        return parse_seq(question, options->seq);
    }
    return cmd_point_in_time_parse(options->at, mesh_clock_now().wall, &question->wall, question->error,
                                   sizeof question->error);
}
