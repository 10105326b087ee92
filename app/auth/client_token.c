/* A token must fit a header, so each grant is an array: its ops, and then its marked patterns. */
#include "auth/client_token.h"

#include "auth/client_name.h"
#include "auth/grant_json.h"
#include "auth/jose.h"
#include "auth/token.h"
#include "wire/json_tree.h"

enum { CLIENT_ROLES = ROLE_READ_ONLY | ROLE_WRITE_ONLY | ROLE_READ_WRITE };

static void claim_set(json_object *claims, const char *name, struct slice text)
{
    json_tree_add(claims, name, json_object_new_string_len(text.n > 0 ? text.p : "", (int)text.n));
}

static json_object *layer_write(const struct grant_layer *layer)
{
    json_object *grants = json_object_new_array();
    for (size_t g = 0; g < layer->count; g++) {
        json_object *row = json_object_new_array();
        json_object_array_add(row, json_object_new_int64(layer->grants[g].ops));
        for (size_t i = 0; i < GRANT_FIELDS; i++)
            json_object_array_add(row, grant_new_marked(layer->grants[g].patterns[i]));
        json_object_array_add(grants, row);
    }
    return grants;
}

void client_token_write(const struct caller *caller, json_object *claims)
{
    json_tree_add_text(claims, "typ", "client");
    claim_set(claims, "sub", caller->subject);
    claim_set(claims, "key", caller->minter);
    claim_set(claims, "cluster", caller->tenant);
    json_tree_add_int(claims, "rights", caller->roles & CLIENT_ROLES);
    if (caller->is_of_operator)
        json_tree_add_bool(claims, "of_operator", true);
    if (caller->rate.count > 0) {
        json_tree_add_int(claims, "messages", caller->rate.count);
        json_tree_add_int(claims, "per_seconds", caller->rate.seconds);
        json_tree_add_bool(claims, "shares_rate", caller->shares_rate);
    }
    json_object *layers = json_tree_add_array(claims, "layers");
    for (size_t i = 0; i < caller->grants.count; i++)
        json_object_array_add(layers, layer_write(&caller->grants.list[i]));
}

static bool layer_read(json_object *grants, struct grant_layer *layer, struct arena *arena)
{
    if (!json_object_is_type(grants, json_type_array))
        return false;
    for (size_t g = 0; g < json_object_array_length(grants); g++) {
        json_object *row = json_object_array_get_idx(grants, g);
        if (!json_object_is_type(row, json_type_array))
            return false;
        unsigned ops = (unsigned)json_object_get_int(json_object_array_get_idx(row, 0));
        struct grant *grant = grant_add(layer, ops & ~(unsigned)GRANT_MANAGE, arena);
        for (size_t i = 0; i < GRANT_FIELDS; i++)
            if (!grant_read_marked(json_object_array_get_idx(row, i + 1), arena,
                                   &grant->patterns[i]))
                return false;
    }
    return true;
}

bool client_token_read(json_object *claims, struct arena *arena, struct caller *caller)
{
    json_object *layers = json_object_object_get(claims, "layers");
    unsigned roles = (unsigned)json_object_get_int(json_object_object_get(claims, "rights"));
    caller->is_minted = caller->confined = true;
    caller->roles = roles & CLIENT_ROLES;
    caller->subject = arena_copy(arena, jose_member(claims, "sub"));
    caller->minter = arena_copy(arena, jose_member(claims, "key"));
    caller->tenant = arena_copy(arena, jose_member(claims, "cluster"));
    caller->is_of_operator = json_object_get_boolean(json_object_object_get(claims, "of_operator"));
    caller->shares_rate = json_object_get_boolean(json_object_object_get(claims, "shares_rate"));
    caller->rate.count = json_object_get_int(json_object_object_get(claims, "messages"));
    caller->rate.seconds = json_object_get_int(json_object_object_get(claims, "per_seconds"));
    if (!json_object_is_type(layers, json_type_array))
        return false;
    for (size_t i = 0; i < json_object_array_length(layers); i++)
        if (!layer_read(json_object_array_get_idx(layers, i),
                        grant_layers_add(&caller->grants, GRANTS_FROM_TOKEN, arena), arena))
            return false;
    return caller->grants.count > 0 && caller->tenant.n > 0 &&
           client_sub_is_valid(caller->subject) && caller->minter.n <= TOKEN_MAX_SUBJECT_BYTES;
}
