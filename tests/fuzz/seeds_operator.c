/* Seeds for fuzz_operator.c. */
#include <stdio.h>
#include <string.h>

#include "mesh/base/id.h"
#include "tests/fuzz/seeds.h"

#define SENT_MS 1700000000000

static void begin(mesh_buf *out, const char *command, const char *more_metrics)
{
    mesh_buf metrics = { 0 };
    mesh_buf_printf(&metrics,
                    "parley_store_leader{} 1\nparley_store_open{} 1\nparley_supported_level{} %d\n"
                    "parley_store_cluster_level{} %d\nparley_store_map{first=\"0\",last=\"4095\",shard=\"0\"} 1\n%s",
                    STORE_GROUP_LEVEL, STORE_GROUP_LEVEL, more_metrics);
    seeds_chunk(out, NULL, command, strlen(command));
    seeds_chunk(out, NULL, metrics.data, metrics.size);
    mesh_buf_fini(&metrics);
}

/* ---- `parley message why` ---- */

static void chunk_report(mesh_buf *out, Mesh__DeliveryReport *report)
{
    MESH_MSG(msg, DELIVERY_REPORT, delivery_report, report);
    seeds_chunk_msg(out, NULL, &msg);
}

static void chunk_devices(mesh_buf *out)
{
    static const char sessions[] =
        "[[{\"device\":\"phone\",\"edge\":\"e\",\"state\":\"live\",\"activity\":\"active\"}]]";
    Mesh__DeliveryDevice device = MESH__DELIVERY_DEVICE__INIT;
    Mesh__PushLine line = MESH__PUSH_LINE__INIT;
    Mesh__PushTold push = MESH__PUSH_TOLD__INIT;
    Mesh__DeliveryReport report = MESH__DELIVERY_REPORT__INIT;
    device.device = line.device = "phone";
    device.used_ms = line.at_ms = SENT_MS;
    line.verdict = MESH__PUSH_VERDICT__PUSH_HELD;
    push.lines = (Mesh__PushLine *[]){ &line };
    report.devices = (Mesh__DeliveryDevice *[]){ &device };
    report.n_devices = push.n_lines = 1;
    report.push = &push;
    chunk_report(out, &report);
    seeds_chunk(out, NULL, sessions, strlen(sessions));
}

static void put_search(mesh_buf *out, uint64_t second_message_ms)
{
    Mesh__Entry first = MESH__ENTRY__INIT;
    first.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    first.sender = "default/ann";
    first.seq = 1;
    first.ts_ms = SENT_MS;
    Mesh__Entry second = first;
    second.seq = 2;
    second.ts_ms = second_message_ms;
    Mesh__DeliveryRecipient bob = MESH__DELIVERY_RECIPIENT__INIT;
    bob.user = "default/bob";
    bob.verdict = MESH__DELIVERY_VERDICT__VERDICT_WAITING;
    Mesh__DeliveryReport chats = MESH__DELIVERY_REPORT__INIT, page = MESH__DELIVERY_REPORT__INIT;
    chats.chats = (char *[]){ "default/g" };
    chats.n_chats = 1;
    page.first_seq = 1;
    page.last_seq = 2;
    page.last_ms = SENT_MS;

    begin(out, "w|ann|@1700000000", "");
    chunk_report(out, &chats);
    chunk_report(out, &page);
    page.entries = (Mesh__Entry *[]){ &first, &second };
    page.n_entries = 2;
    chunk_report(out, &page);
    page.recipients = (Mesh__DeliveryRecipient *[]){ &bob };
    page.n_recipients = page.n_entries = 1;
    chunk_report(out, &page);
    chunk_devices(out);
    seeds_put_buf(out);
}

/* ---- tenants ---- */

static void put_tenants(mesh_buf *out)
{
    Mesh__TenantNames names = MESH__TENANT_NAMES__INIT;
    MESH_MSG(msg, TENANT_NAMES, tenant_names, &names);
    names.names = (char *[]){ "org-2", "org-3" };
    names.n_names = 2;
    names.has_more = true;
    begin(out, "t|org|org-1", "");
    seeds_chunk_msg(out, NULL, &msg);
    seeds_put_buf(out);
}

static void put_scans(mesh_buf *out)
{
    Mesh__Card user = MESH__CARD__INIT;
    Mesh__ListedChat chat = MESH__LISTED_CHAT__INIT;
    Mesh__UsageCounts usage = MESH__USAGE_COUNTS__INIT;
    Mesh__DirectoryScan scan = MESH__DIRECTORY_SCAN__INIT;
    MESH_MSG(step, DIRECTORY_SCAN, directory_scan, &scan);
    user.user = "default/ann";
    chat.chat = "default/g";
    scan.users = (Mesh__Card *[]){ &user };
    scan.chats = (Mesh__ListedChat *[]){ &chat };
    usage.users = scan.n_users = scan.n_chats = 1;
    scan.usage = &usage;
    scan.slot = MESH_SLOTS;
    begin(out, "l|default|7.ann", "");
    seeds_chunk_msg(out, NULL, &step);
    seeds_put_buf(out);

    Mesh__TenantRow row = MESH__TENANT_ROW__INIT;
    MESH_MSG(state, TENANT_ROW, tenant_row, &row);
    row.name = "default";
    row.plan = "pro";
    begin(out, "u", "");
    seeds_chunk_msg(out, NULL, &state);
    seeds_chunk_msg(out, NULL, &step);
    seeds_chunk_msg(out, NULL, &step);
    seeds_put_buf(out);
}

/* ---- moderation and the doctor ---- */

static void put_moderation(mesh_buf *out)
{
    Mesh__UserBan ban = MESH__USER_BAN__INIT;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Complaint complaint = MESH__COMPLAINT__INIT;
    Mesh__ReportItem item = MESH__REPORT_ITEM__INIT;
    Mesh__TenantPage page = MESH__TENANT_PAGE__INIT;
    MESH_MSG(msg, TENANT_PAGE, tenant_page, &page);
    ban.user = entry.sender = "default/bob";
    entry.chat = "default/g";
    complaint.reason = "Spam";
    item.entry = &entry;
    item.complaints = (Mesh__Complaint *[]){ &complaint };
    page.bans = (Mesh__UserBan *[]){ &ban };
    page.reports = (Mesh__ReportItem *[]){ &item };
    item.n_complaints = page.n_bans = page.n_reports = 1;
    page.slot = MESH_SLOTS;
    begin(out, "m||spam|groups", "");
    for (int i = 0; i < 3; i++) { /* for the ban, for the reports, and for closing the report */
        seeds_chunk_msg(out, NULL, &msg);
    }
    mesh_buf packed = { 0 };
    mesh_wire_pack(&item, &packed);
    seeds_chunk(out, NULL, packed.data, packed.size);
    seeds_chunk(out, NULL, packed.data, packed.size);
    mesh_buf_fini(&packed);
    seeds_put_buf(out);

    begin(out, "b|default|7.61", "");
    seeds_chunk_msg(out, NULL, &msg);
    seeds_put_buf(out);
}

/* Two replicas have different bad rows, and differ in a row of that table. */
static void put_replicas(mesh_buf *out, const char *table)
{
    static const char second[] = "bad_rows=1\nbad_row.0=table user, key 02\ndiffering_rows=1\n";
    char first[256];
    (void)snprintf(first, sizeof first,
                   "clock_ms=1\ncheck_drives=1\nbad_rows=1\nbad_row.0=table user, key 01\n"
                   "difference.0=table %s, key 03\n",
                   table);
    begin(out, "d", first);
    seeds_chunk(out, NULL, second, strlen(second));
    seeds_put_buf(out);
}

static void put_diagnosis(mesh_buf *out)
{
    begin(
        out, "d",
        "parley_store_recent_crashes{} 3\nparley_store_recent_elections{} 3\ncheck_drives=1\ncheck_skipped=1\n"
        "clock_ms=1\ndamage=000005.ldb\napplied=4\nreach_term=1\nreach_index=4\ndifference.0=table member\nbad_rows=2\n"
        "bad_row.0=table entry\nhalted_index=5\nhalted_row=table entry\n");
    seeds_put_buf(out);
    begin(out, "d",
          "clock_ms=1\ncheck_drives=1\nbad_rows=3\nbad_row.0=table entry, key 01\nremedy.0=replace-message g 2\n"
          "bad_row.1=table dedupe, key 02\nremedy.1=drop\nbad_row.2=table user, key 03\nremedy.2=restore\n"
          "differing_rows=1\ndifference.0=table entry, key 04\nversion.04=seq 2\n"
          "bucket=1\nbucket_origins=1\nbucket_cors=https://a\n");
    seeds_put_buf(out);
    put_replicas(out, "entry");
    put_replicas(out, "member");
}

void seeds_operators(const char *dir, mesh_buf *out)
{
    seeds_begin(dir, "operator");
    begin(out, "s",
          "parley_cpu_wait_ratio{} 0.75\nparley_link_round_trip_seconds{peer=\"store1\"} 0.25\n"
          "parley_link_round_trip_seconds{peer=\"router1\"} 1e-3\nparley_store_disk_wait_seconds{io=\"log\"} 9\n"
          "parley_edge_waiting_logins{} 3\nparley_edge_login_wait_seconds{} 9\n");
    seeds_put_buf(out);
    put_tenants(out);
    put_scans(out);
    put_search(out, SENT_MS + 1);
    put_search(out, UINT64_C(1) << 63); /* the lowest mesh_ms */
    /* The operator's config lacks this shard. */
    begin(out, "w|||bob|org-1/g|2", "parley_store_map{first=\"0\",last=\"4095\",shard=\"2\"} 1\n");
    seeds_put_buf(out);
    put_moderation(out);
    put_diagnosis(out);
}
