/* Limits how many clients get a presence update, typing indicator or read count in one batch. */
#include "edge/common/pacer.h"

#include "mesh/base/num.h"

size_t edge_pacer_take(edge_pacer *pacer, size_t waiting, mesh_ms now)
{
    if (now >= pacer->next) {
        pacer->next = now + EDGE_PACER_MS;
        pacer->left = mesh_max(waiting / EDGE_PACER_FRACTION, EDGE_PACER);
    }
    size_t n = mesh_min(waiting, pacer->left);
    pacer->left -= n;
    return n;
}
