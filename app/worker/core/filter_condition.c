/* Equal conditions get the same text, so SQL compares them as text. */
#include "worker/core/filter_condition.h"

#include "where/doubt.h"
#include "worker/core/payload.h"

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
    return (where_parse(value, arena, &where, err) &&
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
    bool parses = is_json
                      ? json_validate(text, &value, err) && where_parse(value, arena, &where, err)
                      : where_parse_text(text, arena, &where, err);
    return (parses && condition_write(&where, arena, condition, err)) || err_prefix(err, "where");
}
