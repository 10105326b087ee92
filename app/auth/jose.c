/* JSON objects through json-c. */
#include "auth/jose.h"

#include "wire/json.h"

#include <json-c/json_tokener.h>
#include <limits.h>

/* json_validate() stands in for json-c's strict mode, which in 0.18 rejects non-ASCII text. */
json_object *jose_parse(struct slice text)
{
    struct json_value checked;
    struct err err;
    if (text.n == 0 || text.n > INT_MAX || !json_validate(text, &checked, &err) ||
        checked.type != JSON_OBJECT)
        return NULL;
    json_tokener *tokener = json_tokener_new();
    if (tokener == NULL)
        die("out of memory");
    json_object *value = json_tokener_parse_ex(tokener, checked.raw.p, (int)checked.raw.n);
    json_tokener_free(tokener);
    return value;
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
