/* The C libraries that the Swift SDK uses on Linux. */
#pragma once
#include <curl/curl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <zlib.h>

/* Opens a WebSocket, and stores its descriptor in `fd`. Swift cannot call libcurl's variadic functions. */
static inline CURLcode parley_curl_connect(CURL *curl, const char *url, struct curl_slist *headers, int *fd)
{
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(curl, CURLOPT_CONNECT_ONLY, 2L);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, 10L);
    CURLcode result = curl_easy_perform(curl);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, 0L);
    return result == CURLE_OK ? curl_easy_getinfo(curl, CURLINFO_ACTIVESOCKET, fd) : result;
}

/* Sends a POST request. The caller must free `response`, which is text and may be NULL. */
static inline CURLcode parley_curl_post(const char *url, struct curl_slist *headers, const char *body, long timeout_ms,
                                        long *status, char **response)
{
    size_t size;
    FILE *output = open_memstream(response, &size);
    if (!output)
        return CURLE_OUT_OF_MEMORY;
    CURL *curl = curl_easy_init();
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, output);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, timeout_ms);
    CURLcode result = curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, status);
    curl_easy_cleanup(curl);
    fclose(output);
    return result;
}
