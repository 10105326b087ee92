/* The part of queenctl migrate that makes the database's functions equal to sql/functions.
 *
 * A file defines one function, and has its name. queen.function_files records the files that
 * were applied, so a function with any other name is not Queen's and is never touched.
 * Every call belongs in a transaction that holds the lock of migrate. */
#ifndef CTL_MIGRATE_FUNCTIONS_H
#define CTL_MIGRATE_FUNCTIONS_H

#include "base/err.h"

#include <libpq-fe.h>

/* The table of the files, or NULL. In a stored schema or a backup, it is called schema_functions
 * until migrate has applied the functions. */
#define FUNCTION_FILES_SQL                                                                         \
    "coalesce(to_regclass('queen.function_files'), to_regclass('queen.schema_functions'))"

/* How the database differs from this release. */
struct functions_plan {
    PGresult *recorded; /* queen.function_files */
    bool newer;         /* its functions belong to a newer release; the counts are then 0 */
    size_t changed;     /* files that are new or differ */
    size_t obsolete;    /* recorded files that this release lacks */
};

/* The caller frees the plan, also after a failure. */
[[nodiscard]] bool functions_plan_make(PGconn *pg, struct functions_plan *plan, struct err *err);
void functions_plan_free(struct functions_plan *plan);

/* Applies the changed files, in two round trips. A function is replaced in place, which keeps its
 * grants, unless its parameters or its result have changed. Then the old one is dropped. */
[[nodiscard]] bool functions_apply(PGconn *pg, const struct functions_plan *plan, struct err *err);

/* Applies one file that migrate itself needs. functions_apply() must follow in the transaction. */
[[nodiscard]] bool functions_apply_early(PGconn *pg, const char *file_name, struct err *err);

/* Drops the functions in which a parameter of a table's row type has a default. While one exists,
 * PostgreSQL 17.12 refuses to add a column with a default to that table. A new plan and
 * functions_apply() must follow in the transaction. */
[[nodiscard]] bool functions_drop_row_defaults(PGconn *pg, struct err *err);

/* Drops the functions of the obsolete files. */
[[nodiscard]] bool functions_drop_obsolete(PGconn *pg, const struct functions_plan *plan,
                                           struct err *err);

#endif
