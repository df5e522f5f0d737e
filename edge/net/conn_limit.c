/* Counts open sockets per client address. */
#include "edge/net/conn_limit.h"

#include <arpa/inet.h>
#include <assert.h>
#include <netinet/in.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/base/table.h"

struct edge_conn_limit {
    /* The key of this entry: an IPv4 address or an IPv6 /64 prefix, as text. For a trusted IPv6 proxy, the key is
     * '=' followed by the full address, because the other addresses in its /64 are not trusted. */
    char name[INET6_ADDRSTRLEN + 1];
    bool loopback;
    bool trusted;
    size_t sockets;
    uint64_t key;
    edge_conn_limit_table *table;
};

struct edge_conn_limit_table {
    mesh_table *by_name;
    size_t max_per_address;
    const mesh_allow *proxies;
    mesh_hash_key hash_key; /* random, so that clients cannot choose colliding addresses */
};

edge_conn_limit_table *edge_conn_limit_new(size_t max_per_address, const mesh_allow *proxies)
{
    edge_conn_limit_table *table = mesh_alloc(sizeof *table);
    table->by_name = mesh_table_new(NULL);
    table->max_per_address = max_per_address;
    table->proxies = proxies;
    randombytes_buf(&table->hash_key, sizeof table->hash_key);
    return table;
}

void edge_conn_limit_destroy(edge_conn_limit_table **table_p)
{
    edge_conn_limit_table *table = *table_p;
    if (table) {
        assert(mesh_table_size(table->by_name) == 0);
        mesh_table_destroy(&table->by_name);
        free(table);
        *table_p = NULL;
    }
}

static void describe(const struct sockaddr *peer, edge_conn_limit *out)
{
    struct in6_addr a6;
    if (peer->sa_family == AF_INET6) {
        a6 = ((const struct sockaddr_in6 *)(const void *)peer)->sin6_addr;
        if (!IN6_IS_ADDR_V4MAPPED(&a6)) {
            out->loopback = IN6_IS_ADDR_LOOPBACK(&a6);
            if (!out->loopback && !out->trusted) {
                memset(a6.s6_addr + 8, 0, 8);
            }
            out->name[0] = '=';
            inet_ntop(AF_INET6, &a6, out->name + out->trusted, sizeof out->name - 1);
            return;
        }
    }
    struct in_addr a4;
    if (peer->sa_family == AF_INET6) {
        memcpy(&a4, a6.s6_addr + 12, sizeof a4);
    } else {
        a4 = ((const struct sockaddr_in *)(const void *)peer)->sin_addr;
    }
    out->loopback = ntohl(a4.s_addr) >> 24 == 127;
    inet_ntop(AF_INET, &a4, out->name, sizeof out->name);
}

static mesh_err hold(edge_conn_limit_table *table, const struct sockaddr *peer, size_t max, edge_conn_limit **address_p)
{
    edge_conn_limit wanted = { .table = table, .trusted = mesh_ip_filter_listed(table->proxies, peer) };
    describe(peer, &wanted);
    edge_conn_limit *address = mesh_table_get(table->by_name, mesh_table_str(wanted.name));
    if (address && !address->loopback && !address->trusted && address->sockets >= max) {
        return MESH_FULL;
    }
    if (!address) {
        address = mesh_memdup(&wanted, sizeof wanted);
        address->key = wanted.loopback || wanted.trusted ? 0 : mesh_id_hash(&table->hash_key, wanted.name);
        mesh_table_put(table->by_name, mesh_table_str(address->name), address);
    }
    address->sockets++;
    *address_p = address;
    return MESH_OK;
}

mesh_err edge_conn_limit_hold(edge_conn_limit_table *table, const struct sockaddr *peer, edge_conn_limit **address_p)
{
    return hold(table, peer, table->max_per_address, address_p);
}

mesh_err edge_conn_limit_hold_excess(edge_conn_limit_table *table, const struct sockaddr *peer,
                                     edge_conn_limit **address_p)
{
    return hold(table, peer, table->max_per_address + EDGE_CONN_LIMIT_EXCESS, address_p);
}

uint64_t edge_conn_limit_key(const edge_conn_limit *address)
{
    return address->key;
}

void edge_conn_limit_drop(edge_conn_limit_table *table, edge_conn_limit *address)
{
    assert(address->sockets > 0);
    if (--address->sockets == 0) {
        mesh_table_remove(table->by_name, mesh_table_str(address->name));
        free(address);
    }
}

bool edge_conn_limit_loopback(const edge_conn_limit *address)
{
    return address->loopback;
}

bool edge_conn_limit_trusted(const edge_conn_limit *address)
{
    return address->trusted;
}

const mesh_allow *edge_conn_limit_proxies(const edge_conn_limit *address)
{
    return address->table->proxies;
}

static mesh_err forward(edge_conn_limit **address_p, const struct sockaddr *client, size_t extra)
{
    edge_conn_limit_table *table = (*address_p)->table;
    edge_conn_limit *address;
    if (client->sa_family == AF_UNSPEC) {
        return MESH_OK;
    }
    edge_conn_limit wanted = { .trusted = mesh_ip_filter_listed(table->proxies, client) };
    describe(client, &wanted);
    /* the socket is already counted under this client's address */
    if (strcmp(wanted.name, (*address_p)->name) == 0) {
        return MESH_OK;
    }
    mesh_err err = hold(table, client, table->max_per_address + extra, &address);
    if (err != MESH_OK) {
        return err;
    }
    /* If the proxy reports a loopback address, ignore it, because it would exempt the client from the limits. */
    if (address->loopback) {
        edge_conn_limit_drop(table, address);
        return MESH_OK;
    }
    edge_conn_limit_drop(table, *address_p);
    *address_p = address;
    return MESH_OK;
}

mesh_err edge_conn_limit_forward(edge_conn_limit **address_p, const struct sockaddr *client)
{
    return forward(address_p, client, 0);
}

mesh_err edge_conn_limit_forward_excess(edge_conn_limit **address_p, const struct sockaddr *client)
{
    return forward(address_p, client, EDGE_CONN_LIMIT_EXCESS);
}

size_t edge_conn_limit_count(const edge_conn_limit_table *table)
{
    return mesh_table_size(table->by_name);
}
