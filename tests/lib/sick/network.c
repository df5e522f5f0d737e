/* Delays everything that ZeroMQ sends, without limiting the bandwidth. */
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <unistd.h>

#include "control.h"

typedef struct packet {
    STAILQ_ENTRY(packet) link;
    int fd; /* a duplicate, so that a close arrives after the data */
    int64_t due_us;
    size_t size;
    char bytes[];
} packet;

static STAILQ_HEAD(packet_queue, packet) packets = STAILQ_HEAD_INITIALIZER(packets);
static atomic_int in_flight;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t queued = PTHREAD_COND_INITIALIZER;
static sick_symbol real;

static packet *await_packet(void)
{
    pthread_mutex_lock(&lock);
    while (STAILQ_EMPTY(&packets)) {
        pthread_cond_wait(&queued, &lock);
    }
    packet *p = STAILQ_FIRST(&packets);
    STAILQ_REMOVE_HEAD(&packets, link);
    pthread_mutex_unlock(&lock);
    return p;
}

static void deliver(const packet *p)
{
    const int64_t early_us = p->due_us - sick_now_us();
    if (early_us > 0) {
        usleep((useconds_t)early_us);
    }
    for (size_t sent = 0; sent < p->size;) {
        ssize_t n = SICK_REAL(send)(p->fd, p->bytes + sent, p->size - sent, MSG_NOSIGNAL);
        if (n >= 0) {
            sent += (size_t)n;
        } else if (errno == EAGAIN) {
            usleep(SICK_POLL_US);
        } else {
            return;
        }
    }
}

static void *deliver_all(void *arg)
{
    for (;;) {
        packet *p = await_packet();
        deliver(p);
        close(p->fd);
        free(p);
        in_flight--;
    }
    return arg;
}

static void start(void)
{
    sick_start_thread(deliver_all);
}

static bool is_zeromq_thread(void)
{
    char name[16] = "";
    prctl(PR_GET_NAME, name);
    return strncmp(name, "ZMQ", 3) == 0;
}

ssize_t send(int fd, const void *bytes, size_t size, int flags)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    if ((sick->network_ms == 0 && in_flight == 0) || !is_zeromq_thread()) {
        return SICK_REAL(send)(fd, bytes, size, flags);
    }
    pthread_once(&once, start);
    packet *p = malloc(sizeof *p + size);
    assert(p != NULL);
    *p = (packet){ .fd = dup(fd), .due_us = sick_now_us() + (int64_t)sick->network_ms * 1000, .size = size };
    memcpy(p->bytes, bytes, size);
    in_flight++;
    pthread_mutex_lock(&lock);
    STAILQ_INSERT_TAIL(&packets, p, link);
    pthread_cond_signal(&queued);
    pthread_mutex_unlock(&lock);
    return (ssize_t)size;
}
