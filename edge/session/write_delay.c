/* Decides whether a session's output may wait for its next event. */
#include "edge/session/write_delay.h"

void edge_write_delay_count(edge_write_delay *delay, mesh_ms now)
{
    if (++delay->writes < EDGE_WRITE_DELAY_BUSY_WRITES) {
        return;
    }
    if (now - delay->counted_from <= EDGE_WRITE_DELAY_PERIOD_MS) {
        delay->busy_until = now + EDGE_WRITE_DELAY_PERIOD_MS;
    }
    delay->writes = 0;
    delay->counted_from = now;
}

bool edge_write_delay_try(edge_write_delay *delay, edge_session *s, mesh_ms now)
{
    if (now >= delay->busy_until || s->state != EDGE_LIVE || s->web != NULL ||
        edge_sendq_size(&s->queue) > EDGE_WRITE_DELAY_BYTES) {
        return false;
    }
    if (s->ready_state == EDGE_IDLE) {
        s->ready_state = EDGE_DELAYED;
        s->write_at = now + EDGE_WRITE_DELAY_MS;
        TAILQ_INSERT_TAIL(&delay->sessions, s, ready);
    }
    return s->ready_state == EDGE_DELAYED;
}
