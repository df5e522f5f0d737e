/* Derives the kind of a notice from its fields. */
#include "store/apply/notice/notice_kind.h"

#include <stdbool.h>

store_notice_kind store_notice_kind_of(const Mesh__Marks *marks)
{
    const bool is_to_chat = marks->user[0] != '\0';
    const bool matches[STORE_NOTICE_KINDS] = {
        [STORE_NOTICE_CHANNEL] = marks->channel_notice != NULL,
        [STORE_NOTICE_THREAD] = marks->thread_state != NULL,
        [STORE_NOTICE_DELETION_STEP] = marks->purge_step != 0,
        [STORE_NOTICE_KEYRING_STEP] = marks->keys_drop.len != 0,
        [STORE_NOTICE_CHARGE] = marks->work != 0,
        [STORE_NOTICE_RESTRICTION] = marks->restriction != NULL,
        [STORE_NOTICE_FORWARD] = marks->forward != NULL,
        [STORE_NOTICE_SUCCESSION] = marks->succession,
        [STORE_NOTICE_FORMER_STEP] = marks->former_step != NULL,
        [STORE_NOTICE_CONVERSION] = marks->converted_ms != 0,
        [STORE_NOTICE_AUTHORED] = marks->authored,
        [STORE_NOTICE_THREAD_REQUEST] = marks->thread_request != NULL,
        [STORE_NOTICE_UNDELIVERED] = marks->undelivered_seq != 0,
        [STORE_NOTICE_RESUME] = marks->wants_notice,
        [STORE_NOTICE_PUSH_CLAIM] = marks->claim != NULL,
        [STORE_NOTICE_PEERS] = marks->peers != NULL,
        [STORE_NOTICE_BAN_CLEANUP] = marks->cleanup != NULL && marks->erasing == NULL,
        [STORE_NOTICE_ERASE_CHAT] = marks->erasing != NULL && is_to_chat,
        [STORE_NOTICE_ERASE_REPORT] = marks->erasing != NULL && marks->chat[0] != '\0',
        [STORE_NOTICE_ERASE_STEP] = marks->erasing != NULL,
        [STORE_NOTICE_HANDOVER] = marks->handover != NULL && is_to_chat,
        [STORE_NOTICE_HANDED_OVER] = marks->handover != NULL,
        [STORE_NOTICE_RECOUNT] = marks->recount_seq != 0 && is_to_chat,
        [STORE_NOTICE_CHAT_UPDATE] = is_to_chat,
        [STORE_NOTICE_BLOCK] = marks->person[0] != '\0',
        [STORE_NOTICE_SWEEP] = marks->sweep != NULL,
        [STORE_NOTICE_LEFT] = marks->left_seq != 0,
        [STORE_NOTICE_LOST_MARKS] = marks->hide != 0 || (marks->request != 0 && marks->request % 2 == 0),
        [STORE_NOTICE_ACCEPTED] = marks->request != 0,
        [STORE_NOTICE_USER_UPDATE] = true,
    };
    store_notice_kind kind = 0;
    while (!matches[kind]) {
        kind++;
    }
    return kind;
}
