/* The table of the fields of a notice. */
#include "store/apply/notice_fields.h"

#include "mesh/version.h"
#include "mesh/wire/wire.h"

/* CONVERSATION is the level of notices as such. Many later fields have it too: shards send them only after `finalize`,
 * and their handlers work on a shard whose level has yet to rise. Give a new field the level that introduces it. */
/* clang-format off */
#define FIELD(name, level, role) { #name, STORE_GROUP_LEVEL_##level, STORE_NOTICE_FIELD_##role }
const store_notice_field store_notice_fields[] = {
    FIELD(to, CONVERSATION, DETAIL),
    FIELD(chat, CONVERSATION, DETAIL),
    FIELD(user, CONVERSATION, KIND),
    FIELD(delivered_seq, CONVERSATION, DETAIL),
    FIELD(read_seq, CONVERSATION, DETAIL),
    FIELD(read_count, CONVERSATION, DETAIL),
    FIELD(read_ms, CONVERSATION, DETAIL),
    FIELD(others_delivered_seq, CONVERSATION, DETAIL),
    FIELD(others_read_seq, CONVERSATION, DETAIL),
    FIELD(hide, CONVERSATION, KIND),
    FIELD(sweep, CONVERSATION, KIND),
    FIELD(block, CONVERSATION, REMOVAL),
    FIELD(request, CONVERSATION, KIND),
    FIELD(name, CONVERSATION, DETAIL),
    FIELD(named, CONVERSATION, DETAIL),
    FIELD(left_seq, CONVERSATION, KIND),
    FIELD(claim, CONVERSATION, KIND),
    FIELD(person, CONVERSATION, KIND),
    FIELD(seen, CONVERSATION, DETAIL),
    FIELD(erasing, CONVERSATION, KIND),
    FIELD(cleared_seq, CONVERSATION, DETAIL),
    FIELD(hidden_seq, CONVERSATION, REMOVAL),
    FIELD(channel_notice, CHANNELS, KIND),
    FIELD(peers, CHANNELS, KIND),
    FIELD(purge_step, CONVERSATION, KIND),
    FIELD(purge_at, CONVERSATION, DETAIL),
    FIELD(recount_seq, CONVERSATION, KIND),
    FIELD(recount_from, CONVERSATION, DETAIL),
    FIELD(recount_deleted, CONVERSATION, DETAIL),
    FIELD(withdrawn_seq, CONVERSATION, DETAIL),
    FIELD(work, CONVERSATION, KIND),
    FIELD(banned, CONVERSATION, REMOVAL),
    FIELD(keys_drop, CONVERSATION, KIND),
    FIELD(keys_changed, CONVERSATION, REMOVAL),
    FIELD(restriction, CONVERSATION, KIND),
    FIELD(was_member, CONVERSATION, DETAIL),
    FIELD(others_missed, CONVERSATION, DETAIL),
    FIELD(authored, CONVERSATION, KIND),
    FIELD(thread_state, V1_2, KIND),
    FIELD(thread_request, V1_2, KIND),
    FIELD(announcements, V1_2, DETAIL),
    FIELD(joined_version, CONVERSATION, DETAIL),
    FIELD(news_seq, CONVERSATION, DETAIL),
    FIELD(step_id, CONVERSATION, DETAIL),
    FIELD(guest_version, CONVERSATION, DETAIL),
    FIELD(undelivered_seq, CONVERSATION, KIND),
    FIELD(undelivered_thread, CONVERSATION, DETAIL),
    FIELD(clears_history, CONVERSATION, REMOVAL),
    FIELD(voted_seq, V1_5, DETAIL),
    FIELD(cleanup, V1_5, KIND),
    FIELD(author, V1_5, DETAIL),
    FIELD(wants_notice, V1_5, KIND),
    FIELD(forward, V2, KIND),
    FIELD(deleted_version, V2, DETAIL),
    FIELD(succession, V2, KIND),
    FIELD(overdue, V2, DETAIL),
    FIELD(earlier_posts, V2, DETAIL),
    FIELD(former_step, V2, KIND),
    FIELD(former, V2, DETAIL),
    FIELD(converted_ms, V2, KIND),
    FIELD(handover, V2_1, KIND),
};
/* clang-format on */

const size_t store_notice_fields_count = sizeof store_notice_fields / sizeof *store_notice_fields;

static bool is_set(const Mesh__Marks *marks, size_t i)
{
    return mesh_wire_has_field(marks, &mesh__marks__descriptor.fields[i]);
}

uint32_t store_notice_fields_level(const Mesh__Marks *marks)
{
    const bool has_details = marks->channel_notice != NULL && marks->channel_notice->details_only;
    uint32_t level = has_details ? STORE_GROUP_LEVEL_V1_3 : STORE_GROUP_LEVEL_CONVERSATION;
    for (size_t i = 0; i < store_notice_fields_count; i++) {
        if (store_notice_fields[i].level > level && is_set(marks, i)) {
            level = store_notice_fields[i].level;
        }
    }
    return level;
}

bool store_notice_fields_remove(const Mesh__Marks *marks)
{
    for (size_t i = 0; i < store_notice_fields_count; i++) {
        if (store_notice_fields[i].role == STORE_NOTICE_FIELD_REMOVAL && is_set(marks, i)) {
            return true;
        }
    }
    return false;
}
