/* Finds and reads the claims that limit a token. */
#include "auth/token_limits.h"

#include "auth/claim.h"
#include "auth/grant_json.h"
#include "auth/jose.h"

struct limit {
    const char *standard_name; /* counts too if the claim was renamed; may be NULL */
    bool (*read)(json_object *value, struct arena *arena, struct caller *caller);
    /* Whether a value under a similar name may have been meant as this claim. */
    bool (*resembles)(json_object *value);
    enum token_verdict bad, misplaced;
};

/* The queues claim and the grants claim add to the same layer. */
static struct grant_layer *caller_layer(struct caller *caller, struct arena *arena)
{
    if (!caller->confined)
        (void)grant_layers_add(&caller->grants, GRANTS_FROM_QUEUES, arena);
    caller->confined = true;
    return caller->grants.list;
}

static bool queues_read(json_object *list, struct arena *arena, struct caller *caller)
{
    if (!json_object_is_type(list, json_type_array))
        return false;
    struct grant_layer *layer = caller_layer(caller, arena);
    for (size_t i = 0; i < json_object_array_length(list); i++) {
        struct slice name = {0};
        if (!claim_read_text(json_object_array_get_idx(list, i), arena, &name) || name.n == 0)
            return false;
        grant_add(layer, GRANTS_OF_QUEUES_CLAIM, arena)->patterns[GRANT_NAME] =
            grant_pattern_of(name);
    }
    return true;
}

/* Not a quota such as {"limits":{"queues":10}}, nor the roles of a client named "queues". */
static bool queues_resemble(json_object *value)
{
    return json_object_is_type(value, json_type_array) ||
           json_object_is_type(value, json_type_string);
}

static bool grants_read(json_object *list, struct arena *arena, struct caller *caller)
{
    struct grant_layer *layer = caller_layer(caller, arena);
    layer->source = GRANTS_FROM_TOKEN;
    return grant_read_list(list, "grants", GRANT_MAX_PER_CLAIM, layer, arena, NULL);
}

/* Not a provider's own claim, such as "grants":["authorization_code"]. A text may hold JSON, or the
 * form of queenctl token --grant. An empty list would allow nothing. */
static bool grants_resemble(json_object *value)
{
    if (json_object_is_type(value, json_type_string))
        return strpbrk(json_object_get_string(value), "[{=") != NULL;
    if (!json_object_is_type(value, json_type_array))
        return grant_has_kind(value);
    size_t count = json_object_array_length(value);
    for (size_t i = 0; i < count; i++)
        if (grants_resemble(json_object_array_get_idx(value, i)))
            return true;
    return count == 0;
}

bool token_rate_parse(const char *text, struct rate *out)
{
    return rate_parse(text, out) && out->count >= 1 && out->count <= TOKEN_RATE_MAX_MESSAGES &&
           out->seconds >= 1 && out->seconds <= TOKEN_RATE_MAX_SECONDS;
}

static bool rate_read(json_object *value, struct arena *arena, struct caller *caller)
{
    if (json_object_is_type(value, json_type_double)) {
        caller->rate = (struct rate){json_object_get_int64(value), 1};
        return (double)caller->rate.count == json_object_get_double(value) &&
               caller->rate.count >= 1 && caller->rate.count <= TOKEN_RATE_MAX_MESSAGES;
    }
    struct slice text = {0};
    return claim_read_text(value, arena, &text) && text.n > 0 &&
           token_rate_parse(arena_cstr(arena, text), &caller->rate);
}

static bool rate_resembles(json_object *)
{
    return true;
}

static enum token_verdict limit_read(const struct limit *limit, const char *name,
                                     json_object *claims, struct arena *arena,
                                     struct caller *caller)
{
    struct claim claim = claim_find(claims, name);
    if (claim.state == CLAIM_FOUND) {
        /* Some providers have only text claims, so a text may hold the list as JSON. */
        json_object *list = jose_parse_list(jose_string(claim.value));
        bool is_read = limit->read(list != NULL ? list : claim.value, arena, caller);
        json_object_put(list);
        return is_read ? TOKEN_VALID : limit->bad;
    }
    json_object *standard;
    bool is_misplaced = claim.state == CLAIM_BROKEN ||
                        claim_occurs(claims, name, CLAIM_PATH_SIGNS "_-", limit->resembles) ||
                        (limit->standard_name != NULL &&
                         json_object_object_get_ex(claims, limit->standard_name, &standard) &&
                         limit->resembles(standard));
    return is_misplaced ? limit->misplaced : TOKEN_VALID;
}

enum token_verdict token_limits_read(const struct settings *settings, json_object *claims,
                                     struct arena *arena, struct caller *caller)
{
    static const struct limit limits[] = {
        {"queues", queues_read, queues_resemble, TOKEN_BAD_QUEUES, TOKEN_MISPLACED_QUEUES},
        {"grants", grants_read, grants_resemble, TOKEN_BAD_GRANTS, TOKEN_MISPLACED_GRANTS},
        {NULL, rate_read, rate_resembles, TOKEN_BAD_RATE, TOKEN_MISPLACED_RATE},
    };
    const char *const names[] = {settings->jwt_queues_claim, settings->jwt_grants_claim,
                                 settings->jwt_rate_claim};
    enum token_verdict verdict = TOKEN_VALID;
    for (size_t i = 0; verdict == TOKEN_VALID && i < sizeof limits / sizeof *limits; i++)
        verdict = limit_read(&limits[i], names[i], claims, arena, caller);
    return verdict;
}
