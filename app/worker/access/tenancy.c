/* Which tenant a request acts for, and which routes it may then call. */
#include "worker/access/tenancy.h"

#include "auth/grant_json.h"
#include "auth/roles.h"
#include "wire/json_tree.h"
#include "worker/access/grant_guard.h"
#include "worker/access/sign_on.h"

static bool tenancy_refuse(const struct route_call *c, int status, const char *text)
{
    request_answer_error(c->r, status, "%s", text);
    return false;
}

static bool tenancy_by_claim(const struct route_call *c)
{
    return *c->w->settings.jwt_tenant_claim != '\0';
}

static bool tenancy_is_on(const struct route_call *c)
{
    return settings_have_tenants(&c->w->settings);
}

static const char *tenancy_operator_needed(const struct route_call *c)
{
    const struct settings *settings = &c->w->settings;
    if (!sign_on_allows(c->r, ACCESS_OPERATOR))
        return "needs the role operator in QUEEN_ROLE from nginx";
    if (!settings->jwt_enabled)
        return "needs an admin";
    if (*settings->jwt_role_operator == '\0')
        return "needs a role that JWT_ROLE_OPERATOR names";
    return roles_needed(settings, ACCESS_OPERATOR, request_arena(c->r));
}

static void tenancy_refuse_claim(const struct route_call *c)
{
    const struct settings *settings = &c->w->settings;
    bool operator_would_do = c->caller->tenant.n == 0;
    request_answer_error(c->r, 403, "a token whose %s claim is %s is required%s%s",
                         settings->jwt_tenant_claim,
                         settings->jwt_tenant_from_name ? "set" : "a UUID",
                         operator_would_do ? "; one without it " : "",
                         operator_would_do ? tenancy_operator_needed(c) : "");
}

/* *tenant is the header's, if there is one. Only an operator's token may lack the claim. */
static bool tenancy_read_claim(const struct route_call *c, struct uuid *tenant)
{
    struct uuid claimed;
    if (caller_may(c->caller, ACCESS_OPERATOR))
        return true;
    if (!uuid_read(c->caller->tenant, &claimed)) {
        tenancy_refuse_claim(c);
        return false;
    }
    if (request_head(c->r)->tenant.n > 0 && !uuid_equal(&claimed, tenant))
        return tenancy_refuse(c, 403, "x-queen-tenant differs from the token's tenant");
    *tenant = claimed;
    return true;
}

static bool tenancy_is_operator(const struct caller *caller, const struct uuid *tenant)
{
    return caller_may(caller, ACCESS_OPERATOR) && uuid_equal(tenant, &scope_default_tenant);
}

struct uuid tenancy_tenant(const struct route_call *c)
{
    struct slice named = c->caller->tenant;
    struct uuid tenant;
    if (!tenancy_is_on(c) && !c->caller->is_minted)
        return scope_default_tenant;
    if (named.n == 0 && (!tenancy_by_claim(c) || caller_may(c->caller, ACCESS_OPERATOR)))
        named = request_head(c->r)->tenant;
    return uuid_read(named, &tenant) ? tenant : scope_default_tenant;
}

static bool tenancy_is_confined(const struct route_call *c)
{
    return c->caller->confined || request_head(c->r)->scope.n > 0;
}

bool tenancy_sees_hosts(const struct route_call *c)
{
    struct uuid tenant = tenancy_tenant(c);
    return !tenancy_is_confined(c) &&
           (!tenancy_is_on(c) || tenancy_is_operator(c->caller, &tenant));
}

/* The sender of this header relies on a confinement, so it is obeyed or refused. */
static bool tenancy_read_header(const struct route_call *c, struct uuid *tenant)
{
    const struct request_head *head = request_head(c->r);
    if (head->tenant.n == 0)
        return true;
    if (!uuid_read(head->tenant, tenant))
        return tenancy_refuse(c, 400, "invalid x-queen-tenant header (must be a UUID)");
    return tenancy_is_on(c) || uuid_equal(tenant, &scope_default_tenant) ||
           tenancy_refuse(c, 403,
                          "x-queen-tenant names a tenant, but tenants are off; omit it, or set "
                          "JWT_TENANT_CLAIM or QUEEN_TENANCY_HEADER");
}

bool tenancy_admit(const struct route_call *c, enum reach reach)
{
    const struct caller *caller = c->caller;
    struct uuid tenant = scope_default_tenant;
    struct grant_layers layers;
    if (!tenancy_read_header(c, &tenant) || !grant_guard_admit(c, reach, &layers))
        return false;
    if (reach == NO_DATA || reach == FOR_ANYONE || (!tenancy_is_on(c) && layers.count == 0))
        return true;
    if (reach == ALL_TENANTS) {
        if (tenancy_is_operator(caller, &tenant))
            return true;
        request_answer_error(c->r, 403, "this route spans tenants and %s without a tenant",
                             tenancy_operator_needed(c));
        return false;
    }
    if ((tenancy_by_claim(c) || caller->is_minted) && !tenancy_read_claim(c, &tenant))
        return false;
    scope_attach(c->r, &tenant, layers, reach == BY_GRANT || reach == BY_QUEUE_FOR_WORKER);
    return true;
}

static const char *tenancy_role_name(const struct caller *caller)
{
    if (caller_may(caller, ACCESS_ADMIN))
        return "admin";
    if (caller_may(caller, ACCESS_READ_WRITE))
        return "read-write";
    return caller_may(caller, ACCESS_READ) ? "read-only" : "write-only";
}

void tenancy_handle_whoami(const struct route_call *c)
{
    const struct caller *caller = c->caller;
    struct slice subject = scope_subject(c->r);
    bool on = tenancy_is_on(c);
    enum access chooser = tenancy_by_claim(c) ? ACCESS_OPERATOR : ACCESS_ADMIN;
    struct uuid tenant = tenancy_tenant(c);
    char tenant_text[UUID_TEXT_SIZE + 1] = {0};
    uuid_format(&tenant, tenant_text);

    struct json_object *answer = json_tree_new();
    json_tree_add_bool(answer, "authenticated",
                       caller->authenticated || subject.n > 0 || request_head(c->r)->role.n > 0);
    json_tree_add(answer, "subject",
                  subject.n > 0 ? json_object_new_string_len(subject.p, (int)subject.n) : NULL);
    json_tree_add_text(answer, "role", tenancy_role_name(caller));
    json_tree_add_text(answer, "tenant", on ? tenant_text : NULL);
    json_tree_add_bool(answer, "mayChooseTenant", on && caller_may(caller, chooser));
    json_tree_add_bool(answer, "confined", tenancy_is_confined(c));
    json_tree_add_bool(answer, "operator",
                       tenancy_sees_hosts(c) && caller_may(caller, ACCESS_ADMIN));
    json_tree_add_bool(answer, "seesHosts", tenancy_sees_hosts(c));
    if (tenancy_is_confined(c)) {
        enum { MAX_GRANTS = 256 };
        struct grant_layer allowed =
            grant_layers_intersect(scope_layers(scope_of(c->r)), MAX_GRANTS, request_arena(c->r));
        json_tree_add(answer, "grants", grant_new_list(&allowed));
    }
    request_answer_json(c->r, 200, answer);
}
