/* Builds json-c's objects from the values of wire/json.h. json-c's own parser cuts names at NUL,
 * and replaces some escaped characters by U+FFFD. */
#include "auth/jose.h"

#include "wire/json.h"

#include <limits.h>
#include <stdlib.h>

static bool jose_read(struct json_value value, int depth, struct arena *arena, json_object **out);

static void jose_require_memory(bool allocated)
{
    if (!allocated)
        die("out of memory: json-c");
}

static json_object *jose_checked(json_object *value)
{
    jose_require_memory(value != NULL);
    return value;
}

static bool jose_read_elements(struct json_value array, int depth, struct arena *arena,
                               json_object *out)
{
    struct json_value value;
    bool ok = true;
    for (struct json_iter it = json_iterate(array); ok && json_next(&it, &value);) {
        json_object *element;
        ok = jose_read(value, depth, arena, &element);
        jose_require_memory(json_object_array_add(out, element) == 0);
    }
    return ok;
}

static bool jose_read_members(struct json_value object, int depth, struct arena *arena,
                              json_object *out)
{
    struct json_value key, value;
    bool ok = true;
    for (struct json_iter it = json_iterate(object); ok && json_next_member(&it, &key, &value);) {
        struct slice bytes = json_string_bytes(key, arena);
        const char *name = arena_cstr(arena, bytes);
        json_object *member, *earlier;
        ok =
            jose_read(value, depth, arena, &member) && strlen(name) == bytes.n &&
            (!json_object_object_get_ex(out, name, &earlier) || json_object_equal(earlier, member));
        jose_require_memory(json_object_object_add(out, name, member) == 0);
    }
    return ok;
}

/* The value is inside `depth` containers. The caller owns *out, also after a failure. */
static bool jose_read(struct json_value value, int depth, struct arena *arena, json_object **out)
{
    *out = NULL;
    switch (value.type) {
    case JSON_ABSENT:
    case JSON_NULL:
        break;
    case JSON_FALSE:
    case JSON_TRUE:
        *out = jose_checked(json_object_new_boolean(value.type == JSON_TRUE));
        break;
    case JSON_NUMBER:
        *out = jose_checked(json_object_new_double(strtod(arena_cstr(arena, value.raw), NULL)));
        break;
    case JSON_STRING:
        struct slice bytes = json_string_bytes(value, arena);
        *out = jose_checked(json_object_new_string_len(bytes.p, (int)bytes.n));
        break;
    case JSON_ARRAY:
        *out = jose_checked(json_object_new_array());
        return depth < JOSE_MAX_DEPTH && jose_read_elements(value, depth + 1, arena, *out);
    case JSON_OBJECT:
        *out = jose_checked(json_object_new_object());
        return depth < JOSE_MAX_DEPTH && jose_read_members(value, depth + 1, arena, *out);
    }
    return true;
}

static json_object *jose_parse_as(struct slice text, enum json_kind type)
{
    struct json_value checked;
    if (text.n == 0 || text.n > INT_MAX || !json_validate(text, &checked, NULL) ||
        checked.type != type)
        return NULL;
    struct arena arena = {0};
    json_object *object;
    bool ok = jose_read(checked, 0, &arena, &object);
    arena_free(&arena);
    if (ok)
        return object;
    json_object_put(object);
    return NULL;
}

json_object *jose_parse(struct slice text)
{
    return jose_parse_as(text, JSON_OBJECT);
}

json_object *jose_parse_list(struct slice text)
{
    return jose_parse_as(text, JSON_ARRAY);
}

struct slice jose_string(json_object *value)
{
    if (!json_object_is_type(value, json_type_string))
        return (struct slice){0};
    return (struct slice){json_object_get_string(value), (size_t)json_object_get_string_len(value)};
}

struct slice jose_member(json_object *object, const char *name)
{
    return jose_string(json_object_object_get(object, name));
}
