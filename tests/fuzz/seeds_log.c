/* The requests in the log of a group with a thread, for the targets store, log_entry and archive. */
#include "mesh/msg/invite.h"
#include "tests/fuzz/seeds.h"

#define ANN "default/ann"
#define BOB "default/bob"
#define CHAT "default/g:1"
#define ROOT 2 /* the seq of the thread's first message */

static void put(seeds_visit *visit, void *arg, Mesh__Msg *msg, char *key)
{
    msg->corr = 11;
    msg->epoch = 1;
    msg->key = key;
    visit(arg, msg);
}

static void put_send(seeds_visit *visit, void *arg, char *user, char *id, uint64_t reply_to)
{
    Mesh__Send send = MESH__SEND__INIT;
    send.user = user;
    send.chat = CHAT;
    send.client_msg_id = id;
    send.content_type = "text/plain";
    send.body = (ProtobufCBinaryData){ 2, (uint8_t *)"hi" };
    send.reply_to = reply_to;
    send.thread_only = reply_to != 0;
    MESH_MSG(msg, SEND, send, &send);
    msg.body_case = reply_to != 0 ? MESH__MSG__BODY_SEND_MORE : msg.body_case;
    put(visit, arg, &msg, CHAT);
}

static void put_invite(seeds_visit *visit, void *arg, bool off)
{
    uint8_t hash[MESH_INVITE_HASH] = { 1 };
    Mesh__Invite invite = MESH__INVITE__INIT;
    Mesh__InviteSet set = MESH__INVITE_SET__INIT;
    invite.hash = (ProtobufCBinaryData){ off ? MESH_INVITE_ID : sizeof hash, hash };
    set.user = ANN;
    set.chat = CHAT;
    set.invite = &invite;
    set.off = off;
    MESH_MSG(msg, INVITE_SET, invite_set, &set);
    put(visit, arg, &msg, CHAT);
}

void seeds_log_group(seeds_visit *visit, void *arg)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.user = ANN;
    create.chat = CHAT;
    create.client_msg_id = "c";
    create.name = "room";
    create.members = (char *[]){ BOB };
    create.n_members = 1;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    put(visit, arg, &msg, CHAT);
    put_send(visit, arg, ANN, "root", 0);
    put_invite(visit, arg, false);
}

/* Writes a notice to the follower, and one from the follower's shard to the chat. */
static void put_notices(seeds_visit *visit, void *arg)
{
    Mesh__ThreadState state = MESH__THREAD_STATE__INIT;
    Mesh__ThreadRequest check = MESH__THREAD_REQUEST__INIT;
    Mesh__Marks to_user = MESH__MARKS__INIT, to_chat = MESH__MARKS__INIT;
    state.thread = check.thread = ROOT;
    state.following = true;
    state.last_seq = ROOT + 1;
    state.version = state.unread = 1;
    to_user.to = to_chat.user = ANN;
    to_user.chat = to_chat.to = CHAT;
    to_user.thread_state = &state;
    to_chat.thread_request = &check;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.marks = (Mesh__Marks *[]){ &to_user, &to_chat };
    entry.n_marks = 2;
    Mesh__Recipient user = MESH__RECIPIENT__INIT, chat = MESH__RECIPIENT__INIT;
    user.user = ANN;
    chat.user = CHAT;
    Mesh__Append append = MESH__APPEND__INIT;
    append.entry = &entry;
    append.users = (Mesh__Recipient *[]){ &user, &chat };
    append.n_users = 2;
    MESH_MSG(msg, APPEND, append, &append);
    put(visit, arg, &msg, ANN);
}

static void put_clear(seeds_visit *visit, void *arg, char *user)
{
    Mesh__ChatClear clear = MESH__CHAT_CLEAR__INIT;
    clear.user = user;
    clear.chat = CHAT;
    clear.seq = ROOT + 1;
    MESH_MSG(msg, CHAT_CLEAR, chat_clear, &clear);
    put(visit, arg, &msg, CHAT);
}

void seeds_log_thread(seeds_visit *visit, void *arg)
{
    static const Mesh__ThreadOp ops[] = { MESH__THREAD_OP__THREAD_FOLLOW, MESH__THREAD_OP__THREAD_READ,
                                          MESH__THREAD_OP__THREAD_UNFOLLOW };
    put_send(visit, arg, BOB, "reply", ROOT);
    put_notices(visit, arg);
    put_clear(visit, arg, BOB);
    for (size_t i = 0; i < sizeof ops / sizeof *ops; i++) {
        Mesh__ThreadRequest request = MESH__THREAD_REQUEST__INIT;
        request.user = ANN;
        request.chat = CHAT;
        request.op = ops[i];
        request.thread = ROOT;
        request.seq = ROOT + 1;
        MESH_MSG(msg, THREAD_REQUEST, thread_request, &request);
        put(visit, arg, &msg, CHAT);
    }
}

static void put_user_removals(seeds_visit *visit, void *arg)
{
    Mesh__StateSet block = MESH__STATE_SET__INIT;
    block.user = ANN;
    block.op = MESH__STATE_OP__STATE_BLOCK;
    block.person = BOB;
    block.number = 1;
    MESH_MSG(blocks, STATE_SET, state_set, &block);
    put(visit, arg, &blocks, ANN);
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    revoke.user = BOB;
    MESH_MSG(revokes, REVOKE, revoke, &revoke);
    put(visit, arg, &revokes, BOB);
    Mesh__Erase erase = MESH__ERASE__INIT;
    erase.user = BOB;
    MESH_MSG(erases, ERASE, erase, &erase);
    put(visit, arg, &erases, BOB);
}

void seeds_log_removals(seeds_visit *visit, void *arg)
{
    Mesh__Change change = MESH__CHANGE__INIT;
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    Mesh__Ban ban = MESH__BAN__INIT;
    Mesh__BanSet ban_set = MESH__BAN_SET__INIT;
    Mesh__ChatDelete end = MESH__CHAT_DELETE__INIT;
    change.user = edit.user = ban_set.user = end.user = ANN;
    change.chat = edit.chat = ban_set.chat = end.chat = CHAT;
    change.client_msg_id = "delete";
    change.op = MESH__CHANGE_OP__CHANGE_DELETE;
    change.seq = ROOT;
    edit.client_msg_id = "remove";
    edit.op = MESH__EDIT_OP__EDIT_REMOVE;
    edit.members = (char *[]){ BOB };
    edit.n_members = 1;
    ban.user = BOB;
    ban_set.client_msg_id = "ban";
    ban_set.ban = &ban;
    end.client_msg_id = "end";
    MESH_MSG(deletes, CHANGE, change, &change);
    MESH_MSG(removes, CHAT_EDIT, chat_edit, &edit);
    MESH_MSG(bans, BAN_SET, ban_set, &ban_set);
    MESH_MSG(ends, CHAT_DELETE, chat_delete, &end);
    put_invite(visit, arg, true);
    put(visit, arg, &deletes, CHAT);
    put_clear(visit, arg, ANN);
    put(visit, arg, &removes, CHAT);
    put(visit, arg, &bans, CHAT);
    put(visit, arg, &ends, CHAT);
    put_user_removals(visit, arg);
}

void seeds_log_entry(uint64_t stamp, const Mesh__Msg *msg, mesh_buf *entry)
{
    mesh_buf frame = { 0 };
    mesh_frame_put(&frame, msg);
    mesh_buf_clear(entry);
    mesh_put_u32le(mesh_buf_grow(entry, 4), (uint32_t)stamp);
    mesh_put_u32le(mesh_buf_grow(entry, 4), (uint32_t)(stamp >> 32));
    mesh_buf_put(entry, frame.data, frame.size);
    mesh_buf_fini(&frame);
}
