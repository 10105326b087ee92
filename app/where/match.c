/* Decides whether conditions hold for a message. */
#include "where/condition.h"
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

static bool value_is_listed(struct where_value value, const struct condition *condition)
{
    for (size_t i = 0; i < condition->value_count; i++) {
        struct where_value operand = condition->values[i];
        if (value.type == operand.type && value_compare(value, operand) == 0)
            return true;
    }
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

static bool condition_holds(const struct condition *condition, struct where_value value)
{
    if (value.type == JSON_ABSENT)
        return false;
    switch (condition->op) {
    case OP_EXISTS:
        return true;
    case OP_EQUAL:
    case OP_IN:
        return value_is_listed(value, condition);
    case OP_NOT_EQUAL:
        return !value_is_listed(value, condition);
    default:
        return relation_holds(value, condition->op, condition->values[0]);
    }
}

bool where_holds(const struct where *where, const struct where_message *message,
                 struct arena *scratch)
{
    for (size_t i = 0; i < where->count; i++) {
        const struct condition *condition = &where->conditions[i];
        if (!condition_holds(condition, field_value(&condition->field, message, scratch)))
            return false;
    }
    return true;
}
