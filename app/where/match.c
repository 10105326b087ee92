/* Decides whether conditions hold for a message. A condition decodes its field once, and the
 * length of an operand bounds the cost of comparing with it. */
#include "where/clause.h"
#include "where/walk.h"

static int bytes_compare(struct slice a, struct slice b)
{
    size_t common = a.n < b.n ? a.n : b.n;
    int order = common > 0 ? memcmp(a.p, b.p, common) : 0;
    return order != 0 ? order : (a.n > b.n) - (a.n < b.n);
}

/* Both values have the same type. Those of null, true and false have the same text, too. */
static int value_compare(const struct operand *a, const struct operand *b)
{
    return a->value.type == JSON_NUMBER ? decimal_compare(&a->number, &b->number)
                                        : bytes_compare(a->value.text, b->value.text);
}

static bool value_equals(const struct operand *a, const struct operand *b)
{
    if (a->value.type != b->value.type || a->elements.count != b->elements.count)
        return false;
    if (a->value.type != JSON_ARRAY)
        return value_compare(a, b) == 0;
    for (a = a->elements.first, b = b->elements.first; a != NULL; a = a->next, b = b->next)
        if (!value_equals(a, b))
            return false;
    return true;
}

/* Decodes the elements of an open array. False if they are more than *room, at any depth. */
static bool elements_decode(struct walk *walk, struct operand *array, size_t *room,
                            struct arena *arena)
{
    while (!walk_take_bracket(walk, ']')) {
        if (*room == 0)
            return false;
        --*room;
        struct operand *element = arena_alloc(arena, sizeof *element);
        bool is_array = walk_take_bracket(walk, '[');
        *element = operand_of(is_array ? (struct where_value){.type = JSON_ARRAY}
                                       : where_value_decode(walk_take(walk), arena));
        operand_list_append(&array->elements, element);
        if (is_array && !elements_decode(walk, element, room, arena))
            return false;
    }
    return true;
}

static bool operands_include(const struct condition *condition, const struct operand *value)
{
    for (const struct operand *listed = condition->operands.first; listed != NULL;
         listed = listed->next)
        if (value_equals(value, listed))
            return true;
    return false;
}

/* An array with more values than the condition has cannot be among them. */
static bool array_is_listed(struct slice text, const struct condition *condition)
{
    struct arena arena = {0};
    struct operand array = {.value.type = JSON_ARRAY};
    struct walk walk = walk_of(text);
    size_t room = condition->value_count;
    bool is_listed = walk_take_bracket(&walk, '[') &&
                     elements_decode(&walk, &array, &room, &arena) &&
                     operands_include(condition, &array);
    arena_free(&arena);
    return is_listed;
}

static bool value_is_listed(struct where_value value, const struct condition *condition)
{
    if (value.type == JSON_ARRAY)
        return array_is_listed(value.text, condition);
    struct operand decoded = operand_of(value);
    return operands_include(condition, &decoded);
}

static bool array_contains(struct slice array, const struct condition *condition,
                           struct arena *scratch)
{
    struct where_value wanted = condition->operands.first->value;
    struct json_value element;
    for (struct json_iter it = json_iterate(json_of_valid(array)); json_next(&it, &element);) {
        if (element.type != wanted.type)
            continue;
        if (element.type == JSON_STRING
                ? where_string_is(element, wanted.text, scratch)
                : value_is_listed(where_value_decode(element, scratch), condition))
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
                           const struct operand *operand)
{
    if (value.type != operand->value.type)
        return false;
    struct operand decoded = operand_of(value);
    switch (op) {
    case OP_LESS:
        return value_compare(&decoded, operand) < 0;
    case OP_LESS_OR_EQUAL:
        return value_compare(&decoded, operand) <= 0;
    case OP_GREATER:
        return value_compare(&decoded, operand) > 0;
    case OP_GREATER_OR_EQUAL:
        return value_compare(&decoded, operand) >= 0;
    case OP_PREFIX:
        return text_starts_with(value.text, operand->value.text);
    default:
        return !text_starts_with(value.text, operand->value.text);
    }
}

static bool condition_holds(const struct condition *condition, const struct where_message *message,
                            struct arena *scratch)
{
    struct where_value value = field_value(&condition->field, message, scratch);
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
    case OP_CONTAINS:
        return value.type == JSON_ARRAY && array_contains(value.text, condition, scratch);
    default:
        return relation_holds(value, condition->op, condition->operands.first);
    }
}

struct judgement {
    const struct where *where;
    const struct where_message *message;
    struct where_verdicts *verdicts;
    struct where_cost *cost;
    struct arena *scratch;
};

static enum where_result condition_judge(const struct judgement *judgement,
                                         const struct condition *condition)
{
    struct where_verdicts *verdicts = judgement->verdicts;
    const struct where_message *message = judgement->message;
    unsigned bit = 1U << (condition - judgement->where->conditions);
    if ((verdicts->known & bit) == 0) {
        if (judgement->cost->bytes >= judgement->cost->limit)
            return WHERE_UNDECIDED;
        if (condition->field.root == FIELD_DATA)
            judgement->cost->bytes += message->data.n;
        else if (condition->field.root == FIELD_HEADERS)
            judgement->cost->bytes += message->headers.n;
        verdicts->known |= bit;
        verdicts->held |= condition_holds(condition, message, judgement->scratch) ? bit : 0;
    }
    return (verdicts->held & bit) != 0 ? WHERE_HOLDS : WHERE_FAILS;
}

static enum where_result clause_judge(const struct judgement *judgement,
                                      const struct clause *clause)
{
    enum where_result result;
    if (clause->kind == CLAUSE_CONDITION) {
        result = condition_judge(judgement, clause->condition);
    } else {
        result = clause_judge(judgement, clause->left);
        if (result == (clause->kind == CLAUSE_AND ? WHERE_HOLDS : WHERE_FAILS))
            result = clause_judge(judgement, clause->right);
    }
    if (result == WHERE_UNDECIDED || !clause->negated)
        return result;
    return result == WHERE_HOLDS ? WHERE_FAILS : WHERE_HOLDS;
}

enum where_result where_judge(const struct where *where, const struct where_message *message,
                              struct where_verdicts *verdicts, struct where_cost *cost,
                              struct arena *scratch)
{
    const struct judgement judgement = {where, message, verdicts, cost, scratch};
    return where->root == NULL ? WHERE_HOLDS : clause_judge(&judgement, where->root);
}

bool where_holds(const struct where *where, const struct where_message *message,
                 struct arena *scratch)
{
    return where_judge(where, message, &(struct where_verdicts){0},
                       &(struct where_cost){.limit = SIZE_MAX}, scratch) == WHERE_HOLDS;
}
