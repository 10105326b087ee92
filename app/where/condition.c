/* Builds conditions: the operators, the limits, and the operands that each operator accepts. */
#include "where/condition.h"

static const struct {
    const char *name, *alias;
} operators[] = {
    [OP_EQUAL] = {"=", "=="},
    [OP_NOT_EQUAL] = {"!=", "<>"},
    [OP_LESS] = {"<", NULL},
    [OP_LESS_OR_EQUAL] = {"<=", NULL},
    [OP_GREATER] = {">", NULL},
    [OP_GREATER_OR_EQUAL] = {">=", NULL},
    [OP_IN] = {"in", NULL},
    [OP_EXISTS] = {"exists", NULL},
    [OP_CONTAINS] = {"contains", NULL},
    [OP_PREFIX] = {"prefix", NULL},
    [OP_NOT_PREFIX] = {"!prefix", NULL},
};

static bool condition_find_op(struct condition *condition, struct slice name)
{
    for (enum condition_op op = OP_EQUAL; op <= OP_NOT_PREFIX; op++) {
        const char *alias = operators[op].alias;
        if (slice_is_any_case(name, operators[op].name) ||
            (alias != NULL && slice_is(name, alias))) {
            condition->op = op;
            return true;
        }
    }
    return false;
}

bool condition_set_op(struct condition *condition, struct slice name, bool after_not,
                      struct err *err)
{
    bool found = condition_find_op(condition, name);
    if (after_not && !(found && condition_op_is_word(condition)))
        return err_set(err, "expected in, exists, contains or prefix after not");
    if (!found)
        return err_set(err, "expected an operator: =, !=, <, <=, >, >=, in, exists, contains, "
                            "prefix or !prefix");
    if (field_is_number(&condition->field) && condition->op >= OP_CONTAINS)
        return err_set(err, "%s does not apply to %s, which is a number",
                       condition_op_name(condition), field_root_name(&condition->field));
    return condition->op != OP_CONTAINS || condition->field.root == FIELD_DATA ||
           err_set(err, "contains looks for an element of an array, but a value of %s is text",
                   field_root_name(&condition->field));
}

const char *condition_op_name(const struct condition *condition)
{
    return operators[condition->op].name;
}

bool condition_op_is_word(const struct condition *condition)
{
    return condition->op >= OP_IN && condition->op <= OP_PREFIX;
}

static bool condition_check_operand(const struct condition *condition, enum json_kind type,
                                    struct err *err)
{
    enum condition_op op = condition->op;
    const char *name = condition_op_name(condition), *found = json_type_name(type);
    if (condition->operands.count == condition->most_operands)
        return err_set(err, "the limit is %zu values for in", condition->most_operands);
    if (field_is_number(&condition->field))
        return type == JSON_NUMBER || err_set(err, "a value for %s must be a number, found %s",
                                              field_root_name(&condition->field), found);
    if (type == JSON_STRING)
        return true;
    if (op == OP_PREFIX || op == OP_NOT_PREFIX)
        return err_set(err, "%s needs a string, found %s", name, found);
    if (op >= OP_LESS && op <= OP_GREATER_OR_EQUAL && type != JSON_NUMBER)
        return err_set(err, "%s needs a string or a number, found %s", name, found);
    if (type == JSON_ABSENT || type == JSON_OBJECT)
        return err_set(err, "%s needs a string, a number, a boolean, null or an array, found %s",
                       name, found);
    if (condition->field.root != FIELD_DATA && (op != OP_NOT_EQUAL || type == JSON_ARRAY))
        return err_set(err, "a value for %s must be a string in quotes, found %s",
                       field_root_name(&condition->field), found);
    return true;
}

/* Each value takes at least a byte of the text form, so that limit also bounds the memory. */
static bool condition_check_element(const struct condition *condition, enum json_kind type,
                                    struct err *err)
{
    if (condition->value_count >= WHERE_MAX_TEXT_BYTES)
        return err_set(err, "the array is too long, the limit is %d bytes as text",
                       WHERE_MAX_TEXT_BYTES);
    return type != JSON_OBJECT || err_set(err, "an array in a condition cannot hold an object");
}

struct operand operand_of(struct where_value value)
{
    struct operand operand = {.value = value};
    if (value.type == JSON_NUMBER)
        operand.number = decimal_read(value.text);
    return operand;
}

void operand_list_append(struct operand_list *list, struct operand *operand)
{
    if (list->count++ == 0)
        list->first = operand;
    else
        list->last->next = operand;
    list->last = operand;
}

struct operand *condition_add_value(struct condition *condition, struct operand *array,
                                    struct where_value value, struct arena *arena, struct err *err)
{
    struct slice text = value.type == JSON_ARRAY ? SLICE_LITERAL("") : value.text;
    bool fits = array == NULL ? condition_check_operand(condition, value.type, err)
                              : condition_check_element(condition, value.type, err);
    if (!fits || !where_check_storable(text, err))
        return NULL;
    struct operand *operand = arena_alloc(arena, sizeof *operand);
    *operand = operand_of((struct where_value){value.type, arena_copy(arena, text)});
    operand_list_append(array == NULL ? &condition->operands : &array->elements, operand);
    condition->value_count++;
    return operand;
}
