/* Limits how many clients get a presence update or hint in one batch. */
#include "edge/common/pacer.h"

#include "mesh/num.h"

size_t edge_pacer_take(edge_pacer *portion, size_t waiting, mesh_ms now)
{
    if (now >= portion->next) {
        portion->next = now + EDGE_PACER_MS;
        portion->left = mesh_max(waiting / EDGE_PORTIONS, EDGE_PACER);
    }
    size_t n = mesh_min(waiting, portion->left);
    portion->left -= n;
    return n;
}
