/* Reads conditions from a JSON value. A string is left to parse_text.c. */
#include "where/condition.h"
#include "where/text_form.h"
#include "wire/json_field.h"
#include "wire/word_list.h"

struct parts {
    struct json_value field, op, value;
};

/* What other languages write in a condition to turn it round, widen it or switch it off. */
static bool member_changes_meaning(struct slice name, struct slice value)
{
    if (word_is_listed(name, " enabled active casesensitive include "))
        return word_is_listed(value, WORDS_FOR_NO);
    if (word_is_listed(name, " not negate negated negation invert inverted inverse exclude except"
                             " unless or and any all anyof allof conditions where filter disabled"
                             " ignorecase caseinsensitive "))
        return !word_is_blank(value) && !word_is_listed(value, WORDS_FOR_NO);
    return word_is_listed(name, " logic combinator conjunction connector join boolean ") &&
           word_is_listed(value, " or not ");
}

static bool members_check(struct json_value object, struct arena *arena, struct err *err)
{
    struct json_value key, value;
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &key, &value);) {
        struct slice name = json_prose(key, arena);
        if (member_changes_meaning(name, json_prose(value, arena)))
            return err_set(err,
                           "%.*s is not supported; a condition has only field, op and value, and "
                           "all conditions must hold. To negate one, use an op such as !=",
                           INPUT_QUOTE(name));
    }
    return true;
}

static bool parts_read(struct json_value element, struct arena *arena, struct parts *parts,
                       struct err *err)
{
    *parts = (struct parts){0};
    if (element.type == JSON_OBJECT) {
        const struct json_field fields[] = {
            {"field", &parts->field}, {"op", &parts->op}, {"value", &parts->value}};
        return members_check(element, arena, err) &&
               json_field_pick(element, JSON_FIELDS(fields), err);
    }
    if (element.type != JSON_ARRAY)
        return err_set(err, "expected {field, op, value} or [field, op, value], found %s",
                       json_type_name(element.type));
    struct json_iter it = json_iterate(element);
    if (json_next(&it, &parts->field) && json_next(&it, &parts->op))
        json_next(&it, &parts->value);
    return !json_more(&it) || err_set(err, "expected [field, op, value], found more elements");
}

static bool part_check_string(struct json_value part, const char *name, struct err *err)
{
    return part.type == JSON_STRING ||
           err_set(err, "%s must be a string, found %s", name, json_type_name(part.type));
}

static bool values_read(struct json_value value, struct arena *arena, struct condition *condition,
                        struct err *err)
{
    /* To ignore the value false would select the opposite of what it says. */
    if (condition->op == OP_EXISTS)
        return !json_present(value) || value.type == JSON_TRUE ||
               err_set(err, "exists takes no value");
    if (condition->op != OP_IN)
        return condition_add_value(condition, where_value_decode(value, arena), arena, err);
    if (value.type != JSON_ARRAY)
        return err_set(err, "in needs a list, found %s", json_type_name(value.type));
    struct json_value element;
    for (struct json_iter it = json_iterate(value); json_next(&it, &element);)
        if (!condition_add_value(condition, where_value_decode(element, arena), arena, err))
            return err_prefix(err, "value[%zu]", condition->value_count);
    return condition->value_count > 0 || condition_refuse_empty_list(err);
}

static bool condition_read(struct json_value element, struct arena *arena, struct where *where,
                           struct err *err)
{
    struct parts parts;
    struct condition *condition = condition_append(where, arena, err);
    return condition != NULL && parts_read(element, arena, &parts, err) &&
           part_check_string(parts.field, "field", err) &&
           field_parse(json_string_bytes(parts.field, arena), arena, &condition->field, err) &&
           part_check_string(parts.op, "op", err) &&
           condition_set_op(condition, json_string_bytes(parts.op, arena), err) &&
           values_read(parts.value, arena, condition, err);
}

bool where_parse(struct json_value value, struct arena *arena, struct where *out, struct err *err)
{
    *out = (struct where){0};
    if (value.type == JSON_STRING)
        return where_parse_text(json_string_bytes(value, arena), arena, out, err);
    if (json_present(value) && value.type != JSON_ARRAY)
        return err_set(err, "expected text or a list of conditions, found %s",
                       json_type_name(value.type));
    struct json_iter it = json_iterate(value);
    struct json_value element;
    for (size_t index = 0; json_next(&it, &element); index++)
        if (!condition_read(element, arena, out, err))
            return err_prefix(err, "at index %zu", index);
    return text_form_check_length(out, err);
}
