/* Finds bad key material before any worker is started. */
#include "ctl/security.h"

#include "auth/key_set.h"
#include "base/logger.h"

enum { SECRET_ADVISED_BYTES = 32 }; /* RFC 7518, section 3.2 */

static bool security_check_tokens(const struct settings *settings, struct err *err)
{
    if (!settings->jwt_enabled && *settings->jwt_tenant_claim != '\0')
        return err_set(
            err,
            "JWT_TENANT_CLAIM is set, but JWT_ENABLED is off: tenants would not be kept apart");
    if (!settings->jwt_enabled) {
        if (*settings->jwt_secret || *settings->jwt_public_key || *settings->jwt_jwks_url)
            logger_warn("settings",
                        "a JWT key is set, but JWT_ENABLED is off: no token is checked");
        return true;
    }
    if (*settings->jwt_secret != '\0' && strlen(settings->jwt_secret) < SECRET_ADVISED_BYTES)
        logger_warn("settings",
                    "JWT_SECRET has fewer than %d bytes and may be guessed from a token",
                    SECRET_ADVISED_BYTES);
    struct key_set keys;
    bool loaded = key_set_load(&keys, settings, err);
    key_set_free(&keys);
    return loaded;
}

bool security_check(const struct settings *settings)
{
    struct err err;
    bool usable = security_check_tokens(settings, &err);
    if (!usable)
        logger_error("settings", "%s", err.text);
    return usable;
}
