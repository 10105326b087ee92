/* One condition, and the rules that the parsers of both forms share. Only this folder uses it. */
#ifndef WHERE_CONDITION_H
#define WHERE_CONDITION_H

#include "where/decimal.h"
#include "where/where.h"

enum condition_op {
    OP_EQUAL,
    OP_NOT_EQUAL,
    OP_LESS,
    OP_LESS_OR_EQUAL,
    OP_GREATER,
    OP_GREATER_OR_EQUAL,
    OP_IN,
    OP_EXISTS,
    OP_CONTAINS,
    OP_PREFIX,
    OP_NOT_PREFIX,
};

struct operand_list {
    struct operand *first, *last;
    size_t count;
};

/* A value that is ready for comparisons. An array has elements in place of a text. */
struct operand {
    struct where_value value;
    struct decimal number; /* if it is one */
    struct operand_list elements;
    struct operand *next; /* in its list */
};

struct condition {
    struct field field;
    enum condition_op op;
    struct operand_list operands; /* none for `exists`, any number for `in`, else one */
    size_t value_count;           /* the operands, and their elements at any depth */
    size_t most_operands;
};

/* It borrows the text. An array begins empty. */
struct operand operand_of(struct where_value value);

void operand_list_append(struct operand_list *list, struct operand *operand);

/* Sets the operator, once the field is set. With `after_not`, it must be a word. */
[[nodiscard]] bool condition_set_op(struct condition *condition, struct slice name, bool after_not,
                                    struct err *err);

const char *condition_op_name(const struct condition *condition);

/* Whether the operator is a word, so that `not` can stand before it. */
bool condition_op_is_word(const struct condition *condition);

/* Copies a value, once the operator is set. It becomes an element of `array`, or an operand if that
 * is NULL. An array begins empty. Returns NULL, with err, at a limit and for an operand that can
 * never match. */
[[nodiscard]] struct operand *condition_add_value(struct condition *condition,
                                                  struct operand *array, struct where_value value,
                                                  struct arena *arena, struct err *err);

#endif
