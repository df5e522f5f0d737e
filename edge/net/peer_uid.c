/* Looks up, through netlink, which OS user owns the other end of a local TCP connection. The edge serves /metrics only
 * to its own OS user. A local address would not be enough, because a reverse proxy on this host forwards remote
 * requests. */
#include "edge/net/peer_uid.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

typedef struct diag_request {
    struct nlmsghdr head;
    struct inet_diag_req_v2 body;
} diag_request;

/* Copies an address and port, and converts IPv4-mapped IPv6 to IPv4. Returns the address family. */
static uint8_t copy(const struct sockaddr_storage *from, uint32_t address[4], uint16_t *port)
{
    if (from->ss_family == AF_INET) {
        const struct sockaddr_in *a4 = (const void *)from;
        address[0] = a4->sin_addr.s_addr;
        *port = a4->sin_port;
        return AF_INET;
    }
    const struct sockaddr_in6 *a6 = (const void *)from;
    *port = a6->sin6_port;
    if (IN6_IS_ADDR_V4MAPPED(&a6->sin6_addr)) {
        memcpy(address, a6->sin6_addr.s6_addr + 12, 4);
        return AF_INET;
    }
    memcpy(address, &a6->sin6_addr, 16);
    return AF_INET6;
}

/* Queries the kernel for the UID that owns the socket described by q. */
static bool query_socket_uid(const diag_request *q, uid_t *uid)
{
    union {
        struct nlmsghdr head;
        uint8_t bytes[1024];
    } answer;
    int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    ssize_t n = fd >= 0 && send(fd, q, sizeof *q, 0) == sizeof *q ? recv(fd, &answer, sizeof answer, 0) : -1;
    if (fd >= 0) {
        close(fd);
    }
    if (n < (ssize_t)NLMSG_LENGTH(sizeof(struct inet_diag_msg)) || answer.head.nlmsg_type != SOCK_DIAG_BY_FAMILY) {
        return false;
    }
    struct inet_diag_msg found;
    memcpy(&found, NLMSG_DATA(&answer.head), sizeof found);
    *uid = found.idiag_uid;
    return true;
}

bool edge_peer_uid_is_self(int fd)
{
    struct sockaddr_storage self, peer;
    socklen_t self_size = sizeof self;
    socklen_t peer_size = sizeof peer;
    if (getsockname(fd, (struct sockaddr *)&self, &self_size) != 0 ||
        getpeername(fd, (struct sockaddr *)&peer, &peer_size) != 0 ||
        /* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): getsockname initializes self */
        (self.ss_family != AF_INET && self.ss_family != AF_INET6)) {
        return false;
    }
    diag_request q = {
        .head = { .nlmsg_len = sizeof q, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST },
        .body = { .sdiag_protocol = IPPROTO_TCP, .idiag_states = UINT32_MAX }
    };
    q.body.id.idiag_cookie[0] = q.body.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
    q.body.sdiag_family =
        /* the query describes the peer's socket, so the peer is the source */
        copy(&peer, q.body.id.idiag_src, &q.body.id.idiag_sport);
    (void)copy(&self, q.body.id.idiag_dst, &q.body.id.idiag_dport);
    uid_t uid;
    return query_socket_uid(&q, &uid) && uid == geteuid();
}
