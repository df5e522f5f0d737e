/* Tests the criteria against single messages, and against the summaries in the search index. */
#include "store/apply/read/search_criteria.h"

#include <string.h>

#include "store/apply/search/block_users.h"

bool store_search_criteria_is_search(const Mesh__History *history)
{
    return history->query[0] != '\0' || history->criteria != NULL;
}

bool store_search_criteria_parse(const Mesh__History *history, store_search_text *text)
{
    const Mesh__SearchCriteria *c = history->criteria;
    const bool has_words = store_search_text_init(text, history->query);
    if (c == NULL) {
        return has_words;
    }
    const bool has_too_many = !has_words && text->n_terms > 0;
    if (has_too_many || !store_search_text_exclude(text, c->exclude)) {
        return false;
    }
    return has_words || text->n_excluded > 0 || store_search_criteria_use_index(c);
}

bool store_search_criteria_use_index(const Mesh__SearchCriteria *c)
{
    return c != NULL && (c->sender[0] != '\0' || c->since_ms != 0 || c->until_ms != 0 || c->has_file);
}

/* Returns true if the criteria allow one of the times from first_ms to last_ms. */
static bool overlaps(const Mesh__SearchCriteria *c, uint64_t first_ms, uint64_t last_ms)
{
    return last_ms >= c->since_ms && (c->until_ms == 0 || first_ms < c->until_ms);
}

bool store_search_criteria_admit(const Mesh__SearchCriteria *c, const Mesh__Entry *entry)
{
    if (c == NULL) {
        return true;
    }
    return overlaps(c, entry->ts_ms, entry->ts_ms) && (!c->has_file || entry->n_attachments > 0) &&
           (c->sender[0] == '\0' || strcmp(c->sender, entry->sender) == 0);
}

bool store_search_criteria_exclude_block(const store_fsm *fsm, const Mesh__SearchCriteria *c, uint64_t first_seq,
                                         const Store__SearchFilterRow *row)
{
    if (c == NULL) {
        return false;
    }
    if (c->sender[0] != '\0' && store_block_users_row_lacks(fsm, row, first_seq, c->sender)) {
        return true;
    }
    return store_search_index_has_times(row) &&
           (!overlaps(c, row->first_ms, row->last_ms) || (c->has_file && !row->has_files));
}
