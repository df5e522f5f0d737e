/* The reference model's rules for polls. Their votes are counted like other reactions. */
#include "tests/simulator/model.h"

#include <inttypes.h>

#include "tests/simulator/impl.h"

model_poll sim_model_poll(const Client__Poll *poll)
{
    if (!poll) {
        return (model_poll){ 0 };
    }
    return (model_poll){ poll->options, poll->choices ? poll->choices : 1, poll->until_ms };
}

static const char *problem_of_vote(const model_entry *message, size_t voter, const char *reaction)
{
    unsigned votes = 0;
    for (size_t i = 0; i < MODEL_REACTIONS; i++) {
        votes += (message->reacted[i] & MODEL_BIT(voter)) != 0;
    }
    if (message->poll.until_ms == MODEL_POLL_ENDED_MS) {
        return "a vote after the end";
    }
    if (sim_model_reaction(reaction) >= message->poll.options) {
        return "a vote for no option";
    }
    return votes > message->poll.choices ? "one vote too many" : NULL;
}

void sim_model_check_poll_rule(const model *m, const model_chat *chat, uint64_t seq)
{
    const model_entry *entries = chat->entries;
    const Client__Request *r = entries[seq].op->request;
    const char *problem = NULL;
    if (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_EDIT && entries[r->message_edit->seq].poll.options) {
        problem = "an edit of a poll";
    } else if (r->body_case == CLIENT__REQUEST__BODY_MESSAGE_REACT && entries[r->message_react->seq].poll.options) {
        problem = entries[seq].moderated ? "the removal of another user's vote"
                                         : problem_of_vote(&entries[r->message_react->seq], entries[seq].sender,
                                                           r->message_react->reaction);
    }
    if (problem) {
        sim_violation(m->s, "model: %s %" PRIu64 " is %s", chat->id, seq, problem);
    }
}
