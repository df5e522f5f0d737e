/* Sends pings, and derives each link's round-trip time from the pongs. A ping carries the time at which it was sent,
 * which every release echoes. The result includes the delay of both event loops. */
#include "mesh/base/num.h"
#include "mesh/conf/regions.h"
#include "mesh/link/link_priv.h"

void mesh_link_ping_send(mesh_link *link, mesh_link_peer *peer, mesh_time now)
{
    Mesh__NodePing ping = MESH__NODE_PING__INIT;
    ping.n = mesh_clock_us();
    MESH_MSG(msg, NODE_PING, node_ping, &ping);
    mesh_link_peer_send(link, peer, &msg);
    peer->measure_at = now.mono + LINK_MEASURE_MS;
}

void mesh_link_measure(mesh_link *link, mesh_distances *distances)
{
    link->distances = distances;
}

static uint64_t distance_us(const mesh_link_peer *peer)
{
    return mesh_min(mesh_min(peer->shortest_us[0], peer->shortest_us[1]), MESH_DISTANCE_MAX_MS * UINT64_C(1000));
}

static void measure_distance(mesh_link *link, mesh_link_peer *peer, uint64_t us, uint64_t now_us)
{
    if (now_us >= peer->period_end_us) {
        peer->shortest_us[1] = peer->period_end_us != 0 ? peer->shortest_us[0] : us;
        peer->shortest_us[0] = us;
        peer->period_end_us = now_us + LINK_DISTANCE_PERIOD_US;
    }
    peer->shortest_us[0] = mesh_min(peer->shortest_us[0], us);
    if (link->distances != NULL) {
        link->distances->ms[peer->index] = (uint16_t)(distance_us(peer) / 1000);
    }
}

void mesh_link_ping_handle_pong(mesh_link *link, mesh_link_peer *peer, const Mesh__NodePong *pong)
{
    const uint64_t now_us = mesh_clock_us();
    if (pong->n == 0 || pong->n > now_us) { /* the ping that looks for a duplicate process has no time */
        return;
    }
    peer->round_trips_us[peer->n_round_trips++ % LINK_ROUND_TRIPS] = now_us - pong->n;
    if (mesh_regions_differ(link->node, peer->node)) {
        measure_distance(link, peer, now_us - pong->n, now_us);
    }
}

/* Takes the minimum, so that one long iteration of an event loop does not look like a slow network. */
static uint64_t round_trip_us(const mesh_link_peer *peer)
{
    uint64_t shortest = UINT64_MAX;
    for (size_t i = 0; i < mesh_min(peer->n_round_trips, LINK_ROUND_TRIPS); i++) {
        shortest = mesh_min(shortest, peer->round_trips_us[i]);
    }
    return shortest;
}

void mesh_link_ping_print_stats(const mesh_link *link, const char *node, mesh_buf *out)
{
    mesh_buf_puts(out,
                  "# HELP parley_link_round_trip_seconds Shortest round-trip time of the latest pings to the peer.\n"
                  "# TYPE parley_link_round_trip_seconds gauge\n");
    for (const mesh_link_peer *peer = link->peers; peer < link->peers + link->n_nodes; peer++) {
        if (peer->state == LINK_UP && peer->n_round_trips > 0 && peer->node->role != MESH_OPERATOR) {
            mesh_buf_printf(out, "parley_link_round_trip_seconds{node=\"%s\",peer=\"%s\"} %.6f\n", node,
                            peer->node->name, (double)round_trip_us(peer) / 1e6);
        }
    }
    mesh_buf_puts(out, "# HELP parley_link_distance_seconds Shortest round-trip time of the last 5 to 10 minutes to a "
                       "peer in another region.\n"
                       "# TYPE parley_link_distance_seconds gauge\n");
    for (const mesh_link_peer *peer = link->peers; peer < link->peers + link->n_nodes; peer++) {
        if (peer->state == LINK_UP && peer->period_end_us != 0) {
            mesh_buf_printf(out, "parley_link_distance_seconds{node=\"%s\",peer=\"%s\"} %.6f\n", node, peer->node->name,
                            (double)distance_us(peer) / 1e6);
        }
    }
}
