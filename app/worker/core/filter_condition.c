/* Equal conditions get the same text, so SQL compares them as text. */
#include "worker/core/filter_condition.h"

#include "where/doubt.h"
#include "worker/core/payload.h"

/* Blank text is more likely an unset variable than the wish for no condition. Queen MQ's Python
 * library sends an empty list for that. */
static bool text_check(struct slice text, const char *advice, struct err *err)
{
    return slice_trim(text).n > 0 ||
           err_set(err, "the text is empty; for no condition, %s", advice);
}

static bool condition_write(const struct where *where, struct arena *arena, struct slice *condition,
                            struct err *err)
{
    struct buf written = {0};
    if (!doubt_where(where, err))
        return false;
    where_write(where, &written);
    *condition = payload_keep(arena, &written);
    return true;
}

bool filter_condition_of_json(struct json_value value, struct arena *arena, struct slice *condition,
                              struct err *err)
{
    struct where where;
    bool has_text =
        value.type != JSON_STRING || text_check(json_string_bytes(value, arena), "send null", err);
    return (has_text && where_parse(value, arena, &where, err) &&
            condition_write(&where, arena, condition, err)) ||
           err_prefix(err, "where");
}

bool filter_condition_of_text(struct slice text, struct arena *arena, struct slice *condition,
                              struct err *err)
{
    struct where where;
    struct json_value value;
    text = slice_trim(text);
    bool is_json = text.n > 0 && (text.p[0] == '[' || text.p[0] == '{');
    bool parses =
        is_json
            ? json_validate(text, &value, err) && where_parse(value, arena, &where, err)
            : text_check(text, "leave it out", err) && where_parse_text(text, arena, &where, err);
    return (parses && condition_write(&where, arena, condition, err)) || err_prefix(err, "where");
}
