/* Judges the addresses and host names of an instance without tokens. */
#include "base/exposure.h"

#include "base/bundled_nginx.h"
#include "base/logger.h"
#include "base/run_file.h"
#include "base/settings_file.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#define TOKENS_OR_OPEN                                                                             \
    "is beyond loopback, where anyone could read and delete everything. Turn tokens on with "      \
    "JWT_SECRET (openssl rand -hex 32), or set JWT_ENABLED=false if only trusted clients can "     \
    "connect"

static bool address_is_loopback(struct slice word)
{
    char address[INET6_ADDRSTRLEN];
    struct in_addr v4;
    struct in6_addr v6;
    (void)snprintf(address, sizeof address, "%.*s", SLICE_ARGS(word));
    if (inet_pton(AF_INET, address, &v4) == 1)
        return ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    if (inet_pton(AF_INET6, address, &v6) == 1)
        return IN6_IS_ADDR_LOOPBACK(&v6);
    return slice_is(word, "localhost");
}

bool exposure_is_loopback(const char *addresses)
{
    for (struct slice word; settings_list_next(&addresses, &word);)
        if (!address_is_loopback(word))
            return false;
    return true;
}

bool exposure_is_chosen(const struct settings *s)
{
    return s->jwt_enabled || settings_env("JWT_ENABLED") != nullptr;
}

bool exposure_check_bind(const struct settings *s, struct err *err)
{
    if (!s->nginx || exposure_is_chosen(s) || exposure_is_loopback(s->bind))
        return true;
    if (settings_in_container())
        return err_set(err,
                       "QUEEN_BIND=%s " TOKENS_OR_OPEN ", as with -p 127.0.0.1:%s:%s. Without "
                       "tokens, also list the clients' names for Queen in QUEEN_HOST_NAMES, "
                       "unless they are local",
                       s->bind, s->port, s->port);
    return err_set(
        err, "QUEEN_BIND=%s " TOKENS_OR_OPEN ". For this host alone, set QUEEN_BIND=127.0.0.1",
        s->bind);
}

bool exposure_check_socket(const struct settings *s, const char *address, struct err *err)
{
    const char *port = strrchr(address, ':');
    if (*address == '/' || port == nullptr || exposure_is_chosen(s) ||
        address_is_loopback((struct slice){address, (size_t)(port - address)}))
        return true;
    return err_set(err,
                   "the FastCGI port %s " TOKENS_OR_OPEN
                   ". For this host alone, give spawn-fcgi -a 127.0.0.1",
                   address);
}

static bool serves_every_name(const struct settings *s)
{
    const char *list = s->host_names;
    for (struct slice name; settings_list_next(&list, &name);)
        if (slice_is(name, "*"))
            return true;
    return s->jwt_enabled;
}

bool exposure_check_lost_key(const struct settings *s, struct err *err)
{
    return exposure_is_chosen(s) || !run_file_exists(s, RUN_FILE_TOKENS) ||
           err_set(err, "this instance has required tokens, and now has no key. Set JWT_SECRET, "
                        "JWT_PUBLIC_KEY or JWT_JWKS_URL again, or set JWT_ENABLED=false if only "
                        "trusted clients can connect");
}

bool exposure_check_running_nginx(const struct settings *s, struct err *err)
{
    if (s->jwt_enabled)
        return true;
    struct bundled_nginx_reach reach = bundled_nginx_reach(s->run_dir);
    if (reach.beyond_loopback && (!s->nginx || exposure_is_loopback(s->bind)))
        return err_set(err, "tokens are off, and the running nginx still listens beyond loopback, "
                            "unlike QUEEN_BIND and QUEEN_NGINX. Restart all of Queen");
    if (reach.every_name && !serves_every_name(s) && run_file_exists(s, RUN_FILE_TOKENS))
        return err_set(err, "JWT_ENABLED is now false, and the running nginx still serves every "
                            "host name. Restart all of Queen");
    return true;
}

void exposure_record_tokens(const struct settings *s)
{
    struct err err;
    if (!s->jwt_enabled)
        run_file_remove(s, RUN_FILE_TOKENS);
    else if (!run_file_exists(s, RUN_FILE_TOKENS) && !run_file_write(s, RUN_FILE_TOKENS, "", &err))
        logger_warn("settings", "%s", err.text);
}

void exposure_host_names(const struct settings *s, struct buf *out)
{
    struct slice name;
    if (serves_every_name(s)) {
        BUF_PUT_LITERAL(out, "*\n");
        return;
    }
    for (const char *list = s->host_names; settings_list_next(&list, &name);)
        buf_printf(out, "%.*s\n", SLICE_ARGS(name));
    /* The health checks and queenctl call the instance by its address, which may be a name. */
    for (const char *list = s->bind; settings_list_next(&list, &name);)
        if (strspn(name.p, "0123456789.") < name.n && memchr(name.p, ':', name.n) == nullptr)
            buf_printf(out, "%.*s\n", SLICE_ARGS(name));
}
