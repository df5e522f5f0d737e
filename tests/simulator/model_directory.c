/* The reference model of the room directory. */
#include "tests/simulator/model.h"

#include "tests/simulator/impl.h"

#define ANSWER_MS 10000

void sim_model_replay_rules(const model *m, model_chat *chat, const Client__ChatRules *rules)
{
    if (rules->join != CLIENT__ACCESS__ACCESS_NONE) {
        chat->open = rules->join == CLIENT__ACCESS__ACCESS_ANYONE;
    }
    if (rules->listed == CLIENT__SWITCH__SWITCH_ON && !chat->open) {
        sim_violation(m->s, "model: the closed chat %s was listed", chat->id);
    }
    if (rules->listed != CLIENT__SWITCH__SWITCH_NONE || !chat->open) {
        chat->listed = rules->listed == CLIENT__SWITCH__SWITCH_ON;
    }
}

static void check_room(const model *m, const Client__ListedChat *room)
{
    const model_chat *chat = sim_model_chat(m, room->chat);
    if (!chat || !chat->listed) {
        sim_violation(m->s, "model: chat.browse shows %s, which is not listed", room->chat);
    } else if (room->member_count != (uint32_t)__builtin_popcount(chat->members)) {
        sim_violation(m->s, "model: chat.browse shows %s with %u members", room->chat, room->member_count);
    }
}

void sim_model_check_directory(const model *m)
{
    size_t shown = 0, due = 0;
    for (size_t i = 0; i < m->n_chats; i++) {
        due += m->chats[i].listed;
    }
    Client__ChatBrowse browse = CLIENT__CHAT_BROWSE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_CHAT_BROWSE;
    request.chat_browse = &browse;
    browse.limit = 2;
    do {
        const sim_op *op = sim_ask(m->connected[0], &request, true);
        if (!SIM_WAIT(m->s, ANSWER_MS, op->state != OP_WAITING) || op->state != OP_DONE) {
            sim_violation(m->s, "model: chat.browse fails with error %u", op->code);
            return;
        }
        const Client__ChatPage *page = op->answer->chat_list;
        for (size_t i = 0; i < page->n_chats; i++) {
            check_room(m, page->chats[i]);
        }
        shown += page->n_chats;
        browse.after = page->next;
    } while (browse.after[0]);
    if (shown != due) {
        sim_violation(m->s, "model: chat.browse shows %zu chats; the model has %zu", shown, due);
    }
}
