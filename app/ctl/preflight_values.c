/* Checks the settings that are text to settings_load(), but have a form. */
#include "ctl/preflight.h"

#include "base/logger.h"
#include "base/settings_file.h"
#include "pg/conninfo.h"

#include <fnmatch.h>
#include <libpq-fe.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS       "0123456789"
#define ALPHANUMERIC DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

enum {
    PORT_MAX = 65535,
    FRONT_REQUESTS_MAX = 65535, /* the largest limit_conn that nginx accepts */
    HOST_NAME_BYTES = 253,      /* the longest name in the DNS */
    OPTIONS_MAX = 128,          /* well above the number of libpq's options */
};

static bool consists_of(const char *text, const char *characters)
{
    return text[strspn(text, characters)] == '\0';
}

static bool is_unset_or_count(const char *text, int64_t most)
{
    int64_t n = strtoll(text, NULL, 10);
    return *text == '\0' || (consists_of(text, DIGITS) && n >= 1 && n <= most);
}

/* The path goes into nginx's configuration unquoted. */
static bool check_front_path(const char *name, const char *path, struct err *err)
{
    return *path == '\0' || (*path == '/' && consists_of(path, ALPHANUMERIC "/._+@=,-")) ||
           err_set(err, "%s: an absolute path of letters, digits and ._+@=,- is needed", name);
}

/* A name goes into nginx's server_name, which gives other characters a meaning. */
static bool is_host_name(struct slice name)
{
    if (slice_is(name, "*"))
        return true;
    if (strncmp(name.p, "*.", 2) == 0)
        name = (struct slice){name.p + 2, name.n - 2};
    return name.n > 0 && name.n <= HOST_NAME_BYTES &&
           strspn(name.p, ALPHANUMERIC "._-") == name.n && name.p[0] != '.' &&
           name.p[name.n - 1] != '.' && memmem(name.p, name.n, "..", 2) == nullptr;
}

static bool check_host_names(const char *list, struct err *err)
{
    for (struct slice name; settings_list_next(&list, &name);)
        if (!is_host_name(name))
            return err_set(err,
                           "QUEEN_HOST_NAMES: \"%.*s\" is not a name such as mq.example.com or "
                           "*.example.com, without a port",
                           SLICE_ARGS(name));
    return true;
}

static bool check_front(const struct settings *s, struct err *err)
{
    if (!is_unset_or_count(s->port, PORT_MAX))
        return err_set(err, "QUEEN_PORT=%s: a port number from 1 to %d is needed", s->port,
                       PORT_MAX);
    if (!consists_of(s->bind, ALPHANUMERIC ".:,") ||
        fnmatch("@(,*|*,|*,,*)", s->bind, FNM_EXTMATCH) == 0)
        return err_set(err, "QUEEN_BIND=%s: an address is needed", s->bind);
    if (*s->front_max_requests == '0' ||
        !is_unset_or_count(s->front_max_requests, FRONT_REQUESTS_MAX))
        return err_set(err, "QUEEN_FRONT_MAX_REQUESTS=%s: a number from 1 to %d is needed",
                       s->front_max_requests, FRONT_REQUESTS_MAX);
    if ((*s->tls_certificate == '\0') != (*s->tls_key == '\0'))
        return err_set(err, "%s=: TLS needs a file here too",
                       *s->tls_key == '\0' ? "QUEEN_TLS_KEY" : "QUEEN_TLS_CERTIFICATE");
    return check_host_names(s->host_names, err) &&
           check_front_path("QUEEN_SOCKET", s->socket, err) &&
           check_front_path("QUEEN_TLS_CERTIFICATE", s->tls_certificate, err) &&
           check_front_path("QUEEN_TLS_KEY", s->tls_key, err);
}

/* Queue URLs continue it with a path. */
static bool check_sqs_url(const char *url, struct err *err)
{
    const char *host = strncmp(url, "http://", 7) == 0    ? url + 7
                       : strncmp(url, "https://", 8) == 0 ? url + 8
                                                          : "";
    return *url == '\0' ||
           (*host != '\0' && *host != '/' && consists_of(host, ALPHANUMERIC "/:[]._~%+-")) ||
           err_set(err, "QUEEN_SQS_URL: a URL such as https://mq.example.com/mq is needed, without "
                        "a user or a query");
}

/* The logger judges its own settings, but must not create a file, which could then be root's. */
static bool check_log(const struct settings *s, struct err *err)
{
    struct settings without_files = *s;
    without_files.run_dir = "/dev/null";
    if (*s->log_output == '/')
        without_files.log_output = "stderr";
    return logger_configure(&without_files, err);
}

/* libpq judges the values of options only when it connects, so it gets a host that cannot be one.
 * A service file could name another host. */
static bool options_are_valid(const PQconninfoOption *options)
{
    const char *names[OPTIONS_MAX] = {"host", "port"}, *values[OPTIONS_MAX] = {"/dev/null", "1"};
    size_t n = 2;
    if (settings_env("PGSERVICE") != NULL || settings_env("PGHOSTADDR") != NULL)
        return true;
    for (const PQconninfoOption *o = options; o->keyword != NULL; o++) {
        bool is_port = strcmp(o->keyword, "port") == 0;
        if (o->val == NULL || strncmp(o->keyword, "host", strlen("host")) == 0)
            continue;
        if (strcmp(o->keyword, "service") == 0)
            return true;
        if (is_port && !consists_of(o->val, DIGITS ",+ "))
            return false;
        if (!is_port && n < OPTIONS_MAX - 1) {
            names[n] = o->keyword;
            values[n++] = o->val;
        }
    }
    return PQpingParams(names, values, 0) != PQPING_NO_ATTEMPT;
}

/* libpq's own message would quote the string, and with it a password. */
static bool check_database_url(const struct settings *s, struct err *err)
{
    const char *url = s->database_url;
    if (settings_is_private_cluster(url, s->run_dir) ||
        (strchr(url, '=') == NULL && strstr(url, "://") == NULL))
        return true;
    PQconninfoOption *options = PQconninfoParse(url, NULL);
    if (options == NULL)
        return pg_conninfo_check(url, err);
    bool valid = options_are_valid(options);
    PQconninfoFree(options);
    return valid || err_set(err, "QUEEN_DATABASE_URL: libpq refuses the value of an option, such "
                                 "as port or sslmode, or finds no user name");
}

bool preflight_values(const struct settings *s, struct err *err)
{
    if (!is_unset_or_count(s->workers, s->worker_slots))
        return err_set(err,
                       "QUEEN_WORKERS=%s: a number from 1 to %d (QUEEN_WORKER_SLOTS) is needed",
                       s->workers, (int)s->worker_slots);
    return (!s->nginx || check_front(s, err)) && check_sqs_url(s->sqs_url, err) &&
           check_log(s, err) && check_database_url(s, err);
}
