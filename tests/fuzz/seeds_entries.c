/* Seeds for fuzz_log_entry.c that no single request produces: the entries of a leader whose clock jumps, the fields
 * that a leader adds, and notices from other shards. They extend the group of seeds_log_group. */
#include "store/kv/key.h"
#include "store/kv/kv_rows.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/seeds.h"

#define ANN "default/ann"
#define BOB "default/bob"
#define CHAT "default/g:1"
#define CHANNEL "default/g:3"
#define ERA 5
#define START_MS UINT64_C(1700000000000)
#define DAY_MS (UINT64_C(24) * 3600 * 1000)

typedef struct seed_log {
    mesh_buf *out;
    uint64_t stamp;
} seed_log;

static void append(void *arg, const Mesh__Msg *msg)
{
    const seed_log *log = arg;
    mesh_buf entry = { 0 };
    seeds_log_entry(log->stamp, msg, &entry);
    seeds_chunk(log->out, NULL, entry.data, entry.size);
    mesh_buf_fini(&entry);
}

/* Adds the policy `blocks_everywhere`, as a leader does. */
static void append_with_policy(void *log, const Mesh__Msg *msg)
{
    Mesh__Msg form = *msg;
    form.blocks_everywhere = (char *[]){ "default" };
    form.n_blocks_everywhere = 1;
    append(log, &form);
}

static void append_keyed(seed_log *log, Mesh__Msg *msg, char *key)
{
    msg->epoch = 1;
    msg->key = key;
    append_with_policy(log, msg);
}

static void append_to_inbox(seed_log *log, Mesh__Entry *entry, char *to)
{
    Mesh__Recipient recipient = MESH__RECIPIENT__INIT;
    recipient.user = to;
    Mesh__Append body = MESH__APPEND__INIT;
    body.entry = entry;
    body.users = (Mesh__Recipient *[]){ &recipient };
    body.n_users = 1;
    MESH_MSG(msg, APPEND, append, &body);
    append_keyed(log, &msg, to);
}

static seed_log begin(mesh_buf *out)
{
    seed_log log = { out, START_MS };
    Mesh__Genesis genesis = MESH__GENESIS__INIT;
    genesis.era = ERA;
    genesis.cluster = "parley";
    MESH_MSG(msg, GENESIS, genesis, &genesis);
    append(&log, &msg);
    seeds_log_group(append, &log);
    return log;
}

/* ---- trusted time ---- */

static void append_tick(seed_log *log, uint64_t stamp)
{
    Mesh__Tick tick = MESH__TICK__INIT;
    tick.ran_ms = 4 * DAY_MS;
    MESH_MSG(msg, TICK, tick, &tick);
    log->stamp = stamp;
    append(log, &msg);
}

/* Another shard, whose clock has jumped, sends a message and a slot. */
static void append_foreign_times(seed_log *log)
{
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = "default/g:2";
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    entry.sender = BOB;
    entry.seq = entry.count = 1;
    entry.id = (START_MS + 400 * DAY_MS) << 22;
    entry.stored_ms = START_MS;
    append_to_inbox(log, &entry, ANN);
    Mesh__SlotRows rows = MESH__SLOT_ROWS__INIT;
    rows.move = rows.from = 1;
    rows.slot = MESH_SLOTS - 1;
    rows.last = rows.jumped = true;
    rows.trusted_ms = rows.accepted_ms = START_MS;
    MESH_MSG(msg, SLOT_ROWS, slot_rows, &rows);
    append(log, &msg);
}

static void put_clock_jumps(mesh_buf *out)
{
    seed_log log = begin(out);
    append_tick(&log, START_MS);
    append_tick(&log, START_MS + 400 * DAY_MS);
    seeds_log_thread(append, &log);
    append_tick(&log, START_MS + 404 * DAY_MS);
    append_tick(&log, START_MS - 400 * DAY_MS);
    append_foreign_times(&log);
    seeds_put_buf(out);
}

/* ---- notices and the leader's own entries ---- */

static void append_notice(seed_log *log, Mesh__Marks *marks)
{
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.marks = &marks;
    entry.n_marks = 1;
    append_to_inbox(log, &entry, marks->to);
}

static void append_notices(seed_log *log)
{
    Mesh__Marks to_user = MESH__MARKS__INIT, to_chat = MESH__MARKS__INIT;
    to_user.to = to_chat.user = BOB;
    to_user.chat = to_chat.to = CHAT;
    to_user.cleared_seq = 1;
    to_user.clears_history = true;
    to_user.voted_seq = 1;
    to_chat.guest_version = 1;
    append_notice(log, &to_user);
    append_notice(log, &to_chat);
    to_user.undelivered_seq = to_chat.undelivered_seq = 2;
    to_user.undelivered_thread = 1;
    append_notice(log, &to_user);
    append_notice(log, &to_chat);
}

static void append_former_notices(seed_log *log)
{
    Mesh__FormerStep step = MESH__FORMER_STEP__INIT;
    Mesh__Marks to_user = MESH__MARKS__INIT, to_chat = MESH__MARKS__INIT;
    to_user.to = BOB;
    to_user.chat = to_chat.to = CHAT;
    to_user.cleared_seq = 1;
    to_user.clears_history = to_user.former = true;
    append_notice(log, &to_user);
    to_user.converted_ms = step.converted_ms = START_MS;
    append_notice(log, &to_user);
    step.after = ANN;
    to_chat.former_step = &step;
    append_notice(log, &to_chat);
    step.cleared_seq = 1;
    append_notice(log, &to_chat);
    to_chat.former_step = NULL;
    to_chat.succession = true;
    append_notice(log, &to_chat);
}

static void append_handover(seed_log *log)
{
    Mesh__Handover handover = MESH__HANDOVER__INIT;
    Mesh__Marks to_user = MESH__MARKS__INIT, to_chat = MESH__MARKS__INIT;
    handover.erasure = START_MS;
    to_user.to = to_chat.user = BOB;
    to_user.chat = to_chat.to = CHAT;
    to_user.handover = to_chat.handover = &handover;
    append_notice(log, &to_chat);
    append_notice(log, &to_user);
    handover.has_owner = true;
    append_notice(log, &to_chat);
}

static void append_progress(seed_log *log)
{
    store_key key;
    store_key_chat(&key, 1, CHAT);
    Mesh__TenantIndexFill fill = MESH__TENANT_INDEX_FILL__INIT;
    fill.next = (ProtobufCBinaryData){ key.size, key.data };
    fill.rows = &fill.next;
    fill.n_rows = 1;
    MESH_MSG(fills, TENANT_INDEX_FILL, tenant_index_fill, &fill);
    append(log, &fills);
    Mesh__SearchCheckpoint checkpoint = MESH__SEARCH_CHECKPOINT__INIT;
    checkpoint.pass_chat = CHAT;
    checkpoint.finished = (uint64_t[]){ 3 };
    checkpoint.n_finished = 1;
    MESH_MSG(saves, SEARCH_CHECKPOINT, search_checkpoint, &checkpoint);
    append(log, &saves);
}

static void append_edit(seed_log *log, Mesh__EditOp op, char *member)
{
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.user = ANN;
    edit.chat = CHAT;
    edit.client_msg_id = member != NULL ? "other" : "own";
    edit.op = op;
    edit.members = &member;
    edit.n_members = member != NULL;
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &edit);
    msg.encrypted_members = 300;
    msg.guests_inherit_last = true;
    append_keyed(log, &msg, CHAT);
}

/* The user has blocked the author of the overdue message, so the chat looks for another one. */
static void append_search(seed_log *log)
{
    Mesh__OverdueRange range = MESH__OVERDUE_RANGE__INIT;
    range.first_seq = 1;
    range.last_seq = 2;
    range.search = true;
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = CHAT;
    marks.user = BOB;
    marks.author = "default/cyd";
    marks.undelivered_seq = range.last_seq;
    marks.overdue = &range;
    append_notice(log, &marks);
}

static void append_overdue(seed_log *log)
{
    Mesh__HookMissed missed = MESH__HOOK_MISSED__INIT;
    missed.chat = CHAT;
    MESH_MSG(msg, HOOK_MISSED, hook_missed, &missed);
    seeds_log_thread(append, log);
    log->stamp += DAY_MS;
    append_keyed(log, &msg, CHAT);
}

/* The leader has found that the user has hidden the message, and has called no webhook. */
static void append_withdrawn(seed_log *log)
{
    Mesh__HookNews news = MESH__HOOK_NEWS__INIT;
    news.kind = MESH__HOOK_KIND__HOOK_UNDELIVERED;
    news.user = BOB;
    news.seq = 9;
    news.withdrawn = true;
    Mesh__HookDone done = MESH__HOOK_DONE__INIT;
    done.chat = CHAT;
    done.hook = "late";
    done.news = (Mesh__HookNews *[]){ &news };
    done.n_news = 1;
    MESH_MSG(msg, HOOK_DONE, hook_done, &done);
    append_keyed(log, &msg, CHAT);
}

static void put_internal_entries(mesh_buf *out)
{
    seed_log log = begin(out);
    Mesh__Hook hook = MESH__HOOK__INIT;
    hook.name = "late";
    hook.kinds = 1u << MESH__HOOK_KIND__HOOK_UNDELIVERED;
    hook.undelivered_s = 60;
    hook.undelivered_threads = true;
    Mesh__Hooks hooks = MESH__HOOKS__INIT;
    hooks.hooks = (Mesh__Hook *[]){ &hook };
    hooks.n_hooks = 1;
    MESH_MSG(msg, HOOKS, hooks, &hooks);
    append(&log, &msg);
    append_search(&log);
    append_notices(&log);
    append_former_notices(&log);
    append_handover(&log);
    append_overdue(&log);
    append_withdrawn(&log);
    append_edit(&log, MESH__EDIT_OP__EDIT_ADD, "default/cyd");
    append_edit(&log, MESH__EDIT_OP__EDIT_LEAVE, NULL);
    append_progress(&log);
    seeds_put_buf(out);
}

/* ---- blocks and bans ---- */

static void append_block(seed_log *log)
{
    Mesh__StateSet block = MESH__STATE_SET__INIT;
    block.user = ANN;
    block.op = MESH__STATE_OP__STATE_BLOCK;
    block.person = BOB;
    block.number = 1;
    MESH_MSG(msg, STATE_SET, state_set, &block);
    append_keyed(log, &msg, ANN);
}

static void append_cleanup(seed_log *log)
{
    Mesh__UserBan ban = MESH__USER_BAN__INIT;
    ban.delete_messages = ban.unlist = true;
    ban.by = ANN;
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    revoke.user = BOB;
    revoke.ban = &ban;
    MESH_MSG(msg, REVOKE, revoke, &revoke);
    append_keyed(log, &msg, BOB);

    Mesh__BanCleanup lane = MESH__BAN_CLEANUP__INIT;
    lane.until_ms = START_MS + DAY_MS;
    lane.by = ANN;
    lane.unlist = true;
    lane.after = CHAT;
    lane.step_id = 1;
    Mesh__Erasing deletion = MESH__ERASING__INIT;
    deletion.number = 1;
    deletion.by = ANN;
    Mesh__Marks to_chat = MESH__MARKS__INIT, to_user = MESH__MARKS__INIT;
    to_chat.to = CHAT;
    to_chat.user = to_user.to = BOB;
    to_chat.erasing = &deletion;
    to_chat.cleanup = to_user.cleanup = &lane;
    append_notice(log, &to_chat);
    append_notice(log, &to_user);
}

static void put_abuse(mesh_buf *out)
{
    seed_log log = begin(out);
    append_block(&log);
    seeds_log_thread(append_with_policy, &log);
    Mesh__Entry mention = MESH__ENTRY__INIT;
    mention.chat = "default/g:2";
    mention.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    mention.sender = BOB;
    mention.seq = mention.count = mention.id = 1;
    mention.mentions = (char *[]){ ANN };
    mention.n_mentions = 1;
    append_to_inbox(&log, &mention, ANN);
    Mesh__Marks to_chat = MESH__MARKS__INIT;
    to_chat.to = CHAT;
    to_chat.user = ANN;
    to_chat.author = BOB;
    to_chat.wants_notice = true;
    append_notice(&log, &to_chat);
    append_cleanup(&log);
    seeds_put_buf(out);
}

/* ---- the webhook event `versions` ---- */

static void append_text(seed_log *log, char *user, char *chat, char *id, char *mention)
{
    Mesh__Send send = MESH__SEND__INIT;
    send.user = user;
    send.chat = chat;
    send.client_msg_id = id;
    send.content_type = "text/plain";
    send.body = (ProtobufCBinaryData){ 2, (uint8_t *)"hi" };
    send.mentions = &mention;
    send.n_mentions = mention != NULL;
    MESH_MSG(msg, SEND_MORE, send_more, &send);
    append_keyed(log, &msg, chat);
}

static void append_stream(seed_log *log, char *id)
{
    Mesh__Send send = MESH__SEND__INIT;
    send.user = ANN;
    send.chat = CHAT;
    send.client_msg_id = id;
    send.content_type = "text/plain";
    send.metadata = "{\"a\":1}";
    send.stream = true;
    MESH_MSG(msg, SEND_MORE, send_more, &send);
    append_keyed(log, &msg, CHAT);
}

static void append_hook_done(seed_log *log, uint64_t upto)
{
    Mesh__HookDone done = MESH__HOOK_DONE__INIT;
    done.chat = CHAT;
    done.hook = "journal";
    done.upto = upto;
    done.expires_copies = upto == 0;
    MESH_MSG(msg, HOOK_DONE, hook_done, &done);
    append_keyed(log, &msg, CHAT);
}

static void append_chat_deletion(seed_log *log)
{
    Mesh__ChatDelete deletion = MESH__CHAT_DELETE__INIT;
    deletion.user = ANN;
    deletion.chat = CHAT;
    deletion.client_msg_id = "d";
    MESH_MSG(msg, CHAT_DELETE, chat_delete, &deletion);
    append_keyed(log, &msg, CHAT);
}

static void append_erasure(seed_log *log, char *user)
{
    Mesh__Erasing erasing = MESH__ERASING__INIT;
    erasing.number = 1;
    Mesh__Marks erasure = MESH__MARKS__INIT;
    erasure.to = CHAT;
    erasure.user = user;
    erasure.erasing = &erasing;
    append_notice(log, &erasure);
}

static void put_versions(mesh_buf *out)
{
    seed_log log = begin(out);
    Mesh__Hook hook = MESH__HOOK__INIT;
    hook.name = "journal";
    hook.kinds = 1u << MESH__HOOK_KIND__HOOK_VERSIONS;
    Mesh__Hooks hooks = MESH__HOOKS__INIT;
    hooks.hooks = (Mesh__Hook *[]){ &hook };
    hooks.n_hooks = 1;
    MESH_MSG(msg, HOOKS, hooks, &hooks);
    append(&log, &msg);
    seeds_log_thread(append_with_policy, &log);
    append_hook_done(&log, 3);
    append_text(&log, BOB, CHAT, "erased", ANN);
    append_text(&log, ANN, CHAT, "mention", BOB);
    append_erasure(&log, BOB); /* leaves a gap */
    append_stream(&log, "s");
    append_chat_deletion(&log);
    append_erasure(&log, BOB);
    log.stamp += 8 * DAY_MS;
    append_hook_done(&log, 0);
    seeds_put_buf(out);
}

/* ---- forwards of an erased user's messages ---- */

static void put_forwards(mesh_buf *out)
{
    seed_log log = begin(out);
    Mesh__ForwardNotice forward = MESH__FORWARD_NOTICE__INIT;
    forward.seq = 2;
    Mesh__Marks notice = MESH__MARKS__INIT;
    notice.to = BOB;
    notice.chat = CHAT;
    notice.forward = &forward;
    append_notice(&log, &notice);
    Mesh__ForwardRange range = MESH__FORWARD_RANGE__INIT;
    range.first_seq = range.last_seq = forward.seq;
    Mesh__Erasing erasing = MESH__ERASING__INIT;
    erasing.number = 1;
    erasing.forwards = &range;
    Mesh__Marks visit = MESH__MARKS__INIT;
    visit.to = CHAT;
    visit.user = BOB;
    visit.erasing = &erasing;
    append_notice(&log, &visit);
    seeds_put_buf(out);
}

/* ---- a channel's earlier posts ---- */

static void append_channel(seed_log *log)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.user = ANN;
    create.chat = CHANNEL;
    create.client_msg_id = create.name = "news";
    create.members = (char *[]){ BOB };
    create.n_members = 1;
    create.channel = true;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    append_keyed(log, &msg, CHANNEL);
    append_text(log, ANN, CHANNEL, "post", NULL);
}

static void put_earlier_posts(mesh_buf *out)
{
    seed_log log = begin(out);
    append_channel(&log);
    Mesh__ChannelPass pass = MESH__CHANNEL_PASS__INIT;
    pass.chat = CHANNEL;
    pass.limit = 10;
    pass.skipped = (char *[]){ "default/cyd" };
    pass.n_skipped = 1;
    MESH_MSG(msg, CHANNEL_PASS, channel_pass, &pass);
    append_keyed(&log, &msg, CHANNEL);
    Mesh__EarlierPosts range = MESH__EARLIER_POSTS__INIT;
    range.last_announcement_seq = range.last_post_seq = 2;
    Mesh__Marks reply = MESH__MARKS__INIT;
    reply.to = CHANNEL;
    reply.user = BOB;
    reply.author = "default/cyd";
    reply.wants_notice = true;
    reply.earlier_posts = &range;
    append_notice(&log, &reply);
    seeds_put_buf(out);
}

/* ---- reconciliation with a shard that has lost entries ---- */

static void append_step(seed_log *log, Mesh__ReconcilePhase phase, Mesh__ReconcileItem **items, size_t n)
{
    Mesh__ReconcileStep step = MESH__RECONCILE_STEP__INIT;
    step.generation = step.shard = 1;
    step.phase = phase;
    step.items = items;
    step.n_items = n;
    MESH_MSG(msg, RECONCILE_STEP, reconcile_step, &step);
    append(log, &msg);
}

static void put_reconciliation(mesh_buf *out)
{
    Mesh__InboxEnd inbox = MESH__INBOX_END__INIT;
    Mesh__ChatEnd shorter = MESH__CHAT_END__INIT, lost = MESH__CHAT_END__INIT;
    shorter.last_seq = shorter.readable_seq = shorter.count = shorter.read_limit = 1;
    Mesh__ReconcileItem group = MESH__RECONCILE_ITEM__INIT;
    group.user = BOB;
    group.chat = CHAT;
    group.seq = 2;
    group.inbox_end = &inbox;
    group.chat_end = &shorter;
    Mesh__ReconcileItem channel = group, block = group;
    channel.chat = CHANNEL;
    channel.chat_end = &lost;
    Mesh__ReconcileItem absent = group;
    absent.user = ANN;
    absent.chat_end = &lost;
    block.user = ANN;
    block.person = BOB;
    Mesh__ReconcileItem *items[] = { &group, &channel, &absent, &block };

    seed_log log = begin(out);
    seeds_log_thread(append, &log);
    append_channel(&log);
    append_block(&log);
    for (Mesh__ReconcilePhase phase = 0; phase < MESH__RECONCILE_PHASE__RECONCILE_FINISHED; phase++) {
        const bool has_items =
            phase > MESH__RECONCILE_PHASE__RECONCILE_WAITING && phase != MESH__RECONCILE_PHASE__RECONCILE_RENEWAL;
        append_step(&log, phase, items, has_items ? sizeof items / sizeof *items : 0);
    }
    Mesh__Done done = MESH__DONE__INIT;
    MESH_MSG(msg, RECOVERY_DONE, recovery_done, &done);
    append(&log, &msg);
    seeds_put_buf(out);
}

/* ---- the backoff of push notifications ---- */

static void append_push_device(seed_log *log)
{
    Mesh__Attach attach = MESH__ATTACH__INIT;
    Mesh__PushTarget target = MESH__PUSH_TARGET__INIT;
    Mesh__PushSet set = MESH__PUSH_SET__INIT;
    attach.user = set.user = BOB;
    attach.device = set.device = "phone";
    attach.session = 1;
    attach.fresh = true;
    attach.edge = "edge1";
    target.platform = MESH__PUSH_PLATFORM__PUSH_FCM;
    target.token = "token";
    set.target = &target;
    MESH_MSG(logs_in, ATTACH, attach, &attach);
    MESH_MSG(registers, PUSH_SET, push_set, &set);
    append_keyed(log, &logs_in, BOB);
    append_keyed(log, &registers, BOB);
}

static void put_push_failures(mesh_buf *out)
{
    seed_log log = begin(out);
    append_push_device(&log);
    append_text(&log, ANN, CHAT, "m", NULL);
    Mesh__PushFate fate = MESH__PUSH_FATE__INIT;
    fate.device = "phone";
    fate.number = 1;
    fate.verdict = MESH__PUSH_VERDICT__PUSH_HELD;
    fate.until_ms = START_MS + DAY_MS;
    fate.failed = fate.until_new_message = true;
    Mesh__PushFates fates = MESH__PUSH_FATES__INIT;
    fates.user = BOB;
    fates.era = ERA;
    fates.upto = 3;
    fates.fates = (Mesh__PushFate *[]){ &fate };
    fates.n_fates = 1;
    MESH_MSG(msg, PUSH_FATES, push_fates, &fates);
    append_keyed(&log, &msg, BOB);
    seeds_put_buf(out);
}

/* ---- retention periods, and the archive's mark ---- */

static void put_periods(mesh_buf *out)
{
    Mesh__RetentionSet set = MESH__RETENTION_SET__INIT;
    Mesh__OwnerCheck check = MESH__OWNER_CHECK__INIT;
    Mesh__RetentionApply apply = MESH__RETENTION_APPLY__INIT;
    Mesh__ArchiveMark mark = MESH__ARCHIVE_MARK__INIT;
    MESH_MSG(of_messages, RETENTION_SET, retention_set, &set);
    MESH_MSG(of_files, OWNER_CHECK, owner_check, &check);
    MESH_MSG(ends_wait, RETENTION_APPLY, retention_apply, &apply);
    MESH_MSG(marks, ARCHIVE_MARK, archive_mark, &mark);
    check.store = MESH__OWNER_STORE__OWNER_MEDIA;
    check.value = 1;
    seed_log log = begin(out);
    for (uint32_t days = 2; days > 0; days--) {
        set.is_first = days == 2;
        set.days = check.keep_days = apply.days = days;
        append(&log, &of_messages);
        append(&log, &of_files);
    }
    append(&log, &ends_wait);
    append(&log, &marks);
    seeds_put_buf(out);
}

/* ---- repairs ---- */

static void append_repair(seed_log *log, store_key *key, char *owner)
{
    Mesh__RowRepair repair = MESH__ROW_REPAIR__INIT;
    repair.key = (ProtobufCBinaryData){ key->size, key->data };
    MESH_MSG(msg, ROW_REPAIR, row_repair, &repair);
    append_keyed(log, &msg, owner);
}

static void put_repairs(mesh_buf *out)
{
    const mesh_hash_key *hash_key = mesh_conf_hash_key(fuzz_conf_nodes());
    seed_log log = begin(out);
    store_key key;
    store_key_totals(&key, mesh_id_slot(hash_key, ANN), ANN);
    append_repair(&log, &key, ANN);
    store_key_search_filter(&key, mesh_id_slot(hash_key, CHAT), CHAT, 1);
    append_repair(&log, &key, CHAT);
    seeds_put_buf(out);
}

/* ---- moving slots ---- */

/* The source changes its era during the move, so the shard deletes the rows that it has received. */
static void put_discarded_slot(mesh_buf *out)
{
    seed_log log = begin(out);
    Mesh__SlotRows part = MESH__SLOT_ROWS__INIT;
    part.era = part.move = part.from = 1;
    part.slot = MESH_SLOTS - 1;
    part.online = true;
    store_key key;
    store_key_user(&key, (mesh_slot)part.slot, "demo/dan");
    mesh_buf rows = { 0 };
    store_kv_rows_put(&rows, store_key_slice(&key), (mesh_slice){ key.data, 0 });
    part.rows = (ProtobufCBinaryData){ rows.size, rows.data };
    MESH_MSG(msg, SLOT_ROWS, slot_rows, &part);
    append(&log, &msg);
    part.era++;
    append(&log, &msg);
    append(&log, &msg);
    mesh_buf_fini(&rows);
    seeds_put_buf(out);
}

void seeds_entries(mesh_buf *out)
{
    put_clock_jumps(out);
    put_internal_entries(out);
    put_discarded_slot(out);
    put_abuse(out);
    put_repairs(out);
    put_versions(out);
    put_forwards(out);
    put_earlier_posts(out);
    put_reconciliation(out);
    put_periods(out);
    put_push_failures(out);
}
