/* Base64url on top of base64, and JSON objects through json-c. */
#include "auth/jose.h"

#include "wire/base64.h"
#include "wire/json.h"

#include <json-c/json_tokener.h>
#include <limits.h>

/* Converts between the two alphabets, in either direction. */
static void jose_swap_alphabet(char *text, size_t n)
{
    static const char from[] = "+/-_", to[] = "-_+/";
    for (size_t i = 0; i < n; i++) {
        const char *found = strchr(from, text[i]);
        if (found != NULL)
            text[i] = to[found - from];
    }
}

bool jose_decode(struct slice text, struct buf *out)
{
    if (text.n == 0 || text.p[text.n - 1] == '=')
        return false;
    struct buf standard = {0};
    buf_put_slice(&standard, text);
    jose_swap_alphabet(standard.p, standard.n);
    while (standard.n % 4 != 0)
        buf_putc(&standard, '=');
    bool decoded = base64_decode(buf_slice(&standard), out);
    buf_free(&standard);
    return decoded;
}

void jose_encode(struct slice bytes, struct buf *out)
{
    size_t start = out->n;
    base64_encode(bytes, out);
    while (out->n > start && out->p[out->n - 1] == '=')
        out->n--;
    jose_swap_alphabet(out->p + start, out->n - start);
}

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
