/* Messages of a served batch whose segment is damaged: dead letters without payload, so that they
 * are known, and hold up nothing. */
#include "worker/pop/deliver/pop_unreadable.h"

#include "worker/core/dead_letter.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/wait/wake.h"

#include <stdlib.h>

PG_STATEMENT(unreadable_statement, "unreadable",
             "select released, filed from queen.log_unreadable_v2($1, $2, $3, $4, $5, $6, $7)",
             PG_UUID, PG_TEXT, PG_TEXT, PG_INT8_ARRAY, PG_INT8_ARRAY, PG_BOOL, PG_TEXT);

struct pop_unreadable {
    struct pg_call pg;
    struct worker *w;
    struct dead_letter letter; /* stands for all of them */
    uint64_t queue;            /* hash */
    char lease_text[UUID_TEXT_SIZE];
    bool leased, whole;
    size_t count;
    struct pop_run *runs;
    char text[];
};

static void unreadable_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_unreadable *u = TABLE_OWNER(job, struct pop_unreadable, pg.job);
    pg_param_uuid(params, &u->letter.partition_id);
    pg_param_text(params, u->letter.group);
    pg_param_text(params, (struct slice){u->lease_text, u->leased ? UUID_TEXT_SIZE : 0});
    PG_ARRAY(params, PG_INT8, u->count, u->runs[i].from);
    PG_ARRAY(params, PG_INT8, u->count, u->runs[i].to);
    pg_param_bool(params, u->whole);
    pg_param_text(params, u->letter.reason);
}

static void unreadable_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pop_unreadable *u = TABLE_OWNER(job, struct pop_unreadable, pg.job);
    /* Otherwise the next delivery of the batch tries again. */
    if (outcome->status == PG_DONE && pg_get_bool(outcome->result, 0, 0))
        wake_released(u->w, u->queue, u->letter.group, &u->letter.partition_id, true);
    if (outcome->status == PG_DONE && pg_get_int8(outcome->result, 0, 1) > 0)
        dead_letter_filed(&u->letter, (uint64_t)pg_get_int8(outcome->result, 0, 1), u->w, NULL);
    free(u->runs);
    free(u);
}

void pop_unreadable_send(const struct pop_call *call, const PGresult *r, int row,
                         const struct buf *runs, bool whole)
{
    struct pop_unreadable *u = mem_zalloc(sizeof *u + call->attempt.target.group.n);
    u->w = call->w;
    u->letter.partition_id = pg_get_uuid(r, row, POP_PARTITION_ID);
    u->queue = pop_row_queue(r, row);
    memcpy(u->text, call->attempt.target.group.p, call->attempt.target.group.n);
    u->letter.group = (struct slice){u->text, call->attempt.target.group.n};
    u->letter.reason = SLICE_LITERAL("the message cannot be read");
    memcpy(u->lease_text, call->lease_text, UUID_TEXT_SIZE);
    u->leased = !pop_call_auto_commits(call);
    u->whole = whole;
    u->count = runs->n / sizeof(struct pop_run);
    u->runs = mem_alloc(runs->n);
    memcpy(u->runs, runs->p, runs->n);
    pop_cleanup_init(&u->pg, u->w);
    pg_call_run(&u->pg, &unreadable_statement, unreadable_build, unreadable_done);
}
