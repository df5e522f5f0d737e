/* Fuzzes the parsers of URLs, HOST:PORT addresses and lists of them. No name is resolved. */
#include <assert.h>
#include <stdio.h>

#include "client/url.h"
#include "command/node/args.h"
#include "mesh/net/host.h"
#include "tests/fuzz/fuzz.h"

static void check_url(const char *text)
{
    char printed[2 * sizeof(client_url)];
    client_url url, again;
    if (client_url_parse(text, &url) == MESH_OK) {
        (void)snprintf(printed, sizeof printed, "ws://%s:%d%s", client_url_host(&url).s, url.port, url.path);
        fuzz_must(client_url_parse(printed, &again));
        assert(strcmp(again.host, url.host) == 0 && again.port == url.port && strcmp(again.path, url.path) == 0);
        (void)client_url_poll(&url, &again);
    }
}

static void check_host(const char *text)
{
    char printed[2 * sizeof(mesh_host)];
    mesh_host host, again;
    if (mesh_host_split(text, &host) == MESH_OK && host.name[0] != '\0') {
        (void)snprintf(printed, sizeof printed, strpbrk(host.name, ":[") ? "[%s]:%s" : "%s:%s", host.name, host.port);
        fuzz_must(mesh_host_split(printed, &again));
        assert(strcmp(again.name, host.name) == 0 && strcmp(again.port, host.port) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    mesh_arena *arena = mesh_arena_new();
    for (char *rest = fuzz_string((mesh_slice){ data, size }, arena); rest != NULL;) {
        const char *item = cmd_args_next_item(&rest);
        check_url(item);
        check_host(item);
        (void)mesh_conf_is_bucket_url(item);
        assert(!mesh_conf_is_bucket_prefix(item) || (strstr(item, "/../") == NULL && strpbrk(item, "?#%&") == NULL));
    }
    mesh_arena_destroy(&arena);
    return 0;
}
