/* Requests over libcurl, and the exit code of each failure. */
#include "ctl/remote/client.h"

#include "base/exit_code.h"
#include "base/settings.h"
#include "base/settings_file.h"
#include "ctl/remote/interrupt.h"
#include "ctl/remote/proxy.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/url.h"
#include "wire/input.h"
#include "wire/uri.h"

#include <stdarg.h>
#include <stdio.h>

enum { REQUEST_TIMEOUT_S = 300, ANSWER_MAX_BYTES = 1 << 30 };
enum { NOTICE_MAX_BYTES = 4096 };
enum { IDLE_MAX_S = 118, IDLE_BEFORE_CHANGE_MAX_S = 1 }; /* the first is libcurl's default */

static size_t client_receive(const char *bytes, size_t size, size_t count, void *context)
{
    struct client *client = context;
    if (client->received.n > ANSWER_MAX_BYTES)
        return 0;
    buf_put(&client->received, bytes, size * count);
    return size * count;
}

/* libcurl calls this about once a second, and gives up the request unless it returns 0. */
static int client_progress(void *, curl_off_t, curl_off_t, curl_off_t, curl_off_t)
{
    return interrupt_overdue();
}

void client_say_once(struct client *client, const char *format, ...)
{
    char text[NOTICE_MAX_BYTES];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (json_object_object_get_ex(client->warnings, text, NULL))
        return;
    terminal_note("queenctl: %s", text);
    json_tree_add(client->warnings, text, NULL);
}

static bool warning_contains(struct slice text, const char *part)
{
    return part != NULL && memmem(text.p, text.n, part, strlen(part)) != NULL;
}

static size_t client_receive_header(const char *line, size_t size, size_t count, void *context)
{
    const struct slice name = SLICE_LITERAL("Queen-Warning:");
    const struct slice drained = SLICE_LITERAL("Queen-Drained:");
    const struct slice basic = SLICE_LITERAL("WWW-Authenticate: Basic");
    const struct slice note = SLICE_LITERAL(INPUT_NOTE);
    const struct slice protection = SLICE_LITERAL("is protected and was not changed");
    struct client *client = context;
    size_t length = size * count;
    client->drained |= length > drained.n && strncasecmp(line, drained.p, drained.n) == 0;
    client->asked_for_password |= length > basic.n && strncasecmp(line, basic.p, basic.n) == 0;
    if (length > name.n && strncasecmp(line, name.p, name.n) == 0) {
        struct slice text = slice_trim((struct slice){line + name.n, length - name.n});
        bool is_note = text.n > note.n && memcmp(text.p, note.p, note.n) == 0;
        if (!warning_contains(text, client->expected_warning))
            client_say_once(client, "%s%.*s", is_note ? "" : "warning: ", (int)text.n, text.p);
        client->warned_protected |= memmem(text.p, text.n, protection.p, protection.n) != NULL;
    }
    return length;
}

static const char *client_setting(const struct options *options, enum option_id id,
                                  const char *variable)
{
    return options->value[id] != NULL ? options->value[id] : settings_env(variable);
}

const char *client_given_url(const struct options *options)
{
    return client_setting(options, OPT_URL, "QUEENCTL_URL");
}

const char *client_authorities(const struct options *options)
{
    return client_setting(options, OPT_CACERT, "QUEENCTL_CACERT");
}

void client_local_url(struct buf *url)
{
    struct err err;
    if (!settings_file_apply(&err))
        terminal_note("queenctl: warning: %s; name the broker with --url", err.text);
    const char *list = settings_env("QUEEN_BIND"), *port = settings_env("QUEEN_PORT");
    struct slice host;
    if (list == NULL || !settings_list_next(&list, &host) || slice_is(host, "0.0.0.0"))
        host = slice_of("127.0.0.1");
    bool bare_ipv6 = *host.p != '[' && memchr(host.p, ':', host.n) != NULL;
    buf_printf(url, bare_ipv6 ? "%s://[%.*s]:%s" : "%s://%.*s:%s",
               settings_env("QUEEN_TLS_CERTIFICATE") != NULL ? "https" : "http", SLICE_ARGS(host),
               port != NULL ? port : "6632");
}

/* Adds nothing for a NULL value. */
static bool client_add_header(struct client *client, const char *start, const char *value)
{
    if (value == NULL)
        return true;
    if (strpbrk(value, "\r\n") != NULL)
        return terminal_error("the token and the tenant must not contain a line break");
    struct buf line = {0};
    buf_printf(&line, "%s %s%c", start, value, '\0');
    client->headers = curl_slist_append(client->headers, line.p);
    buf_free(&line);
    return client->headers != NULL || terminal_error("out of memory");
}

bool client_open(struct client *client, const struct options *options)
{
    *client = (struct client){.warnings = json_tree_new(), .exit_code = CTL_FAILED};
    channel_open(&client->channel);
    CURL *curl = client->channel.curl;
    const char *url = client_given_url(options);
    if (url == NULL)
        client_local_url(&client->base);
    else if (strncasecmp(url, "http://", 7) == 0 || strncasecmp(url, "https://", 8) == 0)
        buf_put(&client->base, url, strlen(url) - (url[strlen(url) - 1] == '/'));
    else
        return terminal_error("the URL must start with http:// or https://");
    /* libcurl drops a blank header, which would select the default tenant. */
    const char *tenant = client_setting(options, OPT_TENANT, "QUEENCTL_TENANT");
    if (tenant != NULL && slice_trim(slice_of(tenant)).n == 0)
        return terminal_error("the tenant is blank; it must be a UUID");
    if (!client_add_header(client, "Content-Type:", "application/json") ||
        !client_add_header(client, "Authorization: Bearer",
                           client_setting(options, OPT_TOKEN, "QUEENCTL_TOKEN")) ||
        !client_add_header(client, "X-Queen-Tenant:", tenant))
        return false;
    const char *authorities = client_authorities(options);
    if (authorities != NULL)
        curl_easy_setopt(curl, CURLOPT_CAINFO, authorities);
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, client->headers);
    /* Under HTTP/2, a timeout ends only the request, and the next one gets the same connection. */
    curl_easy_setopt(curl, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl_easy_setopt(curl, CURLOPT_PATH_AS_IS, 1L); /* ".." is a valid name */
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, (long)REQUEST_TIMEOUT_S);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, client_receive);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, client);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, client_receive_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, client);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, client_progress);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    return true;
}

void client_close(struct client *client)
{
    channel_close(&client->channel);
    curl_slist_free_all(client->headers);
    json_object_put(client->warnings);
    buf_free(&client->base);
    buf_free(&client->target);
    buf_free(&client->received);
    arena_free(&client->arena);
}

struct slice client_url(const struct client *client)
{
    return buf_slice(&client->base);
}

void client_path_peek(struct client *client, struct json_object *body)
{
    json_tree_add_bool(body, "peek", true);
    client_path(client, "fetch");
    client_allow_repeat(client, true);
}

void client_set_timeout(struct client *client, int64_t ms)
{
    curl_easy_setopt(client->channel.curl, CURLOPT_TIMEOUT_MS, (long)ms);
}

static void client_put_encoded(struct client *client, const char *text)
{
    char *encoded = curl_easy_escape(client->channel.curl, text, 0);
    if (encoded == NULL)
        die("out of memory");
    buf_put_slice(&client->target, slice_of(encoded));
    curl_free(encoded);
}

void client_path(struct client *client, const char *pattern, ...)
{
    va_list names;
    va_start(names, pattern);
    buf_clear(&client->target);
    buf_put_slice(&client->target, buf_slice(&client->base));
    BUF_PUT_LITERAL(&client->target, "/api/v1/");
    for (; *pattern != '\0'; pattern++) {
        if (*pattern == ':')
            client_put_encoded(client, va_arg(names, const char *));
        else
            buf_putc(&client->target, *pattern);
    }
    va_end(names);
}

void client_parameter(struct client *client, const char *name, const char *value)
{
    if (value == NULL)
        return;
    struct slice path, query, earlier;
    bool found;
    uri_split(buf_slice(&client->target), &path, &query);
    if (uri_param(query, name, &client->arena, &earlier, &found, NULL) && found)
        return;
    buf_printf(&client->target, "%c%s=", query.n == 0 ? '?' : '&', name);
    client_put_encoded(client, value);
}

void client_filters(struct client *client, const struct options *options)
{
    for (enum option_id id = 0; id < OPT_COUNT; id++)
        if (options_parameter(id) != NULL)
            client_parameter(client, options_parameter(id), options->value[id]);
}

static bool client_route_unknown(const struct client *client)
{
    return client->answer.type == JSON_ABSENT ||
           slice_is(answer_get(client->answer, "code").raw, "\"no_such_route\"");
}

static int client_exit_code(const struct client *client)
{
    long status = client->status;
    if (status == 401 || status == 403)
        return CTL_DENIED;
    if (status == 404 && !client_route_unknown(client))
        return CTL_NOT_FOUND;
    return status == 0 || status == 429 || (status >= 502 && status <= 504) ? CTL_DEGRADED
                                                                            : CTL_FAILED;
}

/* libcurl completes a relative redirect with the request's password and query. */
static bool client_refuse_redirect(struct client *client, const char *location)
{
    const char *route = strstr(location, "/api/v1/");
    size_t length = strcspn(location, "?#");
    if (route != NULL && (size_t)(route - location) < length)
        length = (size_t)(route - location);
    struct buf shown = {0};
    url_put_shown(&shown, (struct slice){location, length});
    (void)err_set(&client->error, "a redirect to %.*s is not followed (HTTP %ld); check --url",
                  SLICE_WHOLE(buf_slice(&shown)), client->status);
    buf_free(&shown);
    return false;
}

static bool client_read_answer(struct client *client)
{
    const char *location = NULL;
    curl_easy_getinfo(client->channel.curl, CURLINFO_REDIRECT_URL, &location);
    if (client->status / 100 == 3 && location != NULL)
        return client_refuse_redirect(client, location);
    /* The broker never asks for a password, so this is a web server in front of it. */
    if (client->status == 401 && client->asked_for_password)
        return err_set(&client->error,
                       "the web server needs a valid user and password (HTTP 401); give no token, "
                       "and write USER:PASSWORD@ before the host in QUEENCTL_URL or --url");
    if (!json_validate(arena_copy(&client->arena, buf_slice(&client->received)), &client->answer,
                       &client->error)) {
        client->answer = (struct json_value){0};
        return err_set(&client->error, "the answer is not JSON (HTTP %ld); check --url",
                       client->status);
    }
    if (client->status / 100 == 2)
        return true;
    if (client_route_unknown(client))
        return err_set(&client->error, "the broker has no such route; check --url and its version");
    bool explained = answer_has(client->answer, "error");
    if (client->status == 403 && answer_has(client->answer, "detail"))
        return err_set(&client->error, "%s (HTTP 403): %s",
                       answer_text(&client->arena, client->answer, "error"),
                       answer_text(&client->arena, client->answer, "detail"));
    return err_set(
        &client->error, "%s (HTTP %ld)%s",
        explained ? answer_text(&client->arena, client->answer, "error") : "the request failed",
        client->status,
        client->status == 401 ? "; give a valid token with --token or QUEENCTL_TOKEN" : "");
}

static void client_explain_failure(struct client *client, CURLcode result)
{
    struct buf shown = {0};
    url_put_shown(&shown, client_url(client));
    (void)err_set(&client->error, "%.*s: %s", SLICE_ARGS(shown), curl_easy_strerror(result));
    buf_free(&shown);
}

void client_allow_repeat(struct client *client, bool harmless)
{
    client->repeatable = harmless;
}

CURL *client_prepare(struct client *client, const char *method, struct slice body)
{
    CURL *curl = client->channel.curl;
    curl_easy_setopt(curl, CURLOPT_URL, arena_cstr(&client->arena, buf_slice(&client->target)));
    curl_easy_setopt(curl, CURLOPT_HTTPGET, 1L); /* forgets the previous body */
    if (body.n > 0) {
        curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)body.n);
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, body.p);
    }
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
    buf_clear(&client->received);
    client->answer = (struct json_value){0};
    client->status = 0;
    client->warned_protected = client->drained = client->asked_for_password = false;
    channel_begin(&client->channel, client->repeatable);
    return curl;
}

bool client_may_have_acted(const struct client *client)
{
    return channel_has_sent(&client->channel) && client->status / 100 != 3 &&
           client->status / 100 != 4;
}

bool client_conclude(struct client *client, CURLcode result)
{
    CURL *curl = client->channel.curl;
    result = channel_result(&client->channel, result);
    if (result == CURLE_OK)
        curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &client->status);
    else
        client_explain_failure(client, result);
    bool done = result == CURLE_OK && client_read_answer(client);
    if (!done && client->status != 204 && client->answer.type == JSON_ABSENT)
        proxy_explain(&client->channel, result, &client->error);
    client->in_doubt = !done && !client->repeatable && client_may_have_acted(client);
    client->repeatable = false;
    client->exit_code = client_exit_code(client);
    return done;
}

bool client_send(struct client *client, const char *method, struct slice body)
{
    client->repeatable |= strcmp(method, "GET") == 0;
    /* A connection that was idle, as during a question, may end just as a change is sent. */
    curl_easy_setopt(client->channel.curl, CURLOPT_MAXAGE_CONN,
                     (long)(client->repeatable ? IDLE_MAX_S : IDLE_BEFORE_CHANGE_MAX_S));
    return client_conclude(client, curl_easy_perform(client_prepare(client, method, body)));
}

bool client_call(struct client *client, const char *method, struct json_object *body)
{
    struct buf text = {0};
    if (body != NULL)
        json_tree_write(&text, body);
    bool done = client_send(client, method, buf_slice(&text));
    buf_free(&text);
    return done || terminal_error("%s", client->error.text);
}

bool client_take_doubt(struct client *client)
{
    bool in_doubt = client->in_doubt;
    client->in_doubt = false;
    return in_doubt;
}

int64_t client_retry_after_s(const struct client *client)
{
    curl_off_t seconds = 0;
    curl_easy_getinfo(client->channel.curl, CURLINFO_RETRY_AFTER, &seconds);
    return seconds > 0 ? seconds : 1;
}

bool client_not_found(struct client *client, const char *kind, const char *name)
{
    client->exit_code = CTL_NOT_FOUND;
    return terminal_error("%s %s not found", kind, name);
}

bool client_wrong_usage(struct client *client, const char *reason)
{
    client->exit_code = CTL_USAGE;
    return terminal_error("%s", reason);
}

bool client_require_queue(struct client *client, const char *queue)
{
    client_path(client, "resources/queues/:/depth?limit=1", queue);
    return client_call(client, "GET", NULL);
}
