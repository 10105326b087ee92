/* Builds clauses, within the limits on their size. */
#include "where/clause.h"

struct clause *clause_begin(struct where *where, struct arena *arena, struct err *err)
{
    if (where->count == WHERE_MAX_CONDITIONS) {
        err_set(err, "the limit is %d conditions", WHERE_MAX_CONDITIONS);
        return NULL;
    }
    if (where->count == 0)
        where->conditions = arena_zarray(arena, WHERE_MAX_CONDITIONS, sizeof *where->conditions);
    struct clause *clause = arena_alloc(arena, sizeof *clause);
    *clause = (struct clause){.condition = &where->conditions[where->count++]};
    clause->condition->most_operands =
        where->is_for_feed ? WHERE_MAX_FEED_VALUES : WHERE_MAX_VALUES;
    return clause;
}

struct clause *clause_join(enum clause_kind kind, const struct clause *left, struct clause *right,
                           struct arena *arena)
{
    if (left == NULL)
        return right;
    struct clause *clause = arena_alloc(arena, sizeof *clause);
    *clause = (struct clause){.kind = kind, .left = left, .right = right};
    return clause;
}

const char *clause_kind_name(enum clause_kind kind)
{
    return kind == CLAUSE_AND ? "and" : "or";
}

bool clause_check_depth(size_t depth, struct err *err)
{
    return depth < WHERE_MAX_DEPTH ||
           err_set(err, "the limit is %d levels of nesting", WHERE_MAX_DEPTH);
}
