/* Says how many clients may be told something now, for edge/hints.c and edge/presence.c. */
#include "edge/portion.h"

#include "mesh/num.h"

size_t edge_portion_take(edge_portion *portion, size_t waiting, mesh_ms now)
{
    if (now >= portion->next) {
        portion->next = now + EDGE_PORTION_MS;
        portion->left = mesh_max(waiting / EDGE_PORTIONS, EDGE_PORTION);
    }
    size_t n = mesh_min(waiting, portion->left);
    portion->left -= n;
    return n;
}
