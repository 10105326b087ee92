/* Builds conditions: the operators, the limits, and the operands that each operator accepts. */
#include "where/condition.h"

static const struct {
    const char *name, *alias;
} operators[] = {
    [OP_EQUAL] = {"=", "=="},       [OP_NOT_EQUAL] = {"!=", "<>"},
    [OP_LESS] = {"<", NULL},        [OP_LESS_OR_EQUAL] = {"<=", NULL},
    [OP_GREATER] = {">", NULL},     [OP_GREATER_OR_EQUAL] = {">=", NULL},
    [OP_IN] = {"in", NULL},         [OP_EXISTS] = {"exists", NULL},
    [OP_PREFIX] = {"prefix", NULL}, [OP_NOT_PREFIX] = {"!prefix", NULL},
};

struct condition *condition_append(struct where *where, struct arena *arena, struct err *err)
{
    if (where->count == WHERE_MAX_CONDITIONS) {
        err_set(err, "the limit is %d conditions", WHERE_MAX_CONDITIONS);
        return NULL;
    }
    if (where->count == 0)
        where->conditions = arena_zarray(arena, WHERE_MAX_CONDITIONS, sizeof *where->conditions);
    return &where->conditions[where->count++];
}

bool condition_set_op(struct condition *condition, struct slice name, struct err *err)
{
    for (enum condition_op op = OP_EQUAL; op <= OP_NOT_PREFIX; op++) {
        const char *alias = operators[op].alias;
        if (slice_is_any_case(name, operators[op].name) ||
            (alias != NULL && slice_is(name, alias))) {
            condition->op = op;
            return true;
        }
    }
    return err_set(err, "expected an operator: =, !=, <, <=, >, >=, in, exists, prefix or !prefix");
}

const char *condition_op_name(const struct condition *condition)
{
    return operators[condition->op].name;
}

static bool condition_check_type(const struct condition *condition, enum json_kind type,
                                 struct err *err)
{
    enum condition_op op = condition->op;
    const char *name = condition_op_name(condition), *found = json_type_name(type);
    if (type == JSON_STRING)
        return true;
    if (op == OP_PREFIX || op == OP_NOT_PREFIX)
        return err_set(err, "%s needs a string, found %s", name, found);
    if (op >= OP_LESS && op <= OP_GREATER_OR_EQUAL && type != JSON_NUMBER)
        return err_set(err, "%s needs a string or a number, found %s", name, found);
    if (type == JSON_ABSENT || type == JSON_ARRAY || type == JSON_OBJECT)
        return err_set(err, "%s needs a string, a number, a boolean or null, found %s", name,
                       found);
    if (condition->field.root != FIELD_DATA && op != OP_NOT_EQUAL)
        return err_set(err, "a value for %s must be a string in quotes, found %s",
                       field_root_name(&condition->field), found);
    return true;
}

bool condition_add_value(struct condition *condition, struct where_value value, struct arena *arena,
                         struct err *err)
{
    if (condition->value_count == WHERE_MAX_VALUES)
        return err_set(err, "the limit is %d values for in", WHERE_MAX_VALUES);
    if (!condition_check_type(condition, value.type, err) || !where_check_storable(value.text, err))
        return false;
    if (condition->value_count == 0)
        condition->values =
            arena_zarray(arena, condition->op == OP_IN ? WHERE_MAX_VALUES : 1, sizeof value);
    value.text = arena_copy(arena, value.text);
    condition->values[condition->value_count++] = value;
    return true;
}

bool condition_refuse_empty_list(struct err *err)
{
    return err_set(err, "in needs at least one value");
}
