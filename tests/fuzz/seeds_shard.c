/* Seeds for fuzz_shard.c, and for the other nodes' copies of the tenant table. */
#include "mesh/msg/tenant_table.h"
#include "store.pb-c.h"
#include "store/apply/message_types.h"
#include "store/kv/key.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/seeds.h"
#include "tests/fuzz/shard.h"

#define ANN "default/ann"
#define BOB "default/bob"
#define CHAT "default/g:1" /* of seeds_log_group */
#define CHANNEL "default/g:2"

static void chunk_step(mesh_buf *out, fuzz_shard_step step, mesh_slice data)
{
    const char head = (char)step;
    seeds_chunk(out, &head, data.data, data.size);
}

/* A seed restarts before it replaces any row, because the target then no longer requires the store to start. */
static void chunk_restart(mesh_buf *out)
{
    chunk_step(out, FUZZ_SHARD_RESTART, fuzz_slice(""));
}

static void chunk_packed(mesh_buf *out, fuzz_shard_step step, const void *message)
{
    mesh_buf packed = { 0 };
    mesh_wire_pack(message, &packed);
    chunk_step(out, step, mesh_buf_slice(&packed));
    mesh_buf_fini(&packed);
}

static void from_router(void *out, const Mesh__Msg *msg)
{
    chunk_packed(out, FUZZ_SHARD_ROUTER, msg);
}

static void from_operator(mesh_buf *out, Mesh__Msg *msg, char *key)
{
    msg->corr = 11;
    msg->key = key;
    chunk_packed(out, FUZZ_SHARD_OPERATOR, msg);
}

static void begin_shard_0(mesh_buf *out)
{
    Mesh__Lease lease = MESH__LEASE__INIT;
    lease.router = "router1";
    lease.boot = 7;
    lease.level = STORE_GROUP_LEVEL;
    MESH_MSG(msg, LEASE, lease, &lease);
    mesh_buf_put(out, "\0", 1);
    from_router(out, &msg);
}

/* ---- the tenant table ---- */

typedef struct table_change {
    Mesh__TenantSet set;
    Mesh__TenantPull *pull; /* from an empty table */
    Mesh__TenantDiff *diff;
} table_change;

static table_change change_table(mesh_arena *arena)
{
    table_change change = { .set = MESH__TENANT_SET__INIT };
    change.set.name = "org-1";
    change.set.plan = "pro";
    change.set.has_plan = true;
    change.set.suspended = MESH__SWITCH__SWITCH_ON;
    mesh_tenant_table *table = mesh_tenant_table_new(mesh_conf_hash_key(fuzz_conf_nodes()));
    change.pull = mesh_tenant_table_pull(table, arena);
    uint32_t bucket;
    fuzz_must(mesh_tenant_table_set(table, &change.set, &bucket));
    mesh_tenant_table_set_version(table, 1, 1);
    change.diff = mesh_tenant_table_diff(table, change.pull, arena);
    mesh_tenant_table_destroy(&table);
    return change;
}

void seeds_tenant_sync(mesh_buf *out, const char *head)
{
    mesh_arena *arena = mesh_arena_new();
    const table_change change = change_table(arena);
    Mesh__RingNode router = MESH__RING_NODE__INIT;
    router.name = "router1";
    router.boot = 7;
    Mesh__Ring ring = MESH__RING__INIT;
    ring.level = STORE_GROUP_LEVEL;
    ring.routers = (Mesh__RingNode *[]){ &router };
    ring.n_routers = 1;
    ring.tenants = change.diff->version;
    MESH_MSG(announcement, RING, ring, &ring);
    MESH_MSG(diff, TENANT_DIFF, tenant_diff, change.diff);
    ring.epoch = announcement.epoch = diff.epoch = 1;
    seeds_chunk_msg(out, head, &announcement);
    seeds_chunk_msg(out, head, &diff);
    seeds_chunk_msg(out, head, &announcement);
    mesh_arena_destroy(&arena);
}

static void put_table_owner(table_change *change, mesh_buf *out)
{
    Mesh__TenantRow row = MESH__TENANT_ROW__INIT;
    row.name = change->set.name;
    MESH_MSG(set, TENANT_SET, tenant_set, &change->set);
    MESH_MSG(get, TENANT_GET, tenant_get, &row);
    begin_shard_0(out);
    from_operator(out, &set, "");
    chunk_restart(out);
    chunk_packed(out, FUZZ_SHARD_TENANT_VERSION, change->diff->version);
    chunk_packed(out, FUZZ_SHARD_TENANT_BUCKET, change->diff->buckets[0]);
    from_operator(out, &get, "");
    from_operator(out, &set, "");
    chunk_step(out, FUZZ_SHARD_LOW_DISK, fuzz_slice(""));
    from_operator(out, &set, "");
    chunk_step(out, FUZZ_SHARD_TENANT_BUCKET, fuzz_slice("damaged"));
    chunk_restart(out);
    seeds_put_buf(out);
}

/* The digests would attract most mutations, so they are in seeds of their own. */
static void put_pull(const table_change *change, mesh_buf *out, const char *head)
{
    MESH_MSG(pull, TENANT_PULL, tenant_pull, change->pull);
    pull.epoch = 1;
    seeds_chunk_msg(out, head, &pull);
    seeds_put_buf(out);
}

/* ---- the tenant index ---- */

static mesh_qid id_in_slot(mesh_slot slot)
{
    mesh_qid id = { 0 };
    mesh_id_in_slot(mesh_conf_hash_key(fuzz_conf_nodes()), "default/", slot, &id);
    return id;
}

static void chunk_scan(mesh_buf *out, Mesh__ScanTarget target, Mesh__UsageCounts *usage)
{
    mesh_qid key = id_in_slot(0);
    Mesh__DirectoryScan scan = MESH__DIRECTORY_SCAN__INIT;
    scan.tenant = "default/";
    scan.target = target;
    scan.limit = 10;
    scan.usage = usage;
    MESH_MSG(msg, DIRECTORY_SCAN, directory_scan, &scan);
    from_operator(out, &msg, key.s);
}

static void put_index(mesh_buf *out)
{
    Mesh__UserAdd guest = MESH__USER_ADD__INIT;
    guest.user = ANN;
    guest.guest = MESH__SWITCH__SWITCH_ON;
    MESH_MSG(add, USER_ADD, user_add, &guest);
    add.key = guest.user;
    add.corr = add.epoch = 1;
    begin_shard_0(out);
    from_router(out, &add);
    seeds_log_group(from_router, out);
    chunk_restart(out);

    store_key key;
    store_key_listed(&key, mesh_id_slot(mesh_conf_hash_key(fuzz_conf_nodes()), CHAT), CHAT);
    chunk_step(out, FUZZ_SHARD_LISTED_KEY, fuzz_slice(CHAT));
    Mesh__TenantIndexFill fill = MESH__TENANT_INDEX_FILL__INIT;
    fill.next = (ProtobufCBinaryData){ STORE_KEY_SLOT, key.data };
    chunk_packed(out, FUZZ_SHARD_INDEX_FILL, &fill);
    chunk_step(out, FUZZ_SHARD_INDEX_KEY, fuzz_slice("demo/g"));

    Mesh__TenantNames names = MESH__TENANT_NAMES__INIT;
    names.prefix = "d";
    names.after = "da";
    MESH_MSG(list, TENANT_NAMES, tenant_names, &names);
    from_operator(out, &list, CHAT);
    Mesh__UsageCounts usage = MESH__USAGE_COUNTS__INIT;
    chunk_scan(out, MESH__SCAN_TARGET__SCAN_USERS, &usage);
    chunk_scan(out, MESH__SCAN_TARGET__SCAN_LISTED, NULL);
    seeds_put_buf(out);
}

/* ---- the search journal ---- */

static void put_journal(mesh_buf *out)
{
    Store__SearchJournalRow row = STORE__SEARCH_JOURNAL_ROW__INIT;
    row.chats = (char *[]){ CHAT };
    row.first_seqs = (uint64_t[]){ 1 };
    row.n_chats = row.n_first_seqs = 1;
    Mesh__SearchCheckpoint checkpoint = MESH__SEARCH_CHECKPOINT__INIT;
    checkpoint.scope = checkpoint.first_index = 1;
    checkpoint.pass_chat = CHAT;
    begin_shard_0(out);
    seeds_log_group(from_router, out);
    chunk_restart(out);
    chunk_packed(out, FUZZ_SHARD_SEARCH_CHECKPOINT, &checkpoint);
    chunk_step(out, FUZZ_SHARD_WAIT, fuzz_slice("..")); /* the store replaces a checkpoint of another scope */
    checkpoint.scope = 0;
    chunk_packed(out, FUZZ_SHARD_SEARCH_JOURNAL, &row);
    chunk_packed(out, FUZZ_SHARD_SEARCH_CHECKPOINT, &checkpoint);
    chunk_step(out, FUZZ_SHARD_WAIT, fuzz_slice(".............."));
    row.is_partial = true;
    chunk_packed(out, FUZZ_SHARD_SEARCH_JOURNAL, &row);
    chunk_packed(out, FUZZ_SHARD_SEARCH_CHECKPOINT, &checkpoint);
    chunk_step(out, FUZZ_SHARD_WAIT, fuzz_slice(".."));
    chunk_restart(out); /* from the store's own checkpoint */
    seeds_put_buf(out);
}

/* ---- trusted time ---- */

static void put_applied(mesh_buf *out)
{
    const uint64_t start_ms = 1600000000000; /* years before the target's clock */
    Store__TrustedTime time = STORE__TRUSTED_TIME__INIT;
    time.trusted_ms = time.counted_ms = time.accepted_ms = start_ms;
    time.behind_ms = 1;
    time.jumped = true;
    Store__AppliedRow row = STORE__APPLIED_ROW__INIT;
    row.level = STORE_GROUP_LEVEL;
    row.last_id = (2 * start_ms) << 22;
    row.retention_clock_ms = row.untrusted_since_ms = start_ms;
    row.trusted_time = &time;
    begin_shard_0(out);
    chunk_packed(out, FUZZ_SHARD_APPLIED, &row);
    seeds_log_group(from_router, out);
    seeds_put_buf(out);
}

/* ---- reads, which run their predictors ---- */

/* Returns false if the message has no such field. */
static bool set_field(ProtobufCMessage *body, const char *name, ProtobufCType type, const void *value, size_t size)
{
    const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field_by_name(body->descriptor, name);
    if (field == NULL || field->type != type || field->label == PROTOBUF_C_LABEL_REPEATED) {
        return false;
    }
    memcpy((uint8_t *)body + field->offset, value, size);
    return true;
}

static void chunk_if_read(mesh_buf *out, const ProtobufCFieldDescriptor *member, mesh_arena *arena)
{
    Mesh__Msg msg = MESH__MSG__INIT;
    msg.body_case = (Mesh__Msg__BodyCase)member->id;
    if (store_message_type_of(&msg)->kind != STORE_KIND_READ) {
        return;
    }
    const ProtobufCMessageDescriptor *desc = member->descriptor;
    void *body = mesh_arena_alloc(arena, desc->sizeof_message);
    protobuf_c_message_init(desc, body);
    set_field(body, "user", PROTOBUF_C_TYPE_STRING, &(char *){ ANN }, sizeof(char *));
    set_field(body, "limit", PROTOBUF_C_TYPE_UINT32, &(uint32_t){ 10 }, sizeof(uint32_t));
    msg.key = set_field(body, "chat", PROTOBUF_C_TYPE_STRING, &(char *){ CHAT }, sizeof(char *)) ? CHAT : ANN;
    msg.done = body; /* all bodies share one union */
    msg.corr = msg.epoch = 1;
    if (store_message_type_check_fields(&msg)) {
        from_router(out, &msg);
    }
}

static void chunk_keys_query(mesh_buf *out)
{
    Mesh__KeysQuery query = MESH__KEYS_QUERY__INIT;
    Mesh__KeysRequest request = MESH__KEYS_REQUEST__INIT;
    request.body_case = MESH__KEYS_REQUEST__BODY_KEYS_QUERY;
    request.keys_query = &query;
    mesh_buf packed = { 0 };
    mesh_wire_pack(&request, &packed);
    Mesh__Keys keys = MESH__KEYS__INIT;
    MESH_MSG(msg, KEYS_READ, keys_read, &keys);
    msg.key = keys.user = ANN;
    msg.corr = msg.epoch = 1;
    keys.users = &keys.user;
    keys.n_users = 1;
    keys.request = (ProtobufCBinaryData){ packed.size, packed.data };
    from_router(out, &msg);
    mesh_buf_fini(&packed);
}

static void chunk_filtered_chats(mesh_buf *out)
{
    Mesh__ChatFilter filter = MESH__CHAT_FILTER__INIT;
    filter.metadata = "{\"a\":1}";
    Mesh__UserChats list = MESH__USER_CHATS__INIT;
    MESH_MSG(msg, USER_CHATS, user_chats, &list);
    msg.key = list.user = ANN;
    msg.corr = msg.epoch = 1;
    list.limit = 10;
    list.filter = &filter;
    from_router(out, &msg);
}

static void chunk_recipients(mesh_buf *out, char *chat, char *user)
{
    Mesh__DeliveryQuery query = MESH__DELIVERY_QUERY__INIT;
    query.step = MESH__DELIVERY_STEP__DELIVERY_RECIPIENTS;
    query.user = user;
    query.chat = chat;
    query.seq = query.limit = 1;
    MESH_MSG(msg, DELIVERY_QUERY, delivery_query, &query);
    from_operator(out, &msg, chat);
}

static void put_reads(mesh_buf *out, mesh_arena *arena)
{
    begin_shard_0(out);
    seeds_log_group(from_router, out);
    for (unsigned i = 0; i < mesh__msg__descriptor.n_fields; i++) {
        chunk_if_read(out, &mesh__msg__descriptor.fields[i], arena);
    }
    chunk_keys_query(out);
    chunk_recipients(out, CHAT, "default/outsider");
    chunk_restart(out); /* empties the caches */
    chunk_filtered_chats(out);
    seeds_put_buf(out);
}

/* ---- recipients outside a group ---- */

static void chunk_request(mesh_buf *out, Mesh__Msg *msg, char *key)
{
    msg->corr = msg->epoch = 1;
    msg->key = key;
    from_router(out, msg);
}

static void chunk_create(mesh_buf *out, char *chat, char *member)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.user = ANN;
    create.chat = chat;
    create.client_msg_id = "c";
    create.members = &member;
    create.n_members = 1;
    if (mesh_id_is_direct(chat)) {
        create.kind = MESH__CHAT_KIND__CHAT_DIRECT;
    } else {
        create.name = "news";
        create.channel = true;
    }
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    chunk_request(out, &msg, chat);
}

static void put_recipients(mesh_buf *out)
{
    begin_shard_0(out);
    chunk_create(out, CHAT, BOB);
    chunk_recipients(out, CHAT, "");

    mesh_qid direct;
    mesh_id_direct(ANN, BOB, &direct);
    chunk_create(out, direct.s, BOB);
    Mesh__ChatEdit leave = MESH__CHAT_EDIT__INIT;
    leave.user = BOB;
    leave.chat = direct.s;
    leave.client_msg_id = "leave";
    leave.op = MESH__EDIT_OP__EDIT_LEAVE;
    MESH_MSG(msg, CHAT_EDIT, chat_edit, &leave);
    chunk_request(out, &msg, direct.s);
    chunk_recipients(out, direct.s, "");
    seeds_put_buf(out);
}

/* ---- reconciliation ---- */

#define GENERATION 5

static Mesh__Msg status_message(Mesh__RecoveryStatus *status)
{
    mesh__recovery_status__init(status);
    status->from = 1;
    status->epoch = 1;
    status->reconciles = GENERATION;
    status->is_settled = true;
    MESH_MSG(msg, RECOVERY_REPORT, recovery_report, status);
    return msg;
}

/* The user's shard is ahead of the chat. */
static void chunk_query(mesh_buf *out, char *chat, char *user)
{
    Mesh__InboxEnd inbox = MESH__INBOX_END__INIT;
    inbox.last_seq = inbox.read_seq = inbox.read_count = inbox.roster_version = inbox.bans_version = 9;
    Mesh__ReconcileItem item = MESH__RECONCILE_ITEM__INIT;
    item.user = user;
    item.chat = chat;
    item.inbox_end = &inbox;
    Mesh__ReconcileStep step = MESH__RECONCILE_STEP__INIT;
    step.generation = GENERATION;
    step.phase = MESH__RECONCILE_PHASE__RECONCILE_POSITIONS;
    step.items = (Mesh__ReconcileItem *[]){ &item };
    step.n_items = 1;
    MESH_MSG(msg, RECONCILE_QUERY, reconcile_query, &step);
    chunk_request(out, &msg, "");
}

/* The shard keeps a copy of another shard's entry, because the user has a device. */
static void chunk_delivery(mesh_buf *out)
{
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.user = ANN;
    attach.device = "phone";
    attach.session = 1;
    attach.fresh = true;
    attach.edge = "edge1";
    MESH_MSG(logs_in, ATTACH, attach, &attach);
    chunk_request(out, &logs_in, ANN);

    Mesh__Entry entry = MESH__ENTRY__INIT;
    mesh_qid chat = id_in_slot(MESH_SLOTS - 1);
    entry.chat = chat.s;
    entry.kind = MESH__ENTRY_KIND__ENTRY_CREATED;
    entry.sender = BOB;
    entry.seq = entry.count = entry.id = 1;
    entry.name = "room";
    entry.users = (char *[]){ ANN };
    entry.n_users = 1;
    Mesh__Recipient to = MESH__RECIPIENT__INIT;
    to.user = ANN;
    Mesh__Append append = MESH__APPEND__INIT;
    append.entry = &entry;
    append.users = (Mesh__Recipient *[]){ &to };
    append.n_users = 1;
    MESH_MSG(msg, APPEND, append, &append);
    chunk_request(out, &msg, ANN);
}

static void chunk_block(mesh_buf *out)
{
    Mesh__StateSet block = MESH__STATE_SET__INIT;
    block.user = ANN;
    block.op = MESH__STATE_OP__STATE_BLOCK;
    block.person = BOB;
    block.number = 1;
    MESH_MSG(msg, STATE_SET, state_set, &block);
    chunk_request(out, &msg, ANN);
}

/* Shard 0 has been recovered, and the seed sends the reports of shard 1. */
static void put_reconciliation(mesh_buf *out)
{
    mesh_qid direct, subscriber = id_in_slot(0);
    mesh_id_direct(ANN, BOB, &direct);
    begin_shard_0(out);
    seeds_log_group(from_router, out);
    seeds_log_thread(from_router, out);
    chunk_create(out, CHANNEL, subscriber.s);
    chunk_create(out, direct.s, BOB);
    chunk_delivery(out);
    chunk_block(out);
    chunk_restart(out);

    Mesh__Generation generation = MESH__GENERATION__INIT;
    generation.number = generation.id = GENERATION;
    generation.recovery = MESH__RECOVERY_STATE__RECOVERY_PAUSED;
    chunk_packed(out, FUZZ_SHARD_GENERATION, &generation);
    chunk_query(out, CHAT, BOB);
    chunk_query(out, CHANNEL, subscriber.s);
    Mesh__RecoveryStatus status;
    Mesh__Msg report = status_message(&status);
    chunk_request(out, &report, "");
    status.is_done = true;
    chunk_request(out, &report, "");
    for (int i = 0; i < 2; i++) { /* each phase takes a few turns */
        chunk_step(out, FUZZ_SHARD_WAIT, fuzz_slice("................"));
    }
    status.from = 0; /* no router delivers the notices for which the shard's own report waits */
    chunk_request(out, &report, "");
    chunk_step(out, FUZZ_SHARD_WAIT, fuzz_slice("...."));

    Store__ReconciliationRow row = STORE__RECONCILIATION_ROW__INIT;
    row.generation = GENERATION;
    row.phase = MESH__RECONCILE_PHASE__RECONCILE_FOLLOWERS;
    row.after = (ProtobufCBinaryData){ 1, (uint8_t[]){ STORE_TABLE_FOLLOWERS } };
    chunk_packed(out, FUZZ_SHARD_RECONCILIATION, &row);
    chunk_restart(out);
    seeds_put_buf(out);
}

/* ---- retention periods ---- */

static void put_retention(mesh_buf *out)
{
    Mesh__RetentionPeriod period = MESH__RETENTION_PERIOD__INIT;
    period.days = 30;
    period.pending_days = 7;
    period.from_ms = 1700000001000;
    Mesh__RetentionApply apply = MESH__RETENTION_APPLY__INIT;
    apply.days = period.pending_days;
    MESH_MSG(msg, RETENTION_APPLY, retention_apply, &apply);
    begin_shard_0(out);
    seeds_log_group(from_router, out);
    chunk_restart(out);
    chunk_packed(out, FUZZ_SHARD_RETENTION, &period);
    from_operator(out, &msg, "");
    chunk_step(out, FUZZ_SHARD_WAIT, fuzz_slice(".."));
    seeds_put_buf(out);
}

static void chunk_relayed_status(mesh_buf *out)
{
    Mesh__RecoveryStatus status;
    Mesh__Msg msg = status_message(&status);
    msg.body_case = MESH__MSG__BODY_RECOVERY_STATUS;
    msg.corr = msg.epoch = 1;
    seeds_chunk_msg(out, "\3", &msg);
    msg.body_case = MESH__MSG__BODY_RECOVERY_REPORT;
    seeds_chunk_msg(out, "\4", &msg);
}

void seeds_shards(const char *dir, mesh_buf *out)
{
    const char router = FUZZ_SHARD_ROUTER;
    mesh_arena *arena = mesh_arena_new();
    table_change change = change_table(arena);
    seeds_begin(dir, "shard");
    put_table_owner(&change, out);
    begin_shard_0(out);
    put_pull(&change, out, &router);
    mesh_buf_put(out, "\1", 1);
    seeds_tenant_sync(out, &router);
    chunk_restart(out);
    seeds_put_buf(out);
    put_index(out);
    put_journal(out);
    put_reads(out, arena);
    put_applied(out);
    put_recipients(out);
    put_reconciliation(out);
    put_retention(out);

    seeds_begin(dir, "router");
    seeds_skip_to(50);
    seeds_tenant_sync(out, "\1");
    chunk_relayed_status(out);
    seeds_put(out->data, out->size);
    put_pull(&change, out, "\0");
    mesh_arena_destroy(&arena);
}
