/* Sets the libcurl options that all outgoing requests share. */
#include "mesh/http/curl_request.h"

#include <assert.h>
#include <sys/socket.h>

#include "mesh/base/num.h"
#include "mesh/os/system.h"
#include "mesh/version.h"

static size_t on_body(char *data, size_t size, size_t n, void *arg)
{
    mesh_curl_request *request = arg;
    size_t fits = mesh_min(n * size, request->body_max - request->body->size);
    mesh_buf_put(request->body, data, fits);
    return fits; /* returning less than the full size makes libcurl abort the request */
}

/* Opens a socket for libcurl if the address filter permits the address. The filter checks the address that libcurl is
 * about to connect to, not the result of an earlier DNS lookup. This prevents DNS rebinding. */
static curl_socket_t open_public(void *arg, curlsocktype purpose, struct curl_sockaddr *address)
{
    mesh_curl_request *request = arg;
    (void)purpose;
    if (request->bad_address || !mesh_ip_filter_permits(request->allow, &address->addr)) {
        request->bad_address = true;
        return CURL_SOCKET_BAD;
    }
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

CURL *mesh_curl_request_new(mesh_curl_request *request, const char *url)
{
    CURL *easy = curl_easy_init();
    assert(easy);
    assert(request->body->size <= request->body_max);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_USERAGENT, MESH_USER_AGENT);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, request->plain ? "https,http" : "https");
    curl_easy_setopt(easy, CURLOPT_PROXY, ""); /* also ignores proxy environment variables */
    curl_easy_setopt(easy, CURLOPT_FOLLOWLOCATION, 0L);
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    /* Otherwise a request that times out during its DNS lookup blocks the caller until the lookup has ended. */
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)request->connect_ms);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)request->timeout_ms);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, request);
    curl_easy_setopt(easy, CURLOPT_CAINFO, mesh_system_ca_file(request->ca_file));
    curl_easy_setopt(easy, CURLOPT_CAPATH, mesh_system_ca_dir());
    if (request->public_only) {
        curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, open_public);
        curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, request);
    }
    return easy;
}
