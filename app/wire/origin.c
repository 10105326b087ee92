/* Reads origins with libcurl's URL parser. */
#include "wire/origin.h"

#include "base/buf.h"

#include <ctype.h>
#include <curl/curl.h>
#include <stdio.h>

/* nullptr if the URL has no such part. The caller frees it with curl_free(). */
static char *url_part(CURLU *url, CURLUPart which)
{
    char *text = nullptr;
    return curl_url_get(url, which, &text, CURLU_NO_DEFAULT_PORT) == CURLUE_OK ? text : nullptr;
}

static bool origin_of_parts(CURLU *url, struct origin *out)
{
    char *scheme = url_part(url, CURLUPART_SCHEME), *host = url_part(url, CURLUPART_HOST);
    char *port = url_part(url, CURLUPART_PORT), *path = url_part(url, CURLUPART_PATH);
    bool found = scheme != nullptr && host != nullptr &&
                 snprintf(out->text, sizeof out->text, "%s://%s:%s", scheme, host,
                          port != nullptr ? port : "") < ORIGIN_SIZE;
    for (char *p = out->text; found && *p != '\0'; p++)
        *p = (char)tolower((unsigned char)*p);
    out->is_whole_url = path == nullptr || strcmp(path, "/") == 0;
    curl_free(scheme);
    curl_free(host);
    curl_free(port);
    curl_free(path);
    return found;
}

bool origin_of_url(struct slice url, struct origin *out)
{
    if (url.n == 0)
        return false;
    struct buf text = {};
    buf_put_slice(&text, url);
    buf_putc(&text, '\0');
    CURLU *parts = curl_url();
    /* Apps and browser extensions have schemes of their own, as in capacitor://localhost. */
    bool found =
        curl_url_set(parts, CURLUPART_URL, text.p, CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK &&
        origin_of_parts(parts, out);
    curl_url_cleanup(parts);
    buf_free(&text);
    return found;
}

bool origin_has_host(const struct origin *origin, struct slice host)
{
    char url[ORIGIN_SIZE];
    struct origin target;
    int n = snprintf(url, sizeof url, "%.*s://%.*s", (int)strcspn(origin->text, ":"), origin->text,
                     SLICE_WHOLE(host));
    return n < ORIGIN_SIZE && origin_of_url(slice_of(url), &target) &&
           origin_equal(origin, &target);
}
