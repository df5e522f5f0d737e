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

static void chunk_scan(mesh_buf *out, Mesh__ScanTarget target, Mesh__UsageCounts *usage)
{
    mesh_qid key = { 0 };
    mesh_id_in_slot(mesh_conf_hash_key(fuzz_conf_nodes()), "default/", 0, &key);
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

    seeds_begin(dir, "router");
    seeds_skip_to(50);
    seeds_tenant_sync(out, "\1");
    seeds_put(out->data, out->size);
    put_pull(&change, out, "\0");
    mesh_arena_destroy(&arena);
}
