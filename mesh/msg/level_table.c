/* A rule for each field and enum value that mesh.proto has gained since the previous release (mesh/msg/level.h), as in
 *
 *     { &mesh__send__descriptor, "FIELD", STORE_GROUP_LEVEL_V2_1, "FEATURE", 0 },
 *
 * A field that the previous release may safely ignore gets the level 0. The fields of a new message type need no rules,
 * because the field that contains the message has one. tests/live/level_table.test.mjs fails if a rule is missing.
 *
 * This file contains nothing else, so that a test can link its own table instead. */
#include "mesh/msg/level.h"
#include "mesh/version.h"

const mesh_level_rule mesh_level_table[] = {
    { &mesh__msg__descriptor, "devices_read", STORE_GROUP_LEVEL_V2_1, "devices", 0 },
    { &mesh__chat_edit__descriptor, "no_shorter_period", STORE_GROUP_LEVEL_V2_1, "no_shorter_period", 0 },
    { &mesh__invite__descriptor, "number", 0, "link_floor", 0 },
    { &mesh__msg__descriptor, "device_list", 0, "device_list", 0 },
    { &mesh__msg__descriptor, "slots_query", STORE_GROUP_LEVEL_V2_1, "slot_audit", 0 },
    { &mesh__msg__descriptor, "slots_report", 0, "slots_report", 0 },
    { &mesh__msg__descriptor, "slots_departed", STORE_GROUP_LEVEL_V2_1, "slot_audit", 0 },
    { &mesh__fault__descriptor, "revoked_ms", 0, "revoked_ms", 0 },
    { &mesh__change__descriptor, "by_user", STORE_GROUP_LEVEL_V2_1, "protected_annotations", 0 },
    { &mesh__stream_write__descriptor, "by_user", STORE_GROUP_LEVEL_V2_1, "protected_annotations", 0 },
    { &mesh__tail_source__descriptor, "fingerprint", 0, "adoption", 0 },
    { &mesh__tail_source__descriptor, "is_paused", 0, "adoption", 0 },
    { &mesh__archive_report__descriptor, "is_superseded", 0, "adoption", 0 },
    { &mesh__quote__descriptor, "via", 0, "via", 0 },
    { &mesh__forwarded__descriptor, "via", 0, "via", 0 },
    { &mesh__tenant_set__descriptor, "erased", STORE_GROUP_LEVEL_V2_1, "close_tenants", 0 },
    /* It is set only after finalize. A shard must be able to copy it before its own level has risen. */
    { &mesh__tenant_row__descriptor, "erased", 0, "close_tenants", 0 },
    { &mesh__attached__descriptor, "guest_by_backend", 0, "guest_by_backend", 0 },
    { &mesh__block_list__descriptor, "guest_by_backend", 0, "guest_by_backend", 0 },
    { &mesh__marks__descriptor, "handover", STORE_GROUP_LEVEL_V2_1, "handover", 0 },
    { &mesh__sweep__descriptor, "handover", STORE_GROUP_LEVEL_V2_1, "handover", 0 },
    { &mesh__state_item__descriptor, "concealed", STORE_GROUP_LEVEL_V2_1, "handover", 0 },
    { &mesh__user_add__descriptor, "logs_in", STORE_GROUP_LEVEL_V2_1, "handover", 0 },
    { &mesh__user_add__descriptor, "only_waits", STORE_GROUP_LEVEL_V2_1, "handover", 0 },
    { &mesh__block_list__descriptor, "awaits_login", 0, "handover", 0 },
    { &mesh__block_list__descriptor, "is_erasing", 0, "handover", 0 },
    /* These three are set only after finalize. A recovered shard must answer before its own level has risen again. */
    { &mesh__chat_end__descriptor, "vacated_by", 0, "handover", 0 },
    { &mesh__inbox_end__descriptor, "erasure", 0, "handover", 0 },
    { &mesh__inbox_end__descriptor, "has_owner", 0, "handover", 0 },
    { &mesh__attached__descriptor, "has_blocks", 0, "has_blocks", 0 },
    { &mesh__head_ask__descriptor, "request_by", 0, "request_by", 0 },
    { &mesh__authors__descriptor, "request", 0, "request_by", 0 },
    { &mesh__listed_chat__descriptor, "name_by", 0, "blocked_rooms", 0 },
    { &mesh__directory_scan__descriptor, "reader", STORE_GROUP_LEVEL_V2_1, "blocked_rooms", 0 },
    { &mesh__thread_state__descriptor, "replies", STORE_GROUP_LEVEL_V2_1, "blocked_replies", 0 },
    { &mesh__ban_set__descriptor, "ban_id", STORE_GROUP_LEVEL_V2_1, "ban_id", 0 },
    { 0 },
};
