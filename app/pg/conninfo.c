/* Starting a connection: defaults, the operator's string, what we insist on, choice of a host. */
#include "pg/conninfo.h"

#include "base/buf.h"

#include <stdlib.h>
#include <string.h>

static size_t list_length(const char *list)
{
    size_t n = 1;
    for (; *list != '\0'; list++)
        n += *list == ',';
    return n;
}

/* Appends element `index` of a comma-separated list. */
static void list_element(struct buf *out, const char *list, size_t index)
{
    while (index-- > 0)
        list = strchr(list, ',') + 1;
    buf_put(out, list, strcspn(list, ","));
}

enum { KEYWORDS_MAX = 128 }; /* well above the number of libpq's options */

struct keywords {
    const char *names[KEYWORDS_MAX], *values[KEYWORDS_MAX];
    size_t count;
};

static void keyword_add(struct keywords *k, const char *name, const char *value)
{
    k->names[k->count] = name;
    k->values[k->count++] = value;
}

static const char *option_value(const PQconninfoOption *options, const char *keyword)
{
    for (const PQconninfoOption *o = options; o->keyword != NULL; o++)
        if (strcmp(o->keyword, keyword) == 0)
            return o->val != NULL && *o->val != '\0' ? o->val : NULL;
    return NULL;
}

static size_t hosts_listed(const PQconninfoOption *options)
{
    const char *host = option_value(options, "host");
    const char *hostaddr = option_value(options, "hostaddr");
    return host != NULL ? list_length(host) : hostaddr != NULL ? list_length(hostaddr) : 1;
}

unsigned pg_host_count(const char *conninfo)
{
    PQconninfoOption *options = PQconninfoParse(conninfo, NULL);
    size_t n = options != NULL ? hosts_listed(options) : 1;
    PQconninfoFree(options);
    return (unsigned)n;
}

/* Adds the operator's options. host, hostaddr and port are parallel lists, of which one element is
 * taken; a single port stands for all. libpq refuses lists of other lengths itself. */
static void options_add(struct keywords *k, const PQconninfoOption *options, unsigned host,
                        struct buf chosen[3])
{
    static const char *const lists[] = {"host", "hostaddr", "port"};
    size_t n = hosts_listed(options);
    for (const PQconninfoOption *o = options; o->keyword != NULL; o++) {
        const char *value = o->val;
        if (value == NULL)
            continue;
        for (size_t i = 0; i < 3; i++) {
            if (strcmp(o->keyword, lists[i]) != 0 || list_length(value) != n)
                continue;
            list_element(&chosen[i], value, host % n);
            buf_putc(&chosen[i], '\0');
            value = chosen[i].p;
        }
        keyword_add(k, o->keyword, value);
    }
}

PGconn *pg_connect_start(const char *conninfo, const char *application_name, unsigned host,
                         struct err *err)
{
    PQconninfoOption *options = NULL;
    bool is_string = strchr(conninfo, '=') != NULL || strstr(conninfo, "://") != NULL;
    if (is_string && (options = PQconninfoParse(conninfo, NULL)) == NULL) {
        (void)err_set(err, "the connection string cannot be parsed");
        return NULL;
    }
    struct keywords k = {.count = 0};
    struct buf chosen[3] = {{0}};
    /* libpq: later keywords win. A peer that has gone without a word is noticed within 20 s. */
    keyword_add(&k, "keepalives_idle", "10");
    keyword_add(&k, "keepalives_interval", "5");
    keyword_add(&k, "keepalives_count", "2");
    keyword_add(&k, "tcp_user_timeout", "20000");
    /* For hosts that libpq finds elsewhere, such as in PGHOST. */
    keyword_add(&k, "target_session_attrs", "read-write");
    if (options != NULL)
        options_add(&k, options, host, chosen);
    else
        keyword_add(&k, "dbname", conninfo);
    keyword_add(&k, "application_name", application_name);
    keyword_add(&k, "client_encoding", "UTF8");
    PGconn *pg = PQconnectStartParams(k.names, k.values, 0);
    if (pg == NULL)
        die("out of memory for a database connection");
    (void)PQsetErrorVerbosity(pg, PQERRORS_VERBOSE); /* for pg_limit_reached() */
    PQconninfoFree(options);
    for (size_t i = 0; i < 3; i++)
        buf_free(&chosen[i]);
    return pg;
}
