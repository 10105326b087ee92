/* Reads the same text as SQL does, so that both see the same operations and names. */
#include "worker/kv/kv_grants.h"

#include "wire/json_field.h"
#include "worker/core/scope.h"

/* A name that is absent stands for all. */
static struct grant_pattern pattern_of(struct json_value v, enum grant_match match,
                                       struct arena *arena)
{
    return json_present(v) ? (struct grant_pattern){match, json_prose(v, arena)} : grant_all();
}

static bool op_is_allowed(struct request *r, struct json_value element, struct err *err)
{
    struct arena *arena = request_arena(r);
    struct json_value op, ns, key, keys, prefix;
    const struct json_field fields[] = {
        {"op", &op}, {"ns", &ns}, {"key", &key}, {"keys", &keys}, {"prefix", &prefix}};
    if (!json_pick(element, JSON_FIELDS(fields), err))
        return false;
    struct slice name = json_prose(op, arena);
    bool many = slice_is(name, "getMany"), by_prefix = slice_is(name, "getPrefix");
    bool reads = many || by_prefix || slice_is(name, "get") || slice_is(name, "check");
    struct grant_need need = {.op = reads ? GRANT_KV_READ : GRANT_KV_WRITE,
                              .name = pattern_of(ns, MATCH_NAME, arena)};
    if (!many)
        need.key = by_prefix ? pattern_of(prefix, MATCH_PREFIX, arena)
                             : pattern_of(key, MATCH_NAME, arena);
    bool allowed = scope_check(scope_of(r), need, "namespace", err) == 0;
    for (struct json_iter it = json_iterate(keys); allowed && json_next(&it, &key);) {
        need.key = pattern_of(key, MATCH_NAME, arena);
        allowed = scope_check(scope_of(r), need, "namespace", err) == 0;
    }
    return allowed;
}

bool kv_grants_allow(struct request *r, const struct kv_ops *ops, struct err *err)
{
    if (!scope_is_confined(scope_of(r)))
        return true;
    struct json_value element;
    size_t index = 0;
    for (struct json_iter it = json_iterate(json_of_valid(ops->ops)); json_next(&it, &element);
         index++)
        if (!op_is_allowed(r, element, err))
            return err_prefix(err, "kv operation %zu", index);
    return true;
}
