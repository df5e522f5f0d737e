/* Simulated client requests about other users: blocking, message requests, reports, contacts, presence visibility and
 * status. */
#include "tests/simulator/impl.h"

#include <string.h>

static char *borrowed(const char *text)
{
    return (char *)(uintptr_t)text;
}

sim_op *sim_block(sim_client *c, const char *user, bool on)
{
    Client__Block block = CLIENT__BLOCK__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    block.user = borrowed(user);
    block.off = !on;
    request.body_case = CLIENT__REQUEST__BODY_BLOCK;
    request.block = &block;
    return sim_ask(c, &request, true);
}

sim_op *sim_chat_answer(sim_client *c, const char *chat, bool accept)
{
    Client__ChatAnswer answer = CLIENT__CHAT_ANSWER__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    answer.chat = borrowed(chat);
    answer.verdict = accept ? CLIENT__CHAT_VERDICT__CHAT_VERDICT_ACCEPT : CLIENT__CHAT_VERDICT__CHAT_VERDICT_DECLINE;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_ANSWER;
    request.chat_answer = &answer;
    return sim_ask(c, &request, true);
}

sim_op *sim_report(sim_client *c, const char *chat, uint64_t seq, const char *reason)
{
    Client__Report report = CLIENT__REPORT__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    report.chat = borrowed(chat);
    report.seq = seq;
    report.reason = borrowed(reason);
    request.body_case = CLIENT__REQUEST__BODY_REPORT;
    request.report = &report;
    return sim_ask(c, &request, true);
}

sim_op *sim_contact(sim_client *c, const char *user, bool on)
{
    Client__ContactAdd add = CLIENT__CONTACT_ADD__INIT;
    Client__ContactRemove remove = CLIENT__CONTACT_REMOVE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    if (on) {
        add.user = borrowed(user);
        request.body_case = CLIENT__REQUEST__BODY_CONTACT_ADD;
        request.contact_add = &add;
    } else {
        remove.user = borrowed(user);
        request.body_case = CLIENT__REQUEST__BODY_CONTACT_REMOVE;
        request.contact_remove = &remove;
    }
    return sim_ask(c, &request, true);
}

sim_op *sim_audience(sim_client *c, Client__Circle online, Client__Circle last_seen, const char *except)
{
    Client__Shown one = CLIENT__SHOWN__INIT, other = CLIENT__SHOWN__INIT;
    Client__Audience audience = CLIENT__AUDIENCE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    char *named = borrowed(except);
    one.to = online;
    other.to = last_seen;
    one.except = &named;
    one.n_except = except != NULL ? 1 : 0;
    audience.online = &one;
    audience.last_seen = &other;
    request.body_case = CLIENT__REQUEST__BODY_AUDIENCE;
    request.audience = &audience;
    return sim_ask(c, &request, true);
}

sim_op *sim_status(sim_client *c, Client__StatusShow show, const char *text, uint64_t until_ms)
{
    Client__Status status = CLIENT__STATUS__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    status.show = show;
    status.text = borrowed(text);
    status.until_ms = until_ms;
    request.body_case = CLIENT__REQUEST__BODY_STATUS;
    request.status = &status;
    return sim_ask(c, &request, true);
}
