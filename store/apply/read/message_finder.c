/* Searches a chat's log for messages. It skips edits, reactions and other changes by following Entry.plain, the seq
 * of the previous message. */
#include "store/apply/read/message_finder.h"

#include "mesh/base/num.h"
#include "store/apply/model/metrics.h"

void store_message_finder_init(store_message_finder *finder, store_fsm *fsm, const store_chat *chat, bool timeline)
{
    *finder = (store_message_finder){ fsm, chat, timeline, store_entry_cursor_open(fsm, chat), MESH_OK };
}

void store_message_finder_fini(store_message_finder *finder)
{
    (void)!store_entry_cursor_close(&finder->cursor, MESH_OK);
}

uint64_t store_message_finder_upto(store_message_finder *finder, uint64_t seq)
{
    store_fsm *fsm = finder->fsm;
    if (finder->error != MESH_OK) {
        return 0;
    }
    uint64_t at = store_entry_cursor_seek(&finder->cursor, seq, false);
    mesh_stats_add(fsm->stats, STORE_M_SEARCH_ROWS, 1);
    if (at == 0 || finder->cursor.uncached) {
        finder->error = store_entry_cursor_status(&finder->cursor);
        return at;
    }
    mesh_arena_reset(fsm->row_arena);
    const Mesh__Entry *row = store_row_unpack(finder->cursor.value, &mesh__entry__descriptor, fsm->row_arena);
    if (row == NULL) {
        finder->error = MESH_CORRUPT;
        return 0;
    }
    if (finder->timeline && row->timeline_seq != 0) {
        return mesh_min(row->timeline_seq, at - 1);
    }
    /* If the row at seq `at` is a message, it is the result. Otherwise the row's `plain` field gives the seq of the
     * previous message. The cap ensures that a search moves backward even if that field is damaged. */
    return store_chat_previews(row) ? at : mesh_min(row->plain, at - 1);
}

uint64_t store_message_finder_from(store_message_finder *finder, uint64_t seq)
{
    uint64_t last = finder->timeline ? finder->chat->timeline_seq : finder->chat->preview_seq;
    if (seq > last) {
        return 0;
    }
    /* The result is between low and high. The next message is usually close, so use an exponential search: double
     * the step from seq until it passes a message, and then bisect. */
    uint64_t low = seq, high = last;
    for (uint64_t step = 0; low < high && finder->error == MESH_OK; step = mesh_min(2 * step + 1, high - low)) {
        uint64_t probe = low + mesh_min(step, (high - low) / 2);
        uint64_t found = store_message_finder_upto(finder, probe);
        if (found >= low) {
            high = found;
        } else {
            low = probe + 1;
        }
    }
    return finder->error == MESH_OK ? high : 0;
}
