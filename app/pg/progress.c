/* Finds the connections that receive a slow answer, and reports them once a second. */
#include "pg/progress.h"

#include "pg/connection.h"
#include "pg/periodic.h"
#include "pg/primary.h"

#include <stdio.h>

enum { INTERVAL_MS = 1000 };

static struct {
    struct pg_periodic periodic;
    struct loop *loop;
    uint64_t looked_ms; /* what was heard before has been reported */
} progress;

PG_STATEMENT(report_statement, "sessions_progress", "select queen.sessions_progress_v1($1)",
             PG_TEXT_ARRAY);

static bool is_receiving(const struct connection *c)
{
    return c->state == CONN_EXECUTING && c->heard_ms >= c->asked_ms + INTERVAL_MS &&
           c->heard_ms >= progress.looked_ms;
}

static uint64_t report_skip(struct pg_job *)
{
    for (const struct connection *c = primary_followers(); c != NULL; c = LIST_NEXT(c, follower))
        if (is_receiving(c))
            return 0;
    return INTERVAL_MS;
}

static void report_build(struct pg_job *, struct pg_params *params)
{
    pg_array_begin(params, PG_TEXT);
    for (const struct connection *c = primary_followers(); c != NULL; c = LIST_NEXT(c, follower)) {
        if (!is_receiving(c))
            continue;
        char pid[16];
        (void)snprintf(pid, sizeof pid, "%d", PQbackendPID(c->pg));
        pg_array_bytes(params, slice_of(c->session.pooled ? c->application_name : pid));
    }
    pg_array_end(params);
    progress.looked_ms = loop_now_ms(progress.loop);
}

static uint64_t report_done(struct pg_job *, const struct pg_outcome *)
{
    return pg_periodic_every(&progress.periodic, INTERVAL_MS);
}

void pg_progress_start(struct loop *loop, struct pg_lane *lane)
{
    static const struct pg_step step = {&report_statement, report_build, report_done,
                                        "cannot report the progress of a slow answer"};
    progress.loop = loop;
    progress.periodic =
        (struct pg_periodic){.first = &step, .component = "database", .skip = report_skip};
    pg_periodic_start(&progress.periodic, loop, lane);
}

void pg_progress_stop(void)
{
    pg_periodic_stop(&progress.periodic);
}
