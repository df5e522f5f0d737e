/* Times the steps of background scans. */
#include "store/apply/model/pace.h"

#include "mesh/base/num.h"

store_pace store_pace_begin(const store_pacing *pacing)
{
    return (store_pace){ .pacing = pacing, .began_us = store_clock_us(pacing->clock) };
}

static uint64_t spent_us(const store_pace *pace)
{
    return store_clock_us(pace->pacing->clock) - pace->began_us;
}

bool store_pace_allows(store_pace *pace)
{
    pace->was_cut = pace->has_begun && pace->pacing->is_limited && spent_us(pace) >= STORE_PACE_STEP_US;
    pace->has_begun = true;
    return !pace->was_cut;
}

mesh_ms store_pace_pause_ms(const store_pace *pace, mesh_ms usual_ms)
{
    if (!pace->pacing->is_limited) {
        return usual_ms;
    }
    /* The pause counts from the start of the step. The usual pause is meant for a whole step. */
    const uint64_t share = pace->pacing->is_contended ? STORE_PACE_CONTENDED_SHARE : STORE_PACE_IDLE_SHARE;
    return mesh_later((mesh_ms)(spent_us(pace) * share / 1000), pace->was_cut ? 1 : usual_ms);
}
