/* Reads an exhausted message from its segment and files it. */
#include "worker/pop/deliver/pop_exhausted.h"

#include "base/logger.h"
#include "worker/core/dead_letter.h"
#include "worker/wait/wake.h"

#include <stdlib.h>

PG_STATEMENT(file_statement, "exhausted",
             "select queen.log_dlq_exhausted_v1($1, $2, $8, $3, $4, $5, $6, $7)", DEAD_LETTER_TYPES,
             PG_TEXT);

struct exhausted {
    struct pg_job job;
    struct worker *w;
    struct pop_call *call; /* valid only with `then` */
    void (*then)(struct pop_call *call);
    struct arena arena; /* holds the slices below */
    struct dead_letter letter;
    struct slice lease;
    uint64_t queue; /* hash */
};

static void exhausted_build(struct pg_job *job, struct pg_params *params)
{
    const struct exhausted *e = TABLE_OWNER(job, struct exhausted, job);
    dead_letter_bind(&e->letter, params);
    pg_param_text(params, e->lease);
}

static void exhausted_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct exhausted *e = TABLE_OWNER(job, struct exhausted, job);
    if (outcome->status != PG_DONE)
        logger_warn("pop", "cannot file a dead letter: %s", outcome->text);
    else if (pg_get_bool(outcome->result, 0, 0))
        dead_letter_filed(&e->letter, 1, e->w, NULL);
    wake_released(e->w, e->queue, e->letter.group, &e->letter.partition_id, true);
    if (e->then != NULL)
        e->then(e->call);
    arena_free(&e->arena);
    free(e);
}

void pop_exhausted_file(struct pop_call *call, const PGresult *r, int row,
                        void (*then)(struct pop_call *call))
{
    struct exhausted *e = mem_alloc(sizeof *e);
    *e = (struct exhausted){
        .job = {.statement = &file_statement, .build = exhausted_build, .done = exhausted_done},
        .w = call->w,
        .call = call,
        .then = then,
        .queue = pop_row_queue(r, row),
    };
    e->lease = arena_copy(&e->arena, pop_call_lease(call));
    e->letter = (struct dead_letter){
        .partition_id = pg_get_uuid(r, row, POP_PARTITION_ID),
        .group = arena_copy(&e->arena, call->attempt.target.group),
        .reason = SLICE_LITERAL("maxDeliveries reached: the lease kept expiring"),
        .offset = pg_get_int8(r, row, POP_BATCH_END),
    };
    dead_letter_read(&e->letter, e->w, &e->arena, pg_get_bytes(r, row, POP_BLOB),
                     e->letter.offset - pg_get_int4(r, row, POP_START));
    pg_lane_submit(e->w->pop_lane, &e->job);
}
