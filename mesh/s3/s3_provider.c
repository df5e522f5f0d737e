/* The two protocols that supply temporary credentials. */
#include "mesh/s3/s3_provider.h"

#include <arpa/inet.h>
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "mesh/base/num.h"
#include "mesh/http/curl_request.h"
#include "mesh/os/text_file.h"
#include "mesh/s3/s3_list.h"
#include "mesh/text/json.h"
#include "mesh/text/percent.h"
#include "mesh/text/utf8.h"

#define ECS_AGENT "169.254.170.2"
#define ATTEMPTS 3
#define PAUSE_MS 200 /* between attempts */

#define FAIL(why, ...) (mesh_utf8_format(why, MESH_S3_PROVIDER_WHY, __VA_ARGS__), false)

/* ---- the environment ---- */

static const char *variable(const char *name, const char *fallback)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : fallback;
}

static bool set_url(mesh_s3_provider *p, const char *url)
{
    return (strncmp(url, "https://", 8) == 0 || strncmp(url, "http://", 7) == 0) &&
           (size_t)snprintf(p->url, sizeof p->url, "%s", url) < sizeof p->url;
}

static bool init_web_identity(mesh_s3_provider *p, const char *region, char *why)
{
    p->token_file = variable("AWS_WEB_IDENTITY_TOKEN_FILE", NULL);
    p->role = variable("AWS_ROLE_ARN", NULL);
    p->session = variable("AWS_ROLE_SESSION_NAME", "parley");
    if (p->token_file == NULL || p->role == NULL) {
        return FAIL(why, "%s is not set", p->role == NULL ? "AWS_ROLE_ARN" : "AWS_WEB_IDENTITY_TOKEN_FILE");
    }
    const char *name = variable("AWS_ENDPOINT_URL_STS", NULL) != NULL ? "AWS_ENDPOINT_URL_STS" : "AWS_ENDPOINT_URL";
    const char *endpoint = variable(name, NULL);
    if (endpoint != NULL) {
        return set_url(p, endpoint) || FAIL(why, "%s must be an https:// or http:// URL", name);
    }
    region = variable("AWS_REGION", variable("AWS_DEFAULT_REGION", region));
    if (region[strspn(region, "abcdefghijklmnopqrstuvwxyz0123456789-")] != '\0') {
        return FAIL(why, "'%s' is not an AWS region; set AWS_REGION or AWS_ENDPOINT_URL_STS", region);
    }
    snprintf(p->url, sizeof p->url, "https://sts.%s.amazonaws.com%s/", region,
             strncmp(region, "cn-", 3) == 0 ? ".cn" : "");
    return true;
}

/* Returns true if what follows "http://" names this host, or the credentials agent of EKS or ECS. Like the AWS SDKs,
 * parley sends the token to no other host without TLS. */
static bool is_local(const char *rest)
{
    static const char *const hosts[] = { "localhost", "[::1]", "169.254.170.23", "[fd00:ec2::23]", ECS_AGENT };
    char host[64];
    struct in_addr address;
    const size_t n = rest[0] == '[' ? strcspn(rest, "]") + 1 : strcspn(rest, ":/");
    snprintf(host, sizeof host, "%.*s", (int)n, rest);
    bool is_listed = inet_pton(AF_INET, host, &address) == 1 && ntohl(address.s_addr) >> 24 == 127;
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++) {
        is_listed = is_listed || strcmp(host, hosts[i]) == 0;
    }
    return is_listed && memchr(rest, '@', strcspn(rest, "/")) == NULL; /* before an @, it would be a user name */
}

/* A path cannot change the host, as a value such as ".example" or "@example" would. */
static bool set_ecs_url(mesh_s3_provider *p, const char *path, char *why)
{
    if (path[0] != '/' || (size_t)snprintf(p->url, sizeof p->url, "http://" ECS_AGENT "%s", path) >= sizeof p->url) {
        return FAIL(why, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must be a path that starts with /");
    }
    return true;
}

static bool init_container(mesh_s3_provider *p, char *why)
{
    const char *url = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI", NULL);
    const char *path = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", NULL);
    p->token_file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", NULL);
    p->token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN", NULL);
    if (url == NULL && path != NULL) {
        return set_ecs_url(p, path, why);
    }
    if (url == NULL) {
        return FAIL(why,
                    "AWS_CONTAINER_CREDENTIALS_FULL_URI is not set, nor is AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    }
    if (!set_url(p, url) || (strncmp(url, "http://", 7) == 0 && !is_local(url + 7))) {
        return FAIL(why, "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https://, or http:// with a loopback address or "
                         "the agent of EKS or ECS");
    }
    return true;
}

bool mesh_s3_provider_init(mesh_s3_provider *p, mesh_s3_source source, const char *region,
                           char why[MESH_S3_PROVIDER_WHY])
{
    *p = (mesh_s3_provider){ .source = source, .ca_file = variable("AWS_CA_BUNDLE", NULL) };
    return source == MESH_S3_WEB_IDENTITY ? init_web_identity(p, region, why)
           : source == MESH_S3_CONTAINER  ? init_container(p, why)
                                          : FAIL(why, MESH_S3_SOURCE_RULE);
}

/* ---- responses ---- */

static bool is_printable(mesh_slice text, char lowest)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] < lowest || text.data[i] > '~') {
            return false;
        }
    }
    return text.size > 0;
}

/* Copies a field of a JSON response, or of an XML response if `json` is NULL. */
static bool read_field(mesh_slice body, const json_t *json, const char *name, char *to, size_t size)
{
    char element[MESH_S3_TOKEN_MAX + 8]; /* so that a truncated element never fits in `to` */
    mesh_s3_list_element(body, name, element, sizeof element);
    const char *text = json != NULL ? json_string_value(json_object_get(json, name)) : element;
    mesh_slice value = mesh_text_file_trim((mesh_slice){ (const uint8_t *)text, text != NULL ? strlen(text) : 0 });
    const bool is_valid = is_printable(value, '!') && value.size < size;
    if (is_valid) {
        snprintf(to, size, "%.*s", (int)value.size, (const char *)value.data);
    }
    sodium_memzero(element, sizeof element);
    return is_valid;
}

/* Parses a time in the format of RFC 3339, and ignores any fraction of a second. */
static bool read_time(const char *text, mesh_ms *wall)
{
    struct tm time = { 0 }, zone = { 0 };
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &time);
    rest = rest != NULL ? strptime(rest + strspn(rest, ".0123456789"), "%z", &zone) : NULL;
    *wall = ((mesh_ms)timegm(&time) - zone.tm_gmtoff) * 1000;
    return rest != NULL && *rest == '\0';
}

bool mesh_s3_provider_parse(mesh_s3_source source, mesh_slice body, mesh_s3 *s3)
{
    char expiration[64];
    json_error_t error;
    const bool is_json = source == MESH_S3_CONTAINER;
    json_t *json = is_json && body.size > 0 ? mesh_json_load((const char *)body.data, body.size, &error) : NULL;
    const bool ok = (json != NULL || !is_json) && read_field(body, json, "AccessKeyId", s3->id, sizeof s3->id) &&
                    read_field(body, json, "SecretAccessKey", s3->secret, sizeof s3->secret) &&
                    read_field(body, json, is_json ? "Token" : "SessionToken", s3->token, sizeof s3->token) &&
                    read_field(body, json, "Expiration", expiration, sizeof expiration) &&
                    read_time(expiration, &s3->expires_wall);
    json_decref(json);
    return ok;
}

/* ---- requests ---- */

static void wipe(mesh_buf *buf)
{
    if (buf->size > 0) {
        sodium_memzero(buf->data, buf->size);
    }
    mesh_buf_fini(buf);
}

/* Appends the token and a NUL. The token is empty if the provider has none. */
static bool read_token(const mesh_s3_provider *p, mesh_buf *token, char *why)
{
    mesh_buf text = { 0 };
    bool ok = true;
    errno = EFBIG; /* the only failure for which no system call sets it */
    if (p->token_file == NULL) {
        mesh_buf_puts(&text, p->token != NULL ? p->token : "");
    } else if (mesh_text_file_read(p->token_file, MESH_S3_PROVIDER_MAX, &text) != MESH_OK) {
        ok = FAIL(why, "the token file cannot be read: %s: %s", strerror(errno), p->token_file);
    }
    const mesh_slice trimmed = mesh_text_file_trim(mesh_buf_slice(&text));
    if (ok && (p->token_file != NULL || p->token != NULL) && !is_printable(trimmed, ' ')) {
        ok = FAIL(why, "the token must be one line of ASCII text");
    }
    mesh_buf_put(token, trimmed.data, trimmed.size);
    mesh_buf_put(token, "", 1);
    wipe(&text);
    return ok;
}

/* Appends what authenticates the request, and a NUL: a form for STS, and otherwise a header. */
static void put_proof(const mesh_s3_provider *p, const char *token, mesh_buf *out)
{
    if (p->source == MESH_S3_WEB_IDENTITY) {
        mesh_buf_puts(out, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=");
        mesh_percent_encode(p->role, out);
        mesh_buf_puts(out, "&RoleSessionName=");
        mesh_percent_encode(p->session, out);
        mesh_buf_puts(out, "&WebIdentityToken=");
        mesh_percent_encode(token, out);
    } else {
        mesh_buf_puts(out, "Authorization: "); /* libcurl omits an empty header */
        mesh_buf_puts(out, token);
    }
    mesh_buf_put(out, "", 1);
}

static int on_progress(void *give_up, curl_off_t down_total, curl_off_t down, curl_off_t up_total, curl_off_t up)
{
    (void)down_total, (void)down, (void)up_total, (void)up;
    return atomic_load((const atomic_bool *)give_up);
}

typedef struct exchange {
    const atomic_bool *give_up;
    mesh_ms deadline;
    mesh_buf proof, response;
    CURLcode result;
    long status;
    char code[MESH_S3_LIST_ERROR_SIZE];
} exchange;

/* Makes one attempt. Returns true if it failed in a way that another attempt might not. */
static bool attempt(const mesh_s3_provider *p, exchange *x)
{
    const mesh_ms left = mesh_later(x->deadline - mesh_clock_now().mono, 1);
    mesh_curl_request request = { .plain = true,
                                  .ca_file = p->ca_file,
                                  .connect_ms = left,
                                  .timeout_ms = left,
                                  .body = &x->response,
                                  .body_max = MESH_S3_PROVIDER_MAX };
    struct curl_slist *headers = NULL;
    wipe(&x->response);
    CURL *easy = mesh_curl_request_new(&request, p->url);
    if (p->source == MESH_S3_WEB_IDENTITY) {
        curl_easy_setopt(easy, CURLOPT_POSTFIELDS, x->proof.data);
    } else {
        headers = curl_slist_append(NULL, (const char *)x->proof.data);
        curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
    }
    curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl_easy_setopt(easy, CURLOPT_XFERINFODATA, x->give_up);
    curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
    x->result = curl_easy_perform(easy);
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &x->status);
    curl_easy_cleanup(easy);
    curl_slist_free_all(headers);
    mesh_s3_list_error(mesh_buf_slice(&x->response), x->code);
    return x->result != CURLE_OK || x->status >= 500 || x->status == 429 || strcmp(x->code, "Throttling") == 0 ||
           strcmp(x->code, "IDPCommunicationError") == 0;
}

/* An explanation has only the status and the code, because the rest of a response could quote the token. */
static bool read_result(const mesh_s3_provider *p, const exchange *x, mesh_s3 *s3, char *why)
{
    const char *name = p->source == MESH_S3_WEB_IDENTITY ? "STS" : "the container credentials URL";
    if (x->result != CURLE_OK) {
        return FAIL(why, "the request to %s failed: %s", name, curl_easy_strerror(x->result));
    }
    if (x->status != 200) {
        return FAIL(why, "%s responded with HTTP %ld%s%s", name, x->status, x->code[0] != '\0' ? " " : "", x->code);
    }
    if (!mesh_s3_provider_parse(p->source, mesh_buf_slice(&x->response), s3)) {
        return FAIL(why, "%s responded without valid credentials", name);
    }
    return s3->expires_wall > mesh_clock_now().wall ||
           FAIL(why, "%s responded with expired credentials; check this host's clock", name);
}

bool mesh_s3_provider_fetch(const mesh_s3_provider *p, const atomic_bool *give_up, mesh_s3 *s3,
                            char why[MESH_S3_PROVIDER_WHY])
{
    exchange x = { .give_up = give_up, .deadline = mesh_clock_now().mono + MESH_S3_PROVIDER_MS };
    mesh_buf token = { 0 };
    bool ok = read_token(p, &token, why);
    if (ok) {
        put_proof(p, (const char *)token.data, &x.proof);
        for (unsigned n = 1; attempt(p, &x) && n < ATTEMPTS; n++) {
            if (atomic_load(give_up) || mesh_clock_now().mono + 2 * PAUSE_MS > x.deadline) {
                break;
            }
            usleep(PAUSE_MS * 1000);
        }
        ok = read_result(p, &x, s3, why);
    }
    wipe(&token);
    wipe(&x.proof);
    wipe(&x.response);
    return ok;
}

void mesh_s3_provider_setup(void)
{
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
}
