/* Parses the host list of `parley init --hosts` and assigns nodes to hosts. */
#include "command/node/layout.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "command/node/args.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789-"
#define ZONES_FOR_REPLICATION 3 /* With fewer zones, a single zone would hold a majority of each shard's replicas. */

static bool address_valid(const char *address)
{
    struct in6_addr binary;
    if (strchr(address, ':') != NULL) {
        return inet_pton(AF_INET6, address, &binary) == 1;
    }
    if (address[strspn(address, "0123456789.")] == '\0') {
        return inet_pton(AF_INET, address, &binary) == 1;
    }
    return isalnum((unsigned char)address[0]) &&
           address[strspn(address, NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ._")] == '\0';
}

/* Parses one entry of the host list, modifying `entry` in place. Leaves host->zone empty if the entry has no zone. */
static bool parse_host(char *entry, cmd_layout_host *host)
{
    char *zone = entry;
    char *address = strsep(&zone, "@");
    size_t size = strlen(address);
    if (size > 2 && address[0] == '[' && address[size - 1] == ']') {
        address[size - 1] = '\0';
        address++;
    }
    if (strlen(address) > CMD_LAYOUT_ADDRESS_MAX || !address_valid(address)) {
        cmd_args_fail("--hosts: '%s' is not an IP address or a host name of at most %d characters, without a port",
                      address, CMD_LAYOUT_ADDRESS_MAX);
        return false;
    }
    if (zone != NULL && (zone[0] == '\0' || strlen(zone) > MESH_NODE_NAME_MAX || zone[strspn(zone, NAME_CHARACTERS)])) {
        cmd_args_fail("--hosts: invalid zone '%s': use ADDRESS@ZONE, with 1 to %d characters from a-z 0-9 -", zone,
                      MESH_NODE_NAME_MAX);
        return false;
    }
    snprintf(host->address, sizeof host->address, "%s", address);
    snprintf(host->zone, sizeof host->zone, "%s", zone != NULL ? zone : "");
    return true;
}

static bool add_host(cmd_layout *layout, char *entry)
{
    if (layout->n_hosts == CMD_LAYOUT_HOSTS_MAX) {
        cmd_args_fail("--hosts lists more than %d hosts", CMD_LAYOUT_HOSTS_MAX);
        return false;
    }
    cmd_layout_host *host = &layout->hosts[layout->n_hosts];
    if (!parse_host(entry, host)) {
        return false;
    }
    if ((host->zone[0] == '\0') != (layout->hosts[0].zone[0] == '\0')) {
        cmd_args_fail("--hosts: give a zone for every host or for none");
        return false;
    }
    host->zone_index = layout->n_zones;
    for (const cmd_layout_host *other = layout->hosts; other < host; other++) {
        if (strcasecmp(other->address, host->address) == 0) {
            cmd_args_fail("--hosts lists %s twice", host->address);
            return false;
        }
        if (host->zone[0] != '\0' && strcmp(other->zone, host->zone) == 0) {
            host->zone_index = other->zone_index;
        }
    }
    layout->n_zones += host->zone_index == layout->n_zones;
    layout->n_hosts++;
    return true;
}

bool cmd_layout_parse(const char *text, cmd_layout *layout)
{
    char *copy = mesh_strdup(text), *rest = copy;
    bool ok = true;
    memset(layout, 0, sizeof *layout);
    while (ok && rest != NULL) {
        ok = add_host(layout, cmd_args_next_item(&rest));
    }
    free(copy);
    for (unsigned i = 0; i < layout->n_hosts; i++) {
        if (layout->hosts[i].zone[0] == '\0') {
            snprintf(layout->hosts[i].zone, sizeof layout->hosts[i].zone, "zone%u", i + 1);
        }
    }
    return ok;
}

/* Counts the hosts of a zone among the first `n` hosts. */
static unsigned count_in_zone(const cmd_layout *layout, unsigned zone, unsigned n)
{
    unsigned count = 0;
    for (unsigned i = 0; i < n; i++) {
        count += layout->hosts[i].zone_index == zone;
    }
    return count;
}

/* Returns a zone's host number `skip`. After the last one, the numbers continue with the first. */
static const cmd_layout_host *host_in_zone(const cmd_layout *layout, unsigned zone, unsigned skip)
{
    for (unsigned i = 0;; i = (i + 1) % layout->n_hosts) {
        if (layout->hosts[i].zone_index == zone && skip-- == 0) {
            return &layout->hosts[i];
        }
    }
}

bool cmd_layout_parse_regions(const char *text, cmd_layout *layout)
{
    cmd_layout listed;
    if (!cmd_layout_parse(text, &listed)) {
        return false;
    }
    if (strchr(text, '@') == NULL) {
        cmd_args_fail("with --regions, --hosts must list each host as ADDRESS@REGION");
        return false;
    }
    if (listed.n_zones < ZONES_FOR_REPLICATION) {
        cmd_args_fail("--regions needs hosts in at least %d regions, but --hosts has %u. One of them would hold a "
                      "majority of each shard, and its loss would stop the cluster",
                      ZONES_FOR_REPLICATION, listed.n_zones);
        return false;
    }
    *layout = (cmd_layout){ .n_zones = listed.n_zones, .has_regions = true };
    for (unsigned round = 0; layout->n_hosts < listed.n_hosts; round++) {
        for (unsigned zone = 0; zone < listed.n_zones; zone++) {
            if (round < count_in_zone(&listed, zone, listed.n_hosts)) {
                layout->hosts[layout->n_hosts++] = *host_in_zone(&listed, zone, round);
            }
        }
    }
    return true;
}

const cmd_layout_host *cmd_layout_place(const cmd_layout *layout, const char *role, unsigned index, unsigned replicas)
{
    if (layout->has_regions && strcmp(role, "store") == 0) {
        const unsigned shard = index / replicas, replica = index % replicas, zone = layout->hosts[replica].zone_index;
        const unsigned earlier = shard * count_in_zone(layout, zone, replicas) + count_in_zone(layout, zone, replica);
        return host_in_zone(layout, zone, earlier);
    }
    if (strcmp(role, "edge") == 0 || strcmp(role, "router") == 0) {
        return &layout->hosts[index % layout->n_hosts];
    }
    return host_in_zone(layout, index % layout->n_zones, index / layout->n_zones);
}

unsigned cmd_layout_homes(const cmd_layout *layout, unsigned replicas)
{
    return layout->has_regions ? (unsigned)mesh_min(layout->n_zones, replicas) : 0;
}

static bool check_regions(const cmd_layout *layout, unsigned replicas)
{
    if (replicas == 1) {
        cmd_args_fail("--regions needs 3 or 5 replicas");
        return false;
    }
    bool fits = replicas <= layout->n_hosts;
    for (unsigned zone = 0; fits && zone < layout->n_zones; zone++) {
        fits = 2 * count_in_zone(layout, zone, replicas) < replicas;
    }
    if (!fits) {
        cmd_args_fail("%u replicas need as many hosts, with at most %u of them in one region: add hosts, or lower "
                      "--replicas",
                      replicas, replicas / 2);
    }
    return fits;
}

bool cmd_layout_check(const cmd_layout *layout, unsigned shards, unsigned replicas)
{
    if (layout->has_regions) {
        return check_regions(layout, replicas);
    }
    if (replicas > 1 && layout->n_zones < ZONES_FOR_REPLICATION) {
        cmd_args_fail(
            "%u replicas need hosts in at least %d zones, but --hosts has %u: add hosts, or list them without zones",
            replicas, ZONES_FOR_REPLICATION, layout->n_zones);
        return false;
    }
    for (unsigned store = 0; replicas > 1 && store < shards * replicas; store++) {
        const cmd_layout_host *host = cmd_layout_place(layout, "store", store, replicas);
        for (unsigned other = store - store % replicas; other < store; other++) {
            if (cmd_layout_place(layout, "store", other, replicas) == host) {
                cmd_args_fail("%s would hold two replicas of shard %u: add hosts, or lower --replicas", host->address,
                              store / replicas);
                return false;
            }
        }
    }
    return true;
}

bool cmd_layout_has_ipv6(const cmd_layout *layout)
{
    for (unsigned i = 0; i < layout->n_hosts; i++) {
        if (strchr(layout->hosts[i].address, ':') != NULL) {
            return true;
        }
    }
    return false;
}
