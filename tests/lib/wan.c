/* A network with delays and cuts, for tests/lib/regions.mjs. It does not use netem, which many kernels lack.
 *
 * usage: wan N
 *
 * Creates the tun devices wan0 to wanN-1, prints a line, and forwards each IPv4 packet to the device whose number is
 * the last byte of the destination minus 1. An input line "FROM TO MICROSECONDS" sets the delay of one direction, and a
 * negative delay drops its packets. The program exits at the end of its input. */
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#define DEVICES_MAX 8
#define MTU 1500
#define IN_FLIGHT 1024 /* packets in one direction; further ones are dropped, as by a router */

typedef struct packet {
    int64_t sent_us;
    size_t size;
    uint8_t bytes[MTU];
} packet;

typedef struct path {
    int64_t delay_us;
    size_t first, n;
    packet ring[IN_FLIGHT];
} path;

static path paths[DEVICES_MAX][DEVICES_MAX];
static struct pollfd fds[DEVICES_MAX + 1]; /* the devices, and then the input */
static long n_devices;

static int64_t now_us(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

static int open_device(long number)
{
    struct ifreq device = { .ifr_flags = IFF_TUN | IFF_NO_PI };
    snprintf(device.ifr_name, sizeof device.ifr_name, "wan%d", (int)number);
    const int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    if (fd < 0 || ioctl(fd, TUNSETIFF, &device) != 0) {
        perror("wan: /dev/net/tun");
        exit(1);
    }
    return fd;
}

static bool read_command(void)
{
    char line[64], *at = line;
    if (fgets(line, sizeof line, stdin) == NULL) {
        return false;
    }
    const long from = strtol(at, &at, 10);
    const long to = strtol(at, &at, 10);
    if (from < 0 || from >= n_devices || to < 0 || to >= n_devices) {
        return false;
    }
    paths[from][to].delay_us = strtol(at, NULL, 10);
    return true;
}

static void receive(long from)
{
    packet p;
    struct iphdr header;
    for (ssize_t size; (size = read(fds[from].fd, p.bytes, MTU)) >= (ssize_t)sizeof header;) {
        memcpy(&header, p.bytes, sizeof header);
        const long to = (long)(ntohl(header.daddr) & 0xff) - 1;
        if (header.version == 4 && to >= 0 && to < n_devices && paths[from][to].n < IN_FLIGHT) {
            path *way = &paths[from][to];
            p.sent_us = now_us();
            p.size = (size_t)size;
            way->ring[(way->first + way->n++) % IN_FLIGHT] = p;
        }
    }
}

/* Returns the time until the path's next packet is due, or `wait_us` if that is shorter. */
static int64_t deliver(path *way, int fd, int64_t wait_us)
{
    for (; way->n > 0; way->n--, way->first = (way->first + 1) % IN_FLIGHT) {
        const packet *p = &way->ring[way->first];
        const int64_t left_us = p->sent_us + way->delay_us - now_us();
        if (left_us > 0) {
            return left_us < wait_us ? left_us : wait_us;
        }
        if (way->delay_us >= 0) {
            (void)!write(fd, p->bytes, p->size); /* fails while the device is down */
        }
    }
    return wait_us;
}

int main(int argc, char **argv)
{
    n_devices = argc == 2 ? strtol(argv[1], NULL, 10) : 0;
    if (n_devices < 1 || n_devices > DEVICES_MAX) {
        fprintf(stderr, "usage: wan N, with at most %d devices\n", DEVICES_MAX);
        return 2;
    }
    for (long i = 0; i <= n_devices; i++) {
        fds[i] = (struct pollfd){ .fd = i < n_devices ? open_device(i) : STDIN_FILENO, .events = POLLIN };
    }
    setvbuf(stdin, NULL, _IONBF, 0); /* ppoll cannot see buffered lines */
    puts("ready");
    fflush(stdout);
    while (fds[n_devices].revents == 0 || read_command()) {
        int64_t wait_us = 500000;
        for (long from = 0; from < n_devices; from++) {
            if (fds[from].revents != 0) {
                receive(from);
            }
            for (long to = 0; to < n_devices; to++) {
                wait_us = deliver(&paths[from][to], fds[to].fd, wait_us);
            }
        }
        if (ppoll(fds, (nfds_t)n_devices + 1, &(struct timespec){ .tv_nsec = wait_us * 1000 }, NULL) < 0) {
            return 1;
        }
    }
    return 0;
}
