/* Looks for stuck sessions at intervals, and carries the suspects from one look to the next. */
#include "keeper/stuck.h"

#include "base/logger.h"
#include "base/table.h"
#include "pg/periodic.h"
#include "pg/progress.h"
#include "pg/result.h"
#include "shm/liveness.h"

#include <stdlib.h>

enum { PAUSES = 6 }; /* between the first look at a stuck session and its end */

struct stuck {
    struct pg_periodic periodic;
    struct buf suspects; /* JSON that only the SQL function reads */
    uint64_t pause_ms;
};

PG_STATEMENT(look_statement, "stuck_sessions",
             "select suspects::text, ended"
             " from queen.stuck_sessions_end_v1($1::jsonb, $2)",
             PG_TEXT, PG_INT4);
enum { LOOK_SUSPECTS, LOOK_ENDED };

static void look_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_text(params, buf_slice(&TABLE_OWNER(job, struct stuck, periodic.job)->suspects));
    pg_param_int4(params, PAUSES + 1);
}

static uint64_t look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct stuck *stuck = TABLE_OWNER(job, struct stuck, periodic.job);
    if (outcome->status != PG_DONE)
        return stuck->pause_ms;
    stuck->suspects.n = 0;
    buf_put_slice(&stuck->suspects, pg_get_bytes(outcome->result, 0, LOOK_SUSPECTS));
    struct slice ended = pg_get_bytes(outcome->result, 0, LOOK_ENDED);
    if (ended.n > 0)
        logger_warn("keeper",
                    "ended the database session %.*s: it held locks for a frozen or slow process",
                    (int)ended.n, ended.p);
    return stuck->pause_ms;
}

struct stuck *stuck_new(struct keeper *keeper, struct pg_lane *lane)
{
    static const struct pg_step step = {&look_statement, look_build, look_done,
                                        "cannot look for stuck database sessions"};
    struct stuck *stuck = mem_zalloc(sizeof *stuck);
    stuck->pause_ms = liveness_limit_ms(&keeper->settings) / PAUSES;
    stuck->periodic = (struct pg_periodic){.first = &step, .component = "keeper"};
    buf_put_slice(&stuck->suspects, SLICE_LITERAL("{}"));
    pg_periodic_start(&stuck->periodic, keeper->loop, lane);
    pg_progress_start(keeper->loop, lane);
    return stuck;
}

void stuck_free(struct stuck *stuck)
{
    pg_periodic_stop(&stuck->periodic);
    pg_progress_stop();
    buf_free(&stuck->suspects);
    free(stuck);
}
