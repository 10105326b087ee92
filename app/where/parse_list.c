/* Reads conditions from a JSON value. A string is left to parse_text.c. */
#include "where/clause.h"
#include "where/doubt.h"
#include "where/text_form.h"
#include "wire/json_field.h"
#include "wire/word_list.h"

/* An error names only so many levels of its place, which leaves room for the cause. */
enum { NAMED_LEVELS = 8 };

struct parser {
    struct where *where;
    struct arena *arena;
    struct err *err;
};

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
                           "%.*s is not supported beside field, op and value; put conditions "
                           "inside {\"not\": ...}, {\"or\": [...]} or {\"and\": [...]}",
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

/* `array` is as for condition_add_value(), and `depth` counts the arrays around the value. */
static bool value_read(struct parser *parser, struct json_value value, struct condition *condition,
                       struct operand *array, size_t depth)
{
    struct operand *added = condition_add_value(
        condition, array, where_value_decode(value, parser->arena), parser->arena, parser->err);
    if (added == NULL || value.type != JSON_ARRAY)
        return added != NULL;
    if (!clause_check_depth(depth, parser->err))
        return false;
    struct json_value element;
    for (struct json_iter it = json_iterate(value); json_next(&it, &element);)
        if (!value_read(parser, element, condition, added, depth + 1))
            return false;
    return true;
}

static bool operands_read(struct parser *parser, struct json_value value,
                          struct condition *condition)
{
    /* To ignore the value false would select the opposite of what it says. */
    if (condition->op == OP_EXISTS)
        return !json_present(value) || value.type == JSON_TRUE ||
               err_set(parser->err, "exists takes no value; its opposite is the op not exists");
    if (condition->op != OP_IN)
        return value_read(parser, value, condition, NULL, 0);
    if (value.type != JSON_ARRAY)
        return err_set(parser->err, "in needs a list, found %s", json_type_name(value.type));
    struct json_iter it = json_iterate(value);
    struct json_value element;
    for (size_t index = 0; json_next(&it, &element); index++)
        if (!value_read(parser, element, condition, NULL, 0))
            return err_prefix(parser->err, "value[%zu]", index);
    return true;
}

static bool operator_read(struct slice name, struct clause *clause, struct err *err)
{
    const size_t skipped = strlen("not ");
    clause->negated =
        name.n > skipped && slice_is_any_case((struct slice){name.p, skipped}, "not ");
    if (clause->negated)
        name = (struct slice){name.p + skipped, name.n - skipped};
    return condition_set_op(clause->condition, name, clause->negated, err);
}

static bool field_read(const struct parser *parser, struct slice text, struct field *field)
{
    return (parser->where->is_for_feed && field_parse_number(text, field)) ||
           field_parse(text, parser->arena, field, parser->err);
}

/* This and the next functions return NULL after an error. */
static struct clause *condition_read(struct parser *parser, struct json_value element)
{
    struct arena *arena = parser->arena;
    struct err *err = parser->err;
    struct parts parts;
    struct clause *clause = clause_begin(parser->where, arena, err);
    bool read =
        clause != NULL && parts_read(element, arena, &parts, err) &&
        part_check_string(parts.field, "field", err) &&
        field_read(parser, json_string_bytes(parts.field, arena), &clause->condition->field) &&
        part_check_string(parts.op, "op", err) &&
        operator_read(json_string_bytes(parts.op, arena), clause, err) &&
        operands_read(parser, parts.value, clause->condition);
    return read ? clause : NULL;
}

static struct clause *clause_read(struct parser *parser, struct json_value element, size_t depth);

/* The list of an `and` or an `or`. Only the outermost list of all has the depth 0. */
static struct clause *series_read(struct parser *parser, struct json_value list,
                                  enum clause_kind kind, size_t depth)
{
    const char *name = clause_kind_name(kind);
    struct json_iter it = json_iterate(list);
    struct json_value element;
    struct clause *series = NULL;
    for (size_t index = 0; list.type == JSON_ARRAY && json_next(&it, &element); index++) {
        struct clause *next = clause_read(parser, element, depth);
        if (next == NULL) {
            if (depth == 0)
                err_prefix(parser->err, "at index %zu", index);
            else if (depth <= NAMED_LEVELS)
                err_prefix(parser->err, "%s[%zu]", name, index);
            return NULL;
        }
        series = clause_join(kind, series, next, parser->arena);
    }
    if (series == NULL)
        err_set(parser->err, "%s needs a list of at least one condition", name);
    return series;
}

static struct clause *negation_read(struct parser *parser, struct json_value element, size_t depth)
{
    /* Some languages read such a list as "not all", and others as "none". */
    struct json_iter it = json_iterate(element);
    struct json_value first;
    if (element.type == JSON_ARRAY && json_next(&it, &first) &&
        (first.type == JSON_ARRAY || first.type == JSON_OBJECT)) {
        err_set(parser->err,
                "not takes one condition; put a list inside {\"and\": ...} or {\"or\": ...}");
        return NULL;
    }
    struct clause *clause = clause_read(parser, element, depth);
    if (clause != NULL)
        clause->negated = !clause->negated;
    else if (depth <= NAMED_LEVELS)
        err_prefix(parser->err, "not");
    return clause;
}

/* The member and, or or not of an object. */
struct connective {
    struct slice name;
    struct json_value value;
    bool has_siblings;
};

/* False for a condition. One may have such a member too, as in "not": false. */
static bool connective_find(struct json_value element, struct arena *arena, struct connective *out)
{
    struct json_iter it = json_iterate(element);
    struct json_value key, value;
    size_t members = 0;
    *out = (struct connective){0};
    while (element.type == JSON_OBJECT && json_next_member(&it, &key, &value)) {
        struct slice name = json_prose(key, arena);
        if (!json_present(value))
            continue;
        if (slice_is_any_case(name, "field"))
            return false;
        members++;
        if (slice_is_any_case(name, "and") || slice_is_any_case(name, "or") ||
            slice_is_any_case(name, "not"))
            *out = (struct connective){.name = name, .value = value};
    }
    out->has_siblings = members > 1;
    return out->name.n > 0;
}

static struct clause *clause_read(struct parser *parser, struct json_value element, size_t depth)
{
    struct connective connective;
    if (!connective_find(element, parser->arena, &connective))
        return condition_read(parser, element);
    if (connective.has_siblings) {
        err_set(parser->err, "%.*s must be the only member of its object",
                SLICE_ARGS(connective.name));
        return NULL;
    }
    if (!clause_check_depth(depth, parser->err))
        return NULL;
    if (slice_is_any_case(connective.name, "not"))
        return negation_read(parser, connective.value, depth + 1);
    enum clause_kind kind = slice_is_any_case(connective.name, "and") ? CLAUSE_AND : CLAUSE_OR;
    return series_read(parser, connective.value, kind, depth + 1);
}

static bool where_read(struct json_value value, struct arena *arena, struct where *out,
                       struct err *err)
{
    struct parser parser = {out, arena, err};
    if (!json_present(value))
        return true;
    if (value.type == JSON_STRING)
        return clause_parse_text(json_string_bytes(value, arena), arena, out, err) &&
               text_form_check_length(out, err);
    if (value.type != JSON_ARRAY && value.type != JSON_OBJECT)
        return err_set(err, "expected text, a list of conditions or an object, found %s",
                       json_type_name(value.type));
    struct json_iter it = json_iterate(value);
    if (value.type == JSON_OBJECT)
        out->root = clause_read(&parser, value, 0);
    else if (json_more(&it))
        out->root = series_read(&parser, value, CLAUSE_AND, 0);
    else
        return true;
    return out->root != NULL && text_form_check_length(out, err);
}

bool where_parse(struct json_value value, struct arena *arena, struct where *out, struct err *err)
{
    *out = (struct where){0};
    return where_read(value, arena, out, err);
}

bool where_parse_for_feed(struct json_value value, struct arena *arena, struct where *out,
                          struct err *err)
{
    *out = (struct where){.is_for_feed = true};
    bool is_valid = where_read(value, arena, out, err);
    for (size_t i = 0; is_valid && i < out->count; i++)
        is_valid = doubt_field(&out->conditions[i].field, err);
    return is_valid;
}
