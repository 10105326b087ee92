/* The limits on the number and size of options. */
#include "worker/control/option_size.h"

#include "wire/json_field.h"

/* Over twice the options that exist, and four times the conditions that `from` can hold. */
enum { OPTIONS_MAX = 100, OPTIONS_MAX_BYTES = 1 << 20 };

bool option_size_check(const char *field, struct json_value object, struct err *err)
{
    if (object.type != JSON_OBJECT)
        return true;
    if (object.raw.n > OPTIONS_MAX_BYTES)
        return err_set(err, "%s has %zu bytes, the limit is %d", field, object.raw.n,
                       OPTIONS_MAX_BYTES);
    size_t count = 0;
    struct json_value key, value;
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &key, &value);)
        count++;
    return count <= OPTIONS_MAX ||
           err_set(err, "%s has %zu fields, the limit is %d", field, count, OPTIONS_MAX);
}

bool option_size_admit(struct request *r)
{
    struct json_value body, options, expect;
    const struct json_field fields[] = {{"options", &options}, {"expect", &expect}};
    struct err err;
    if (!json_field_document(request_body(r), &body, NULL) ||
        !json_field_peek(body, JSON_FIELDS(fields), NULL))
        return true; /* the route reports that */
    if (option_size_check("options", options, &err) && option_size_check("expect", expect, &err) &&
        option_size_check("the body", body, &err))
        return true;
    request_answer_error(r, 413, "%s", err.text);
    return false;
}
