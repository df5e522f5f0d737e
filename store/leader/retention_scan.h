/* Enforces message retention. The shard leader scans for data that is past its retention period, and deletes it by
 * appending Expire messages to the Raft log (store/apply/chat/message_retention.h).
 *
 * Once per `store.retention_scan_s`, the leader scans all chats, then all inboxes, then the local copies of
 * other shards' entries. Each step inspects only a few rows, and only one Expire is in the log at a time, so the
 * scan does not delay messages. After an Expire is applied, the same chat is checked again until it has no expired
 * entries left.
 *
 * An older chat must also resend its past changes once to the shards that hold copies of its entries
 * (store/apply/chat/messages/redelivery.h). The leader appends Expire messages to drive that work too, and to start
 * the repair of an older channel (store_notices_repair) and the handover of an erased ID
 * (store/apply/user/next_owner.h), and to mark an older deleted account (store/apply/user/deleted_mark.h). A new
 * feature level therefore starts another scan.
 *
 * The scan expires by the period in effect (store/apply/retention_period.h). Before any Expire, the leader proposes its
 * own setting, if that would change the shard's period. It proposes a pending period again when the wait is over.
 *
 * The scan keeps no persistent state; a new leader starts over.
 *
 * Once per STORE_RETENTION_SCAN_EVERY_MS, the leader also appends a tick to the Raft log, which advances the retention
 * clock (store/apply/retention/retention_clock.h). A new leader first waits for STORE_RETENTION_SCAN_FIRST_MS, because
 * a machine that has just booted may not have the correct time yet. */
#ifndef STORE_RETENTION_SCAN_H
#define STORE_RETENTION_SCAN_H

#include "mesh/os/job.h"
#include "store/apply/model/fsm_state.h"

#define STORE_RETENTION_SCAN_EVERY_MS (3600 * 1000)
#define STORE_RETENTION_SCAN_FIRST_MS 10000
#define STORE_RETENTION_SCAN_STEP_MS 10 /* delay between scan steps */
/* Delay between scan steps if store.keep_days is not set. Only chats with their own retention period can then
 * expire, so a slow scan of 4,000 rows per second is enough. */
#define STORE_RETENTION_SCAN_SLOW_MS 50
#define STORE_RETENTION_SCAN_LOOKS 20 /* maximum chats or inboxes whose oldest entry is read per scan step */
#define STORE_RETENTION_SCAN_ROWS 200 /* rows per step, including those skipped for having no retention period */

typedef struct store_retention_scan store_retention_scan;

store_retention_scan *store_retention_scan_new(store_fsm *fsm, mesh_time now); /* fsm is borrowed */
void store_retention_scan_destroy(store_retention_scan **e_p);
/* Continues the scan. Sets msg to the message to append to the log, allocated from arena; it has no body if there is
 * nothing to log. Returns the next deadline. Sets fsm->error if a row cannot be read. */
mesh_ms store_retention_scan_turn(store_retention_scan *e, mesh_time now, mesh_arena *arena, Mesh__Msg *msg);
/* Call once the message from the last store_retention_scan_turn has been applied. */
void store_retention_scan_applied(store_retention_scan *e);
void store_retention_scan_period_changed(store_retention_scan *e); /* call after a log entry may have changed it */
mesh_job_timing store_retention_scan_timing(const store_retention_scan *e);

#endif
