/* One condition, and the rules that the parsers of both forms share. Only this folder uses it. */
#ifndef WHERE_CONDITION_H
#define WHERE_CONDITION_H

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
    OP_PREFIX,
    OP_NOT_PREFIX,
};

struct condition {
    struct field field;
    enum condition_op op;
    struct where_value *values; /* none for `exists`, one or more for `in`, else one */
    size_t value_count;
};

/* Appends an empty condition. NULL, with err, at the limit. */
MUST_CHECK struct condition *condition_append(struct where *where, struct arena *arena,
                                              struct err *err);

MUST_CHECK bool condition_set_op(struct condition *condition, struct slice name, struct err *err);

const char *condition_op_name(const struct condition *condition);

/* Copies an operand, once the field and the operator are set. Refuses one that can never match. */
MUST_CHECK bool condition_add_value(struct condition *condition, struct where_value value,
                                    struct arena *arena, struct err *err);

/* The error for `in` without values. */
bool condition_refuse_empty_list(struct err *err);

#endif
