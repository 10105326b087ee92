/* Walks a token's claims. JOSE_MAX_DEPTH bounds the recursion. */
#include "auth/claim.h"

#include <json-c/json_object_iterator.h>
#include <string.h>

struct claim claim_find(json_object *claims, const char *name)
{
    struct claim best = {CLAIM_ABSENT, NULL};
    size_t best_length = 0;
    if (json_object_object_get_ex(claims, name, &best.value))
        return (struct claim){CLAIM_FOUND, best.value};
    struct json_object_iterator it = json_object_iter_begin(claims);
    struct json_object_iterator end = json_object_iter_end(claims);
    for (; !json_object_iter_equal(&it, &end); json_object_iter_next(&it)) {
        const char *key = json_object_iter_peek_name(&it);
        json_object *value = json_object_iter_peek_value(&it);
        size_t n = strlen(key);
        if (strncmp(name, key, n) != 0 || name[n] != '.')
            continue;
        struct claim inner = {CLAIM_BROKEN, NULL};
        if (json_object_is_type(value, json_type_object))
            inner = claim_find(value, name + n + 1);
        if (inner.state > best.state || (inner.state == best.state && n > best_length)) {
            best = inner;
            best_length = n;
        }
    }
    return best;
}

static const char *claim_last_part(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL ? dot + 1 : name;
}

bool claim_occurs(json_object *claims, const char *name, bool (*counts)(json_object *value))
{
    if (json_object_is_type(claims, json_type_array))
        for (size_t i = 0; i < json_object_array_length(claims); i++)
            if (claim_occurs(json_object_array_get_idx(claims, i), name, counts))
                return true;
    if (!json_object_is_type(claims, json_type_object))
        return false;
    struct json_object_iterator it = json_object_iter_begin(claims);
    struct json_object_iterator end = json_object_iter_end(claims);
    for (; !json_object_iter_equal(&it, &end); json_object_iter_next(&it)) {
        const char *key = json_object_iter_peek_name(&it);
        json_object *value = json_object_iter_peek_value(&it);
        if ((strcmp(claim_last_part(key), claim_last_part(name)) == 0 && counts(value)) ||
            claim_occurs(value, name, counts))
            return true;
    }
    return false;
}
