/* Finds bad key material and unsafe settings before any worker is started. */
#include "ctl/security.h"

#include "auth/jwks.h"
#include "base/settings_file.h"
#include "log/cipher.h"

#include <arpa/inet.h>
#include <stdio.h>

enum { SECRET_ADVISED_BYTES = 32 }; /* RFC 7518, section 3.2 */

static bool address_is_loopback(const char *address)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_pton(AF_INET, address, &v4) == 1)
        return ntohl(v4.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
    if (inet_pton(AF_INET6, address, &v6) == 1)
        return IN6_IS_ADDR_LOOPBACK(&v6);
    return strcmp(address, "localhost") == 0;
}

bool security_is_loopback(const char *addresses)
{
    char address[INET6_ADDRSTRLEN];
    bool loopback = *addresses != '\0';
    for (struct slice word; loopback && settings_list_next(&addresses, &word);) {
        (void)snprintf(address, sizeof address, "%.*s", SLICE_ARGS(word));
        loopback = address_is_loopback(address);
    }
    return loopback;
}

struct err security_port_advice(const struct settings *settings)
{
    struct err advice;
    if (settings_in_container())
        (void)err_set(&advice,
                      "Set JWT_ENABLED=true, or keep the container's port private, as with "
                      "-p 127.0.0.1:%s:%s",
                      settings->port, settings->port);
    else
        (void)err_set(&advice, "Set JWT_ENABLED=true or QUEEN_BIND=127.0.0.1");
    return advice;
}

const char *security_bind_warning(const struct settings *settings)
{
    bool on_loopback = settings->nginx && security_is_loopback(settings->bind);
    if (!on_loopback || !settings_in_container())
        return NULL;
    return "QUEEN_BIND names the container's own loopback, which a published port does not reach. "
           "Unset it, unless the clients share the container's network";
}

static void security_warn_of_tokens(const struct settings *settings, void (*warn)(const char *text))
{
    bool jwks = key_set_uses_jwks(settings), by_claim = *settings->jwt_tenant_claim != '\0';
    if (*settings->jwt_secret != 0 && strlen(settings->jwt_secret) < SECRET_ADVISED_BYTES)
        warn("JWT_SECRET has fewer than 32 bytes and may be guessed from a token");
    if (jwks && *settings->jwt_audience == '\0')
        warn("JWT_JWKS_URL is set without JWT_AUDIENCE: tokens that the provider issued for other "
             "services are accepted too");
    if (*settings->jwt_jwks_ca_file != '\0' &&
        (!jwks || strncmp(settings->jwt_jwks_url, "https://", 8) != 0))
        warn("JWT_JWKS_CA_FILE has no effect: the keys do not come from an https JWT_JWKS_URL");
    if ((by_claim || settings->tenancy_header) && *settings->jwt_role_operator == '\0')
        warn("tenancy is on without JWT_ROLE_OPERATOR: every admin token that lacks a tenant "
             "reaches all tenants. Set JWT_ROLE_OPERATOR to a role that only operators have");
    if (settings->jwt_tenant_from_name && !by_claim)
        warn("JWT_TENANT_FROM_NAME has no effect without JWT_TENANT_CLAIM");
}

void security_warn(const struct settings *settings, void (*warn)(const char *text))
{
    const char *bind_warning = security_bind_warning(settings);
    if (bind_warning != NULL)
        warn(bind_warning);
    if (settings->jwt_enabled) {
        security_warn_of_tokens(settings, warn);
        return;
    }
    if (*settings->jwt_secret || *settings->jwt_public_key || *settings->jwt_jwks_url)
        warn("a JWT key is set, but JWT_ENABLED is off: no token is checked");
    if (settings->nginx && !security_is_loopback(settings->bind)) {
        struct err warning;
        (void)err_set(&warning,
                      "listening beyond loopback without authentication: anyone who reaches the "
                      "port can read and delete everything. %s",
                      security_port_advice(settings).text);
        warn(warning.text);
    }
}

bool security_check_jwks(const struct settings *settings, struct err *err)
{
    if (!key_set_uses_jwks(settings))
        return true;
    struct key_set keys = {0};
    struct buf document = {0};
    bool usable = key_set_load(&keys, settings, err) && jwks_download(settings, &document, err) &&
                  key_set_update(&keys, buf_slice(&document), err) &&
                  (keys.count > keys.configured || err_set(err, "no supported signature key"));
    buf_free(&document);
    key_set_free(&keys);
    return usable || err_prefix(err, "cannot load JWT_JWKS_URL");
}

bool security_check_keys(const struct settings *settings, struct err *err)
{
    if (!settings->jwt_enabled && *settings->jwt_tenant_claim != '\0')
        return err_set(
            err,
            "JWT_TENANT_CLAIM is set, but JWT_ENABLED is off: tenants would not be kept apart");
    struct key_set keys = {0};
    struct cipher *cipher = cipher_new(settings, err);
    bool loaded = cipher != NULL && (!settings->jwt_enabled || key_set_load(&keys, settings, err));
    cipher_free(cipher);
    key_set_free(&keys);
    return loaded;
}
