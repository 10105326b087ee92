/* The tree in which `and`, `or` and `not` combine conditions. Only this folder uses it. */
#ifndef WHERE_CLAUSE_H
#define WHERE_CLAUSE_H

#include "where/condition.h"

enum clause_kind { CLAUSE_CONDITION, CLAUSE_AND, CLAUSE_OR };

/* Every inner clause has two sides, so WHERE_MAX_CONDITIONS bounds the height of the tree. */
struct clause {
    enum clause_kind kind;
    bool negated;
    struct condition *condition;       /* of CLAUSE_CONDITION */
    const struct clause *left, *right; /* of the other kinds */
};

/* Appends an empty condition to `where`, and returns a clause that consists of it. NULL, with err,
 * at the limit. */
[[nodiscard]] struct clause *clause_begin(struct where *where, struct arena *arena,
                                          struct err *err);

/* where_parse_stored() into a `where` that has no condition yet. */
[[nodiscard]] bool clause_parse_text(struct slice text, struct arena *arena, struct where *out,
                                     struct err *err);

/* Returns `right` if `left` is NULL. */
struct clause *clause_join(enum clause_kind kind, const struct clause *left, struct clause *right,
                           struct arena *arena);

/* The word that joins the sides. */
const char *clause_kind_name(enum clause_kind kind);

/* Fails if something at this depth, where the outermost is 0, may not open another level. */
[[nodiscard]] bool clause_check_depth(size_t depth, struct err *err);

#endif
