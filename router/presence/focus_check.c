/* Verifies with the stores that users who have a chat open are members of it. The number of concurrent checks is
 * limited, so that they do not delay messages.
 *
 * - A member is checked again after ROUTER_FOCUS_VALID_MS.
 * - If the user is not a member, the router drops its record of the open chat (the focus).
 * - If the chat is an unaccepted message request, the check is repeated when the user types, because the request may
 *   have been accepted since the last check. The same goes for a user who may not post, because a mute can end.
 * - A user who is being removed counts as a non-member until the removal completes, and is then checked again. */
#include "router/presence/focus.h"
#include "router/state/message_types.h"
#include "router/upstream/upstream.h"

void router_focus_suspend(router_core *core, router_focus *f)
{
    router_focuses *all = core->focuses;
    if (f->check_state == ROUTER_FOCUS_QUEUED) {
        TAILQ_REMOVE(&all->queue, f, due);
    } else if (f->check_state == ROUTER_FOCUS_ASKED) {
        all->checks[f->check_index].focus = NULL;
    } else if (f->member) {
        TAILQ_REMOVE(&all->confirmed, f, due);
    }
    f->check_state = ROUTER_FOCUS_NONE;
    f->member = false;
}

void router_focus_queue(router_core *core, router_focus *f)
{
    bool member = f->member;
    router_focus_suspend(core, f); /* discard any check in flight: its result would be stale */
    f->member = member;
    f->check_state = ROUTER_FOCUS_QUEUED;
    TAILQ_INSERT_TAIL(&core->focuses->queue, f, due);
}

static void pause_checks(const mesh_turn *turn, router_core *core)
{
    core->focuses->pause_until = turn->now.mono + ROUTER_FOCUS_PAUSE_MS;
}

/* Sends a membership check, using a free entry of router_focuses.checks. */
static void send_check(const mesh_turn *turn, router_core *core, router_focus *f)
{
    router_focuses *all = core->focuses;
    unsigned place = 0;
    while (all->checks[place].open) {
        place++;
    }
    Mesh__Members members = MESH__MEMBERS__INIT;
    members.user = f->user;
    members.chat = f->open_chat->chat;
    /* The check is a request for the member list, which fails for a non-member. The listed members are not needed, so
     * ask for only one. */
    members.limit = 1;
    MESH_MSG(msg, MEMBERS, members, &members);
    msg.key = f->open_chat->chat;
    msg.corr = place + 1;
    if (router_upstream_store(turn, core, ROUTER_FOCUS, &msg, MESH_NO_PEER) == NULL) {
        pause_checks(turn, core);
        return;
    }
    TAILQ_REMOVE(&all->queue, f, due);
    f->check_state = ROUTER_FOCUS_ASKED;
    f->check_index = place;
    all->checks[place].open = true;
    all->checks[place].focus = f;
    all->n_checks++;
}

mesh_ms router_focus_turn(const mesh_turn *turn, router_core *core)
{
    router_focuses *all = core->focuses;
    router_focus *f;
    while ((f = TAILQ_FIRST(&all->confirmed)) != NULL && f->until <= turn->now.mono) {
        router_focus_queue(core, f);
    }
    while (all->n_checks < ROUTER_FOCUS_CHECKS_MAX && turn->now.mono >= all->pause_until &&
           (f = TAILQ_FIRST(&all->queue)) != NULL) {
        f->sessionless ? router_focus_drop(core, f) : send_check(turn, core, f);
    }
    bool paused = !TAILQ_EMPTY(&all->queue) && turn->now.mono < all->pause_until;
    mesh_ms next = paused ? all->pause_until : MESH_NEVER;
    return (f = TAILQ_FIRST(&all->confirmed)) != NULL ? mesh_earlier(next, f->until) : next;
}

static void accept(const mesh_turn *turn, router_core *core, router_focus *f, const Mesh__MemberList *list)
{
    f->silent = list->silent;
    f->read_only = list->read_only;
    if (f->silent || f->read_only) {
        router_focus_stop_typing(core, f);
    }
    f->until = turn->now.mono + ROUTER_FOCUS_VALID_MS;
    TAILQ_INSERT_TAIL(&core->focuses->confirmed, f, due);
    if (!f->member) {
        f->member = true;
        /* If the user started typing before this check finished, publish that now. */
        f->open_chat->typing_version += f->typing_until != 0;
        router_focus_changed(core, f->open_chat);
    }
    router_focus_read_by(core, list->read_by);
}

/* Checks whether the response is a transient error that leaves membership undecided. */
static bool is_temporary(const Mesh__Msg *response)
{
    return response->body_case == MESH__MSG__BODY_FAULT && response->fault->code != FAULT_NOT_FOUND &&
           response->fault->code != FAULT_DENIED && response->fault->code != FAULT_MALFORMED;
}

void router_focus_on_response(const mesh_turn *turn, router_core *core, uint64_t asked, const Mesh__Msg *response)
{
    router_focuses *all = core->focuses;
    router_focus *f = all->checks[asked - 1].focus;
    all->checks[asked - 1].open = false;
    all->checks[asked - 1].focus = NULL;
    all->n_checks--;
    if (f == NULL) {
        return; /* the session closed the chat, or the check was cancelled, before this response */
    }
    f->check_state = ROUTER_FOCUS_NONE;
    /* If the user is a member, let the session receive the chat's typing indicators and read counts. Channels have
     * neither, so a channel's member is treated like a non-member. */
    if (response->body_case == MESH__MSG__BODY_MEMBER_LIST && !response->member_list->channel) {
        accept(turn, core, f, response->member_list);
    } else if (is_temporary(response)) {
        f->check_state = ROUTER_FOCUS_QUEUED;
        TAILQ_INSERT_TAIL(&all->queue, f, due);
        pause_checks(turn, core);
    } else {
        f->member = false;
        router_focus_drop(core, f);
    }
}

static bool is_removed(const Mesh__ChatEdit *edit, const char *user)
{
    if (edit->op != MESH__EDIT_OP__EDIT_REMOVE) {
        return strcmp(edit->user, user) == 0;
    }
    for (size_t i = 0; i < edit->n_members; i++) {
        if (strcmp(edit->members[i], user) == 0) {
            return true;
        }
    }
    return false;
}

static bool changes_who_may_post(const Mesh__ChatEdit *edit)
{
    return edit->op == MESH__EDIT_OP__EDIT_ROLE || (edit->rules != NULL && edit->rules->post != MESH__ROLE__ROLE_NONE);
}

bool router_focus_edit(router_core *core, const Mesh__Msg *msg)
{
    const Mesh__ChatEdit *edit = router_message_types_chat_edit(msg);
    const Mesh__BanSet *set = msg->body_case == MESH__MSG__BODY_BAN_SET ? msg->ban_set : NULL;
    Mesh__ChatEdit removal = MESH__CHAT_EDIT__INIT;
    /* A ban or mute takes effect like a removal. */
    if (set != NULL && set->ban != NULL && !set->off && set->ban_id[0] == '\0') {
        removal.chat = set->chat;
        removal.op = MESH__EDIT_OP__EDIT_REMOVE;
        removal.members = &set->ban->user;
        removal.n_members = 1;
        edit = &removal;
    }
    if (edit == NULL || (edit->op != MESH__EDIT_OP__EDIT_LEAVE && edit->op != MESH__EDIT_OP__EDIT_REMOVE &&
                         edit->op != MESH__EDIT_OP__EDIT_DECLINE)) {
        return set != NULL || (edit != NULL && changes_who_may_post(edit));
    }
    router_open_chat *open_chat = router_focus_find_chat(core, edit->chat);
    for (router_focus *f = open_chat != NULL ? TAILQ_FIRST(&open_chat->focuses) : NULL; f != NULL;
         f = TAILQ_NEXT(f, of_chat)) {
        if (is_removed(edit, f->user)) {
            router_focus_stop_typing(core, f);
            router_focus_suspend(core, f);
        }
    }
    return true;
}

void router_focus_edited(router_core *core, const char *chat)
{
    /* A request to remove members has completed. Recheck the membership of every user who has the chat open, not only
     * of those whose updates were paused for the request. A user may have opened the chat while the removal was in
     * flight, and passed the membership check just before being removed. */
    router_open_chat *open_chat = router_focus_find_chat(core, chat);
    for (router_focus *f = open_chat != NULL ? TAILQ_FIRST(&open_chat->focuses) : NULL; f != NULL;
         f = TAILQ_NEXT(f, of_chat)) {
        router_focus_queue(core, f);
    }
}
