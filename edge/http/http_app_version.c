/* Reads the version of a built web app, and compares it with the server's. */
#include "edge/http/http_app_version.h"

#include <stdio.h>
#include <string.h>

#include "mesh/version.h"

/* Stores the version of the app in dir, or the empty string if dir does not hold parley's app. */
static void read_version(const char *dir, char out[EDGE_HTTP_APP_VERSION_SIZE])
{
    char path[MESH_FILE_PATH];
    mesh_buf text = { 0 };
    out[0] = '\0';
    int n = snprintf(path, sizeof path, "%s/+version", dir);
    if (dir[0] != '\0' && n > 0 && (size_t)n < sizeof path &&
        mesh_file_read(path, EDGE_HTTP_APP_VERSION_SIZE - 1, &text) == MESH_OK) {
        mesh_buf_put(&text, "", 1);
        const char *line = (const char *)text.data;
        snprintf(out, EDGE_HTTP_APP_VERSION_SIZE, "%.*s", (int)strcspn(line, "\r\n"), line);
    }
    mesh_buf_fini(&text);
}

/* As in semantic versioning, the text after a plus sign identifies a build of the release. */
static bool is_of_this_release(const char *version)
{
    size_t n = strcspn(MESH_VERSION, "+");
    return strcspn(version, "+") == n && strncmp(version, MESH_VERSION, n) == 0;
}

void edge_http_app_version_compare(const char *web_dir, const char *bundled_dir, edge_http_app_version *out)
{
    read_version(web_dir, out->app);
    read_version(bundled_dir, out->server);
    bool matches;
    if (is_of_this_release(out->server)) {
        matches = strcmp(out->app, out->server) == 0;
        snprintf(out->advice, sizeof out->advice, "set edge.web_dir to %s, and restart", bundled_dir);
    } else {
        matches = is_of_this_release(out->app);
        snprintf(out->server, sizeof out->server, MESH_VERSION);
        snprintf(out->advice, sizeof out->advice,
                 "build or install this release's web app, set edge.web_dir to its directory, and restart");
    }
    out->differs = out->app[0] != '\0' && !matches;
}
