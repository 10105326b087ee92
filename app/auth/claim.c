/* Walks a token's claims. JOSE_MAX_DEPTH bounds the recursion. */
#include "auth/claim.h"

#include "auth/jose.h"
#include "wire/utf8.h"

#include <json-c/json_object_iterator.h>
#include <string.h>
#include <strings.h>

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

/* What follows the last part of a path, a URL or a namespace. */
static const char *claim_last_part(const char *name)
{
    const char *last = name;
    for (; *name != '\0'; name++)
        if (strchr(CLAIM_PATH_SIGNS, *name) != NULL && name[1] != '\0')
            last = name + 1;
    return last;
}

/* Providers put their own text before a custom name: "custom:", "extension_", or a URL. */
static bool claim_ends_in(const char *key, const char *word, const char *separators)
{
    size_t length = strlen(key), word_length = strlen(word);
    if (length < word_length)
        return false;
    const char *end = key + length - word_length;
    return strcasecmp(end, word) == 0 && (end == key || strchr(separators, end[-1]) != NULL);
}

bool claim_occurs(json_object *claims, const char *name, const char *separators,
                  bool (*counts)(json_object *value))
{
    if (json_object_is_type(claims, json_type_array))
        for (size_t i = 0; i < json_object_array_length(claims); i++)
            if (claim_occurs(json_object_array_get_idx(claims, i), name, separators, counts))
                return true;
    if (!json_object_is_type(claims, json_type_object))
        return false;
    struct json_object_iterator it = json_object_iter_begin(claims);
    struct json_object_iterator end = json_object_iter_end(claims);
    for (; !json_object_iter_equal(&it, &end); json_object_iter_next(&it)) {
        const char *key = json_object_iter_peek_name(&it);
        json_object *value = json_object_iter_peek_value(&it);
        if ((claim_ends_in(key, claim_last_part(name), separators) && counts(value)) ||
            claim_occurs(value, name, separators, counts))
            return true;
    }
    return false;
}

bool claim_read_text(json_object *value, struct arena *arena, struct slice *out)
{
    if (value == NULL)
        return true;
    struct slice text = jose_string(value);
    if (text.p == NULL || text.n > CLAIM_MAX_BYTES || memchr(text.p, '\0', text.n) != NULL ||
        !utf8_valid(text))
        return false;
    *out = arena_copy(arena, text);
    return true;
}
