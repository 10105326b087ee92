/* Starting a connection: defaults, the operator's string, what we insist on, choice of a host. */
#include "pg/conninfo.h"

#include "base/buf.h"
#include "pg/resolver.h"

#include <arpa/inet.h>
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

static bool is_connection_string(const char *conninfo)
{
    return strchr(conninfo, '=') != NULL || strstr(conninfo, "://") != NULL;
}

static bool parses(const char *conninfo)
{
    PQconninfoOption *options = PQconninfoParse(conninfo, NULL);
    bool parsed = options != NULL;
    PQconninfoFree(options);
    return parsed;
}

bool pg_conninfo_check(const char *conninfo, struct err *err)
{
    if (!is_connection_string(conninfo) || parses(conninfo))
        return true;
    /* A question mark before the last @ may be part of the password. */
    const char *login_end = strrchr(conninfo, '@');
    const char *at = strchr(login_end != NULL ? login_end : conninfo, '?');
    for (; at != NULL && strstr(conninfo, "://") != NULL; at = strchr(at + 1, '&')) {
        struct err alone;
        int name = (int)strcspn(at + 1, "=&"), pair = (int)strcspn(at + 1, "&");
        (void)err_set(&alone, "postgresql://?%.*s", pair, at + 1);
        if (name < pair && !parses(alone.text))
            return err_set(err,
                           "QUEEN_DATABASE_URL cannot be parsed: libpq does not accept the "
                           "parameter \"%.*s\". Remove or correct it",
                           name, at + 1);
    }
    return err_set(err, "QUEEN_DATABASE_URL cannot be parsed");
}

/* Only a connection knows them, so this makes one that libpq refuses before it does anything. */
PQconninfoOption *pg_conninfo_options(const char *conninfo)
{
    const char *names[] = {"dbname", "sslmode", NULL}, *values[] = {conninfo, "refused", NULL};
    PGconn *pg = PQconnectStartParams(names, values, 1);
    PQconninfoOption *options = PQconninfo(pg);
    if (options == NULL)
        die("out of memory for a database connection");
    PQfinish(pg);
    return options;
}

/* These are parallel lists; a single port stands for all. */
enum { HOST, HOSTADDR, PORT, LISTS };
static const char *const list_names[LISTS] = {"host", "hostaddr", "port"};

static unsigned hosts_listed(const PQconninfoOption *options)
{
    const char *host = option_value(options, "host");
    const char *hostaddr = option_value(options, "hostaddr");
    return (unsigned)(host != NULL       ? list_length(host)
                      : hostaddr != NULL ? list_length(hostaddr)
                                         : 1);
}

/* One element of each list, as strings. */
struct server {
    struct buf part[LISTS];
};

/* False if the lists differ in length. */
static bool server_read(struct server *server, const PQconninfoOption *options, unsigned index)
{
    bool fits = true;
    *server = (struct server){0};
    for (size_t i = 0; i < LISTS; i++) {
        const char *list = option_value(options, list_names[i]);
        if (list != NULL && list_length(list) == hosts_listed(options))
            list_element(&server->part[i], list, index);
        else if (list != NULL && i == PORT && list_length(list) == 1)
            list_element(&server->part[i], list, 0);
        else
            fits &= list == NULL;
        buf_putc(&server->part[i], '\0');
    }
    return fits;
}

static void server_free(struct server *server)
{
    for (size_t i = 0; i < LISTS; i++)
        buf_free(&server->part[i]);
}

static bool server_has_name(const struct server *server)
{
    const char *host = server->part[HOST].p;
    struct in6_addr address;
    return *server->part[HOSTADDR].p == '\0' && *host != '\0' && *host != '/' && *host != '@' &&
           inet_pton(AF_INET, host, &address) != 1 && inet_pton(AF_INET6, host, &address) != 1;
}

/* Server number n is host n % hosts, at its address n / hosts. */
unsigned pg_host_count(const char *conninfo)
{
    PQconninfoOption *options = pg_conninfo_options(conninfo);
    unsigned hosts = hosts_listed(options), most = 1;
    for (unsigned i = 0; i < hosts; i++) {
        struct server server;
        bool named = server_read(&server, options, i) && server_has_name(&server);
        unsigned addresses = named ? resolver_count(server.part[HOST].p) : 1;
        most = addresses > most ? addresses : most;
        server_free(&server);
    }
    PQconninfoFree(options);
    return hosts * most;
}

static void setting_put(struct buf *out, const char *name, const char *value)
{
    buf_printf(out, "%s='", name);
    for (; *value != '\0'; value++) {
        if (*value == '\'' || *value == '\\')
            buf_putc(out, '\\');
        buf_putc(out, *value);
    }
    BUF_PUT_LITERAL(out, "' ");
}

/* Writes a connection string for one server. Only in a string does an empty value override the
 * environment. The name stays beside its address, for certificates and the password file. */
static bool server_choose(struct buf *out, const char *conninfo, unsigned host, bool *resolving,
                          struct err *err)
{
    PQconninfoOption *options = pg_conninfo_options(conninfo);
    unsigned hosts = hosts_listed(options);
    struct server server;
    char address[RESOLVER_ADDRESS_SIZE] = "";
    enum resolver_status status = RESOLVER_FOUND;
    if (!server_read(&server, options, host % hosts)) {
        status = RESOLVER_FAILED;
        (void)err_set(err, "the lists of host, hostaddr and port differ in length");
    } else if (server_has_name(&server)) {
        status = resolver_address(server.part[HOST].p, host / hosts, address, err);
    }
    for (size_t i = 0; i < LISTS; i++)
        setting_put(out, list_names[i],
                    i == HOSTADDR && *address != '\0' ? address : server.part[i].p);
    buf_putc(out, '\0');
    server_free(&server);
    PQconninfoFree(options);
    *resolving = status == RESOLVER_PENDING;
    return status == RESOLVER_FOUND;
}

/* Adds the operator's options, except those that choose the server. */
static void options_add(struct keywords *k, const PQconninfoOption *options)
{
    for (const PQconninfoOption *o = options; o->keyword != NULL; o++) {
        bool wanted = o->val != NULL;
        for (size_t i = 0; i < LISTS; i++)
            wanted &= strcmp(o->keyword, list_names[i]) != 0;
        if (wanted)
            keyword_add(k, o->keyword, o->val);
    }
}

PGconn *pg_connect_start(const char *conninfo, const char *application_name, unsigned host,
                         bool writable, bool *resolving, struct err *err)
{
    struct buf server = {0};
    *resolving = false;
    if (!pg_conninfo_check(conninfo, err) ||
        !server_choose(&server, conninfo, host, resolving, err)) {
        buf_free(&server);
        return NULL;
    }
    PQconninfoOption *options =
        is_connection_string(conninfo) ? PQconninfoParse(conninfo, NULL) : NULL;
    struct keywords k = {.count = 0};
    keyword_add(&k, "dbname", server.p); /* libpq expands only the first dbname */
    /* libpq: later keywords win. A peer that has gone without a word is noticed within 20 s. */
    keyword_add(&k, "keepalives_idle", "10");
    keyword_add(&k, "keepalives_interval", "5");
    keyword_add(&k, "keepalives_count", "2");
    keyword_add(&k, "tcp_user_timeout", "20000");
    keyword_add(&k, "target_session_attrs", "read-write");
    if (options != NULL)
        options_add(&k, options);
    else
        keyword_add(&k, "dbname", conninfo);
    if (writable)
        keyword_add(&k, "target_session_attrs", "read-write");
    keyword_add(&k, "application_name", application_name);
    keyword_add(&k, "client_encoding", "UTF8");
    PGconn *pg = PQconnectStartParams(k.names, k.values, 1);
    if (pg == NULL)
        die("out of memory for a database connection");
    (void)PQsetErrorVerbosity(pg, PQERRORS_VERBOSE); /* for pg_limit_reached() */
    PQconninfoFree(options);
    buf_free(&server);
    return pg;
}
