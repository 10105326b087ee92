/* Calls that PostgreSQL answers: one statement whose parameters are texts and integers and
 * whose only column is the answer, JSON as text; NULL is a 404. */
#ifndef WORKER_REPORT_H
#define WORKER_REPORT_H

#include "worker/call/admin.h"

enum { REPORT_ROWS = 10000 }; /* rows of a listing: the default where clients send no limit */

struct report {
    struct admin_call call;
    const char *not_found; /* error text of the 404 */
};

/* A report in the request's arena; call.text and call.number are bound in order, by the types of
 * the statement. Absent texts are ''. */
struct report *report_new(struct worker *w, struct request *r,
                          const struct pg_statement *statement);

/* Reads query parameters into call.text[first ..]; absent and empty are ''. Values are
 * checked as names are. False: refused and answered. */
[[nodiscard]] bool report_query(struct report *report, const char *const *names, size_t count,
                                size_t first);

/* Reads limit (from 1, cut to most) into call.number[at]. False: refused and answered. */
[[nodiscard]] bool report_limit(struct report *report, int64_t dflt, int64_t most, size_t at);

/* Reads how many rows to skip into call.number[at]. False: refused and answered. */
[[nodiscard]] bool report_offset(struct report *report, const char *name, size_t at);

/* Reads both into call.number[first] and [first + 1]. False: refused and answered. */
[[nodiscard]] bool report_page(struct report *report, int64_t dflt, int64_t most, size_t first);

/* Reads true or false into call.number[at]. Any other value refuses the request. */
void report_flag(struct report *report, const char *name, bool dflt, size_t at);

/* Reads search and sort into call.text[first] and [first + 1], and limit, offset and count into
 * call.number. `has_bytes` admits sort=bytes. False: refused and answered. */
[[nodiscard]] bool report_search(struct report *report, size_t first, bool has_bytes);

/* A name that may be absent, then it is '', but not empty: a call about one partition or group must
 * not become one about all. False: refused and answered. */
[[nodiscard]] bool report_query_name(struct report *report, const char *name, size_t at);

/* A name from the path. False: refused and answered. */
[[nodiscard]] bool report_name(struct report *report, size_t at, const char *field,
                               struct slice name);

/* The same for a queue, whose name may be empty (contract 1, section 1.5). */
[[nodiscard]] bool report_queue(struct report *report, size_t at, struct slice queue);

void report_start(struct report *report);

#endif
