/* Builds a token's claims from the command line and the settings, and signs them. */
#include "ctl/mint.h"

#include "auth/accepted.h"
#include "auth/grant_json.h"
#include "auth/jose.h"
#include "auth/roles.h"
#include "auth/token_limits.h"
#include "auth/token_sign.h"
#include "base/logger.h"
#include "base/uuid.h"
#include "ctl/ctl.h"
#include "ctl/mint_grant.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/typing.h"
#include "ctl/remote/usage.h"
#include "wire/duration.h"
#include "wire/typed.h"

#include <getopt.h>
#include <stdlib.h>
#include <time.h>

enum { DAY_SECONDS = 86400, MINT_DEFAULT_DAYS = 30 };

/* A nested claim is written under its whole dotted name, which a worker looks for first. */
static void mint_set_text(json_object *claims, const char *name, struct slice value)
{
    if (value.n > 0)
        json_object_object_add(claims, name, json_object_new_string_len(value.p, (int)value.n));
}

static bool mint_set_role(const struct settings *settings, json_object *claims, const char *role,
                          struct err *err)
{
    const char *setting = roles_setting(settings, role), *name = settings->jwt_roles_claim;
    if (setting == NULL)
        return err_set(err, "--role must be operator, admin, read-write, read-only or write-only");
    bool is_operator = strcmp(role, "operator") == 0;
    bool has_tenant = json_object_object_get_ex(claims, settings->jwt_tenant_claim, NULL);
    if (is_operator && (*setting == '\0' || has_tenant))
        return err_set(err, "--role operator needs a name in JWT_ROLE_OPERATOR, and no --tenant");
    if (!is_operator && !has_tenant && *settings->jwt_tenant_claim != '\0')
        return err_set(err, "with JWT_TENANT_CLAIM, a token needs --tenant, or --role operator");
    /* Where the subject is the role, as for Kubernetes accounts, --sub must survive. */
    if (json_object_object_get_ex(claims, name, NULL))
        name = settings->jwt_roles_array_claim;
    if (json_object_object_get_ex(claims, name, NULL))
        return err_set(err, "the claim %s cannot hold the role as well as another option", name);
    mint_set_text(claims, name, accepted_first(setting));
    return true;
}

static json_object *mint_list(json_object *claims, const char *name)
{
    if (!json_object_is_type(json_object_object_get(claims, name), json_type_array))
        json_object_object_add(claims, name, json_object_new_array());
    return json_object_object_get(claims, name);
}

static bool mint_add_queue(const struct settings *settings, json_object *claims, const char *queue,
                           struct err *err)
{
    if (!grant_check_literal(slice_of(queue), false, "--queue", err))
        return false;
    const char *doubt = typed_new_queue_doubt(slice_of(queue));
    if (doubt != NULL)
        terminal_note("queenctl: warning: --queue \"%s\" has %s", queue, doubt);
    json_object_array_add(mint_list(claims, settings->jwt_queues_claim),
                          json_object_new_string(queue));
    return true;
}

static bool mint_set_rate(const struct settings *settings, json_object *claims, const char *text,
                          struct err *err)
{
    mint_set_text(claims, settings->jwt_rate_claim, slice_of(text));
    return token_rate_parse(text, &(struct rate){0}) ||
           err_set(err, "--message-rate must be " TOKEN_RATE_RULE);
}

/* The queues claim, even if empty, keeps a host that does not read the grants from allowing all. */
static bool mint_add_grant(const struct settings *settings, json_object *claims, const char *text,
                           struct err *err)
{
    json_object *grant = mint_grant_parse(text, err);
    if (grant == NULL)
        return false;
    json_object_array_add(mint_list(claims, settings->jwt_grants_claim), grant);
    (void)mint_list(claims, settings->jwt_queues_claim);
    return true;
}

static bool mint_set_tenant(const struct settings *settings, json_object *claims,
                            const char *tenant, struct err *err)
{
    bool readable = settings->jwt_tenant_from_name ? *tenant != '\0'
                                                   : uuid_read(slice_of(tenant), &(struct uuid){0});
    if (*settings->jwt_tenant_claim == '\0' || !readable)
        return err_set(err, "--tenant needs a UUID, or a name with JWT_TENANT_FROM_NAME, and the "
                            "setting JWT_TENANT_CLAIM");
    mint_set_text(claims, settings->jwt_tenant_claim, slice_of(tenant));
    return true;
}

static bool mint_parse_ttl(const char *text, int64_t *seconds, struct err *err)
{
    return (duration_parse(text, DURATION_SECOND_MS, seconds) && *seconds > 0) ||
           err_set(err, "--ttl must be whole seconds, written with s, m, h or d, from 1s to %dd",
                   DURATION_MAX_DAYS);
}

static bool mint_claims(const struct settings *settings, int argc, char **argv, json_object *claims,
                        struct err *err)
{
    static const struct option options[] = {
        {"role", required_argument, NULL, 'r'},         {"sub", required_argument, NULL, 's'},
        {"ttl", required_argument, NULL, 'l'},          {"queue", required_argument, NULL, 'q'},
        {"tenant", required_argument, NULL, 't'},       {"grant", required_argument, NULL, 'g'},
        {"message-rate", required_argument, NULL, 'm'}, {0},
    };
    const char *role = "", *subject = "";
    int64_t now = time(NULL), ttl = (int64_t)MINT_DEFAULT_DAYS * DAY_SECONDS;
    for (int option; (option = getopt_long(argc, argv, ":", options, NULL)) != -1;) {
        switch (option) {
        case 'r':
            role = typed_plain(slice_of(optarg), optarg);
            break;
        case 's':
            typing_check_name("--sub", optarg);
            subject = optarg;
            break;
        case 'q':
            if (!mint_add_queue(settings, claims, optarg, err))
                return false;
            break;
        case 'm':
            if (!mint_set_rate(settings, claims, typed_plain(slice_of(optarg), optarg), err))
                return false;
            break;
        case 'g':
            if (!mint_add_grant(settings, claims, optarg, err))
                return false;
            break;
        case 'l':
            if (!mint_parse_ttl(typed_plain(slice_of(optarg), optarg), &ttl, err))
                return false;
            break;
        case 't':
            typing_check_name("--tenant", optarg);
            if (!mint_set_tenant(settings, claims, optarg, err))
                return false;
            break;
        default:
            if (option == '?' && optopt == 0)
                (void)usage_unknown("token", "option", slice_of(argv[optind - 1]),
                                    "--role --sub --ttl --queue --grant --tenant --message-rate");
            return err_set(err, "unknown option or missing value: %.*s",
                           (int)strcspn(argv[optind - 1], "= "), argv[optind - 1]);
        }
    }
    if (optind < argc)
        return err_set(err, "unexpected argument: %s", argv[optind]);
    struct slice tenant_as_subject = jose_member(claims, "sub");
    if (*subject != '\0' && tenant_as_subject.n > 0 && !slice_is(tenant_as_subject, subject))
        return err_set(err, "--sub and --tenant must be equal, because JWT_TENANT_CLAIM is sub");
    mint_set_text(claims, "sub", slice_of(subject));
    token_stamp(settings, now, now + ttl, claims);
    return mint_set_role(settings, claims, role, err);
}

static bool mint_sign(const struct settings *settings, const struct key_set *keys,
                      json_object *claims, struct buf *token, struct err *err)
{
    if (!token_can_sign(keys))
        return err_set(err,
                       "signing needs JWT_SECRET, with JWT_ALGORITHM HS256, HS384, HS512 or auto");
    return token_sign(settings, &keys->keys[0], claims, token, err);
}

/* Prints the token unless a worker would refuse its claims. */
static bool mint_print(const struct settings *settings, const struct key_set *keys,
                       struct slice text, struct err *err)
{
    struct arena arena = {0};
    struct token token;
    enum token_verdict verdict =
        token_verify(settings, keys, text, (double)time(NULL), &arena, &token);
    arena_free(&arena);
    if (verdict != TOKEN_VALID)
        return err_set(err, "%s", token_verdict_text(verdict));
    return (printf("%.*s\n", (int)text.n, text.p) > 0 && fflush(stdout) == 0) ||
           err_set(err, "cannot write to standard output");
}

int mint_command(const struct settings *settings, int argc, char **argv)
{
    json_object *claims = json_object_new_object();
    struct key_set keys = {0};
    struct buf token = {0};
    struct err err;
    int code = CTL_OK;
    if (!mint_claims(settings, argc, argv, claims, &err))
        code = CTL_USAGE;
    else if (!key_set_load(&keys, settings, &err) ||
             !mint_sign(settings, &keys, claims, &token, &err) ||
             !mint_print(settings, &keys, buf_slice(&token), &err))
        code = CTL_FAILED;
    if (code != CTL_OK)
        logger_error("token", "%s", err.text);
    buf_free(&token);
    key_set_free(&keys);
    json_object_put(claims);
    return code;
}
