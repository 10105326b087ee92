/* Finds bad key material and unsafe settings before any worker is started. */
#include "ctl/security.h"

#include "auth/jwks.h"
#include "base/exposure.h"
#include "base/run_file.h"
#include "base/settings_file.h"
#include "ctl/upgrade_check.h"
#include "log/cipher.h"

#include <limits.h>
#include <string.h>

const char *security_bind_warning(const struct settings *settings)
{
    bool on_loopback = settings->nginx && exposure_is_loopback(settings->bind);
    if (!on_loopback || !settings_in_container())
        return NULL;
    return "QUEEN_BIND names the container's own loopback, which a published port does not reach. "
           "Unset it, unless the clients share the container's network";
}

static void security_warn_of_tokens(const struct settings *settings, void (*warn)(const char *text))
{
    bool jwks = key_set_uses_jwks(settings), by_claim = *settings->jwt_tenant_claim != '\0';
    if (*settings->jwt_jwks_ca_file != '\0' &&
        (!jwks || strncmp(settings->jwt_jwks_url, "https://", 8) != 0))
        warn("JWT_JWKS_CA_FILE has no effect: the keys do not come from an https JWT_JWKS_URL");
    if (settings->jwt_tenant_from_name && !by_claim)
        warn("JWT_TENANT_FROM_NAME has no effect without JWT_TENANT_CLAIM");
}

void security_warn(const struct settings *settings, void (*warn)(const char *text))
{
    const char *bind_warning = security_bind_warning(settings);
    if (bind_warning != NULL)
        warn(bind_warning);
    if (settings->jwt_enabled)
        security_warn_of_tokens(settings, warn);
    else if (*settings->jwt_secret || *settings->jwt_public_key || *settings->jwt_jwks_url)
        warn("the key for tokens has no effect, because JWT_ENABLED is false");
}

bool security_check_addresses(const struct settings *settings, struct err *err)
{
    char address[PATH_MAX];
    if (!exposure_check_bind(settings, err))
        return false;
    /* No setting names the workers' socket. The record of a stopped instance may be out of date. */
    return !run_file_read(settings, RUN_FILE_LISTENING, address, sizeof address) ||
           exposure_check_socket(settings, address, err) || !upgrade_instance_runs(settings);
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
