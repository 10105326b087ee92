/* Decides whether conditions hold for a message. */
#include "where/clause.h"
#include "where/decimal.h"

static int bytes_compare(struct slice a, struct slice b)
{
    size_t common = a.n < b.n ? a.n : b.n;
    int order = common > 0 ? memcmp(a.p, b.p, common) : 0;
    return order != 0 ? order : (a.n > b.n) - (a.n < b.n);
}

/* Both values have the same type. Those of null, true and false have the same text, too. */
static int value_compare(struct where_value a, struct where_value b)
{
    return a.type == JSON_NUMBER ? decimal_compare(a.text, b.text) : bytes_compare(a.text, b.text);
}

static bool value_equals(struct where_value value, const struct operand *operand,
                         struct arena *scratch);

/* It decodes only a string whose length allows a match, so a long one is not copied many times. */
static bool element_equals(struct json_value element, const struct operand *operand,
                           struct arena *scratch)
{
    if (element.type == JSON_STRING)
        return operand->value.type == JSON_STRING &&
               where_string_is(element, operand->value.text, scratch);
    return value_equals(where_value_decode(element, scratch), operand, scratch);
}

static bool array_equals(struct slice array, const struct operand_list *elements,
                         struct arena *scratch)
{
    struct json_iter it = json_iterate(json_of_valid(array));
    struct json_value element;
    for (const struct operand *wanted = elements->first; wanted != NULL; wanted = wanted->next)
        if (!json_next(&it, &element) || !element_equals(element, wanted, scratch))
            return false;
    return !json_next(&it, &element);
}

static bool value_equals(struct where_value value, const struct operand *operand,
                         struct arena *scratch)
{
    if (value.type != operand->value.type)
        return false;
    return value.type == JSON_ARRAY ? array_equals(value.text, &operand->elements, scratch)
                                    : value_compare(value, operand->value) == 0;
}

static bool value_is_listed(struct where_value value, const struct operand_list *list,
                            struct arena *scratch)
{
    for (const struct operand *operand = list->first; operand != NULL; operand = operand->next)
        if (value_equals(value, operand, scratch))
            return true;
    return false;
}

static bool array_contains(struct slice array, const struct operand *operand, struct arena *scratch)
{
    struct json_value element;
    for (struct json_iter it = json_iterate(json_of_valid(array)); json_next(&it, &element);)
        if (element_equals(element, operand, scratch))
            return true;
    return false;
}

static bool text_starts_with(struct slice text, struct slice prefix)
{
    return text.n >= prefix.n && slice_equal((struct slice){text.p, prefix.n}, prefix);
}

/* For the operators that need a value of the operand's type. */
static bool relation_holds(struct where_value value, enum condition_op op,
                           struct where_value operand)
{
    if (value.type != operand.type)
        return false;
    switch (op) {
    case OP_LESS:
        return value_compare(value, operand) < 0;
    case OP_LESS_OR_EQUAL:
        return value_compare(value, operand) <= 0;
    case OP_GREATER:
        return value_compare(value, operand) > 0;
    case OP_GREATER_OR_EQUAL:
        return value_compare(value, operand) >= 0;
    case OP_PREFIX:
        return text_starts_with(value.text, operand.text);
    default:
        return !text_starts_with(value.text, operand.text);
    }
}

static bool condition_holds(const struct condition *condition, const struct where_message *message,
                            struct arena *scratch)
{
    const struct operand_list *operands = &condition->operands;
    struct where_value value = field_value(&condition->field, message, scratch);
    if (value.type == JSON_ABSENT)
        return false;
    switch (condition->op) {
    case OP_EXISTS:
        return true;
    case OP_EQUAL:
    case OP_IN:
        return value_is_listed(value, operands, scratch);
    case OP_NOT_EQUAL:
        return !value_is_listed(value, operands, scratch);
    case OP_CONTAINS:
        return value.type == JSON_ARRAY && array_contains(value.text, operands->first, scratch);
    default:
        return relation_holds(value, condition->op, operands->first->value);
    }
}

static bool clause_holds(const struct clause *clause, const struct where_message *message,
                         struct arena *scratch)
{
    bool holds;
    if (clause->kind == CLAUSE_CONDITION)
        holds = condition_holds(clause->condition, message, scratch);
    else if (clause->kind == CLAUSE_AND)
        holds = clause_holds(clause->left, message, scratch) &&
                clause_holds(clause->right, message, scratch);
    else
        holds = clause_holds(clause->left, message, scratch) ||
                clause_holds(clause->right, message, scratch);
    return holds != clause->negated;
}

bool where_holds(const struct where *where, const struct where_message *message,
                 struct arena *scratch)
{
    return where->root == NULL || clause_holds(where->root, message, scratch);
}
