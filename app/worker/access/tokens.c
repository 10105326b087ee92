/* Minting needs no database: the new token holds all that limits it (app/auth/README.md). */
#include "worker/access/tokens.h"

#include "auth/client_name.h"
#include "auth/client_token.h"
#include "auth/grant_json.h"
#include "auth/jose.h"
#include "auth/roles.h"
#include "auth/token_sign.h"
#include "base/clock.h"
#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/access/audit.h"
#include "worker/access/block_guard.h"
#include "worker/access/gate.h"

enum {
    TTL_DEFAULT_S = 3600,
    TTL_MAX_S = 86400,
    ALLOW_MAX_GRANTS = 16,
    BODY_MAX_BYTES = 128 << 10,
    TOKEN_MAX_BYTES = 7000, /* nginx takes a header line of 8 KiB by default */
    US_PER_S = 1000000,
};

/* In the request's arena. */
struct order {
    struct slice sub, key; /* key.p is NULL if it is absent */
    int64_t ttl_s;
    struct grant_layers allow; /* one layer, or none */
};

static bool refuse(struct request *r, int status, const char *code, const char *text)
{
    admin_answer_coded(r, status, code, text);
    return false;
}

static bool caller_may_mint(const struct route_call *c)
{
    if (request_head(c->r)->scope.n > 0)
        return refuse(c->r, 403, SCOPE_DENIED, "X-Queen-Scope does not cover this route");
    if (c->w->gate == NULL)
        return refuse(c->r, 409, "minting_off",
                      "authentication is off, so a token would confine nobody; set JWT_SECRET");
    if (!c->caller->authenticated)
        return refuse(c->r, 403, "forbidden", "minting needs a token, whose limits it passes on");
    if (c->caller->is_minted)
        return refuse(c->r, 403, "forbidden", "a minted token cannot mint");
    return token_can_sign(gate_keys(c->w->gate)) ||
           refuse(c->r, 409, "minting_off",
                  "this host has no secret to sign with; set JWT_SECRET and JWT_ALGORITHM=auto on "
                  "every host");
}

static bool order_read_allow(struct slice body, struct order *order, struct arena *arena,
                             struct err *err)
{
    struct grant_layer *layer = grant_layers_add(&order->allow, GRANTS_FROM_TOKEN, arena);
    json_object *tree = jose_parse(body);
    bool is_read = grant_read_list(json_object_object_get(tree, "allow"), "allow", ALLOW_MAX_GRANTS,
                                   layer, arena, err);
    json_object_put(tree);
    return is_read && (grant_check_literals(layer, err) || err_prefix(err, "allow")) &&
           (layer->count > 0 || err_set(err, "allow needs a grant, or must be left out"));
}

/* An unknown field is refused, because its sender may rely on it to narrow the token. */
static bool order_check_names(struct json_value body, const struct json_field *fields, size_t count,
                              struct arena *arena, struct err *err)
{
    struct json_value name, value;
    for (struct json_iter it = json_iterate(body); json_next_member(&it, &name, &value);) {
        struct slice text = json_prose(name, arena);
        size_t i = 0;
        while (i < count && !slice_is(text, fields[i].name))
            i++;
        if (i == count)
            return err_set(err,
                           "unknown field \"%.*s\"; the fields are sub, ttlSeconds, allow and key",
                           INPUT_QUOTE(text));
    }
    return true;
}

static bool order_read(struct request *r, struct order *order, struct err *err)
{
    struct arena *arena = request_arena(r);
    struct json_value body, sub, ttl, allow, key;
    const struct json_field fields[] = {
        {"sub", &sub}, {"ttlSeconds", &ttl}, {"allow", &allow}, {"key", &key}};
    *order = (struct order){.ttl_s = TTL_DEFAULT_S};
    if (request_body(r).n > BODY_MAX_BYTES)
        return err_set(err, "the body has more than %d bytes", BODY_MAX_BYTES);
    if (!json_field_document(request_body(r), &body, err) ||
        !order_check_names(body, JSON_FIELDS(fields), arena, err) ||
        !json_pick(body, JSON_FIELDS(fields), err) ||
        !json_field_string(sub, "sub", arena, &order->sub, err) ||
        !json_field_string(key, "key", arena, &order->key, err) ||
        !json_field_range(ttl, "ttlSeconds", 1, TTL_MAX_S, &order->ttl_s, err))
        return false;
    if (!client_sub_is_valid(order->sub))
        return err_set(err, "sub must be 1 to %d letters, digits and signs of " CLIENT_SUB_SIGNS,
                       CLIENT_SUB_MAX_BYTES);
    return (!json_present(allow) || order_read_allow(body.raw, order, arena, err)) &&
           grant_check_sub(scope_caller(r)->grants, order->sub, arena, err) &&
           grant_check_sub(order->allow, order->sub, arena, err);
}

/* Only a grant with GRANT_SUB shows that a token is meant to mint. Any other could lift its own
 * rate by minting for ever new subs. */
static bool caller_shares_rate(const struct caller *minter)
{
    return minter->rate.count > 0 && !grant_layers_have_template(minter->grants);
}

static struct caller client_of(const struct route_call *c, const struct order *order)
{
    struct arena *arena = request_arena(c->r);
    char *tenant = arena_alloc(arena, UUID_TEXT_SIZE);
    uuid_format(scope_tenant(scope_of(c->r)), tenant);
    struct caller client = {.roles = roles_included(c->caller->roles) & ~(unsigned)ROLE_OPERATOR,
                            .is_minted = true,
                            .name = client_name_join(c->caller->name, order->sub, arena),
                            .subject = order->sub,
                            .minter = c->caller->name,
                            .is_of_operator = caller_may(c->caller, ACCESS_OPERATOR),
                            .rate = c->caller->rate,
                            .shares_rate = caller_shares_rate(c->caller),
                            .tenant = {tenant, UUID_TEXT_SIZE}};
    grant_layers_append(&client.grants, c->caller->grants, order->sub, arena);
    grant_layers_append(&client.grants, order->allow, order->sub, arena);
    if (client.grants.count == 0)
        (void)grant_add(grant_layers_add(&client.grants, GRANTS_FROM_TOKEN, arena),
                        GRANTS_OF_QUEUES_CLAIM | GRANTS_OF_KV, arena);
    return client;
}

struct minted {
    char id[UUID_TEXT_SIZE];
    int64_t issued, expires; /* seconds since 1970 */
    struct buf token;
};

/* Signs with the secret of the caller's token, so that withdrawing that secret ends both. */
static bool minted_sign(const struct route_call *c, const struct caller *client,
                        struct minted *minted, struct err *err)
{
    const struct uuid id = uuid_v7();
    uuid_format(&id, minted->id);
    json_object *claims = json_object_new_object();
    client_token_write(client, claims);
    token_stamp(&c->w->settings, minted->issued, minted->expires, claims);
    json_object_object_add(claims, "jti", json_object_new_string_len(minted->id, UUID_TEXT_SIZE));
    BUF_PUT_LITERAL(&minted->token, CLIENT_TOKEN_PREFIX);
    bool is_signed = token_sign(&c->w->settings, &gate_keys(c->w->gate)->keys[c->caller->secret],
                                claims, &minted->token, err);
    json_object_put(claims);
    return is_signed;
}

static void minted_answer(const struct route_call *c, const struct order *order,
                          const struct minted *minted)
{
    static const struct pg_call no_statement;
    struct audit *audit =
        audit_open(c->r, &no_statement, "token.mint", false, AUDIT_FIELDS({"sub", order->sub}));
    audit_field(audit, "jti", (struct slice){minted->id, UUID_TEXT_SIZE});
    audit_number(audit, "expires_in", minted->expires - minted->issued);
    audit_done(audit, 1);

    if (caller_shares_rate(c->caller))
        request_warn(c->r,
                     INPUT_NOTE "the new token shares the caller's budget of messages, because "
                                "the caller has no grant with " GRANT_SUB);
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"token\":");
    json_write_string(&body, buf_slice(&minted->token));
    BUF_PUT_LITERAL(&body, ",\"sub\":");
    json_write_string(&body, order->sub);
    BUF_PUT_LITERAL(&body, ",\"key\":");
    json_write_string(&body, c->caller->subject);
    BUF_PUT_LITERAL(&body, ",\"expiresAt\":");
    json_write_time(&body, minted->expires * US_PER_S);
    BUF_PUT_LITERAL(&body, ",\"expiresIn\":");
    buf_put_int(&body, minted->expires - minted->issued);
    buf_putc(&body, '}');
    request_answer(c->r, 201, NULL, (struct slice){0}, &body);
}

static void order_serve(const struct route_call *c, const struct order *order)
{
    struct err err;
    struct minted minted = {.issued = clock_wall_us() / US_PER_S};
    minted.expires = minted.issued + order->ttl_s;
    if ((double)minted.expires > c->caller->expires)
        minted.expires = (int64_t)c->caller->expires;
    const struct caller client = client_of(c, order);
    if (block_guard_covers(c->w, scope_tenant(scope_of(c->r)), &client)) {
        admin_answer_coded(c->r, 403, BLOCK_CODE, "that sub is blocked");
    } else if (minted.expires <= minted.issued) {
        request_add_header(c->r, "WWW-Authenticate", slice_of(GATE_CHALLENGE_INVALID));
        admin_answer_coded(c->r, 401, GATE_TOKEN_EXPIRED, "Token has expired");
    } else if (!minted_sign(c, &client, &minted, &err)) {
        request_answer_error(c->r, 500, "%s", err.text);
    } else if (minted.token.n > TOKEN_MAX_BYTES) {
        (void)err_set(&err,
                      "the token would have %zu bytes, the limit is %d; use prefixes or fewer "
                      "grants, in allow and in the caller's token",
                      minted.token.n, TOKEN_MAX_BYTES);
        admin_answer_coded(c->r, 400, "invalid_request", err.text);
    } else {
        minted_answer(c, order, &minted);
    }
    buf_free(&minted.token);
}

void tokens_handle_mint(const struct route_call *c)
{
    struct order order;
    struct err err;
    if (!caller_may_mint(c))
        return;
    if (!order_read(c->r, &order, &err))
        admin_answer_coded(c->r, 400, "invalid_request", err.text);
    else if (order.key.p != NULL && !slice_equal(order.key, c->caller->subject))
        admin_answer_coded(c->r, 404, "key_unknown",
                           "no keys are stored, so key can only be the sub of the caller's token; "
                           "leave it out, and send the token that has the grants");
    else if (request_input_accept(c->r))
        order_serve(c, &order);
}
