/* Which hosts a database serves. Each lane states its build's revision in its application_name, and
 * the schema states the oldest revision that it serves. */
#ifndef PG_REVISION_H
#define PG_REVISION_H

#include "base/err.h"

#include <stddef.h>

/* This build's sql/revision, and the oldest one that its functions serve. */
extern const int revision_own, revision_oldest;

/* The oldest revision that the database serves, or 0 if it states none. This reads the function's
 * text, because a call would fail where the function is missing or forbidden. */
#define REVISION_SERVED_SQL                                                                        \
    "coalesce(case when has_schema_privilege(to_regnamespace('queen'), 'usage') then"              \
    " split_part(pg_get_function_sqlbody(to_regproc('queen.oldest_revision_v1')), ' ', 2)::int"    \
    " end, 0)"

/* The revision that a row of pg_stat_activity states, or 0 for a release before 2.0.0. */
#define REVISION_STATED_SQL                                                                        \
    "coalesce(substring(application_name from '^[^ ]+ r([0-9]{1,9}) ')::int, 0)"

/* PostgreSQL cuts a longer application_name. */
constexpr size_t SESSION_NAME_SIZE = 64;

/* Writes a lane's application_name, such as "queen-push r392 web1". The host's name may be cut. */
void revision_name_session(char out[SESSION_NAME_SIZE], const char *lane);

/* Fails if this build is too old for a database that serves the revisions from `served` on. */
[[nodiscard]] bool revision_check(int served, struct err *err);

#endif
