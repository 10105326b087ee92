/* Looks for the cause of a rollback that would happen at every delivery. This is a statement of its
 * own, because a rollback can store nothing, and a merged transaction hides whose fault it was. */
#include "worker/transaction/transaction_answer.h"

#include "fcgi/request_input.h"
#include "pg/result.h"
#include "worker/transaction/transaction_build.h"

PG_STATEMENT(diagnose_statement, "transaction_diagnose",
             "select queen.transaction_diagnose_v1($1, $2, $3, $4, $5)", PG_BOOL, PG_TEXT_ARRAY,
             PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_BYTEA_ARRAY);

/* In the request's arena. */
struct diagnosis {
    struct pg_call pg;
    struct transaction *t;
    bool duplicate;
};

static void diagnose_build(struct pg_job *job, struct pg_params *params)
{
    const struct diagnosis *diagnosis = TABLE_OWNER(job, struct diagnosis, pg.job);
    const struct transaction *t = diagnosis->t;
    pg_param_bool(params, diagnosis->duplicate);
    PG_ARRAY(params, PG_TEXT, t->request.lease_count, t->request.leases[i]);
    PG_ARRAY(params, PG_UUID, t->request.cursor_count, &t->request.cursors[i]->partition_id);
    PG_ARRAY(params, PG_TEXT, t->request.cursor_count, t->request.cursors[i]->group);
    transaction_build_hashes(t, params);
}

/* Without a diagnosis, the rollback is answered all the same. */
static void diagnose_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct diagnosis *diagnosis = TABLE_OWNER(job, struct diagnosis, pg.job);
    if (outcome->status == PG_DONE && !pg_is_null(outcome->result, 0, 0)) {
        struct slice cause = pg_get_bytes(outcome->result, 0, 0);
        struct err *text = &diagnosis->t->result.refusal.text, plain = *text;
        request_warn(diagnosis->t->r, "%.*s", SLICE_WHOLE(cause));
        if (diagnosis->duplicate)
            (void)err_set(text, "%s; %.*s", plain.text, SLICE_WHOLE(cause));
    }
    transaction_refuse(diagnosis->t);
}

void transaction_diagnose(struct transaction *t)
{
    if (t->request.cursor_count == 0) {
        transaction_refuse(t);
        return;
    }
    struct diagnosis *diagnosis = arena_alloc(request_arena(t->r), sizeof *diagnosis);
    *diagnosis =
        (struct diagnosis){.t = t, .duplicate = strcmp(t->result.refusal.reason, "duplicate") == 0};
    pg_call_init(&diagnosis->pg, t->w->loop, t->pg.lane, t->pg.job.deadline_ms);
    diagnosis->pg.once = true;
    diagnosis->pg.job.impatient = true;
    diagnosis->pg.job.scope = t->pg.job.scope;
    pg_call_run(&diagnosis->pg, &diagnose_statement, diagnose_build, diagnose_done);
}
