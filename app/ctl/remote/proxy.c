/* libcurl before 8.7 does not say whether it used a proxy, but another port than the URL's shows
 * it. Only the variable is named, because its value may hold a password. */
#include "ctl/remote/proxy.h"

#include "base/settings_file.h"
#include "ctl/remote/url.h"

#include <stdlib.h>
#include <string.h>

/* In libcurl's order. NULL if none is set. */
static const char *proxy_variable(const char *url)
{
    static const char *const plain[] = {"http_proxy", "all_proxy", "ALL_PROXY", NULL};
    static const char *const secure[] = {"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY",
                                         NULL};
    const char *const *name = strncasecmp(url, "https:", 6) == 0 ? secure : plain;
    while (*name != NULL && settings_env(*name) == NULL)
        name++;
    return *name;
}

void proxy_explain(const struct channel *channel, CURLcode result, struct err *error)
{
    const char *url = NULL;
    curl_easy_getinfo(channel->curl, CURLINFO_EFFECTIVE_URL, &url);
    const char *variable = url != NULL ? proxy_variable(url) : NULL;
    if (variable == NULL)
        return;
    struct buf shown = {0}; /* libcurl may take a part of a password for the host */
    url_put_shown(&shown, slice_of(url));
    buf_putc(&shown, '\0');
    CURLU *parts = curl_url();
    char *host = NULL, *own_port = NULL;
    if (curl_url_set(parts, CURLUPART_URL, shown.p, 0) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
        curl_url_get(parts, CURLUPART_PORT, &own_port, CURLU_DEFAULT_PORT) == CURLUE_OK &&
        (result == CURLE_COULDNT_RESOLVE_PROXY ||
         (channel->port > 0 && channel->port != strtol(own_port, NULL, 10)))) {
        struct err reason = *error;
        (void)err_set(error, "%s; the request went to the proxy in %s, which no_proxy=%s avoids",
                      reason.text, variable, host);
    }
    curl_free(host);
    curl_free(own_port);
    curl_url_cleanup(parts);
    buf_free(&shown);
}
