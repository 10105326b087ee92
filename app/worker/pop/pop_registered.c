/* Asks PostgreSQL whether a pop's groups are registered, before the pop starts. */
#include "worker/pop/pop_registered.h"

#include "fcgi/request_input.h"
#include "pg/result.h"
#include "worker/admission/admission.h"

PG_STATEMENT(registered_statement, "group_registered",
             "select bool_and(queen.log_group_is_registered_v1(u.name, u.queue, $3, $4))"
             " from unnest($1, $2) as u (name, queue)",
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT, PG_TEXT);

struct lookup {
    struct pg_call pg;
    struct pop_call *pop;
    const char *error;
    void (*start)(struct pop_call *call);
};

static void lookup_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_call *pop = TABLE_OWNER(job, struct lookup, pg.job)->pop;
    size_t count = pop->kind == POP_OF_LABELS ? 1 : pop->count;
    PG_ARRAY(params, PG_TEXT, count, pop->own[i].group);
    PG_ARRAY(params, PG_TEXT, count, pop->own[i].queue);
    pg_param_text(params, pop->namespace);
    pg_param_text(params, pop->task);
}

static void lookup_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    const struct lookup *lookup = TABLE_OWNER(job, struct lookup, pg.job);
    struct pop_call *pop = lookup->pop;
    if (outcome->status == PG_DONE && pg_get_bool(outcome->result, 0, 0)) {
        request_warn(pop->r, "ignored for a registered group: %s", lookup->error);
        lookup->start(pop);
        return;
    }
    struct pop_result result = {.error = lookup->error};
    result.outcome = outcome->status == PG_DONE ? POP_INVALID : POP_UNAVAILABLE;
    pop->caller->done(pop->caller, &result);
    free(pop);
}

void pop_registered_require(struct pop_call *call, const char *error,
                            void (*start)(struct pop_call *call))
{
    struct lookup *lookup = arena_zarray(request_arena(call->r), 1, sizeof *lookup);
    *lookup = (struct lookup){.pop = call, .error = error, .start = start};
    admission_call_init(call->r, &lookup->pg);
    lookup->pg.reads = true;
    pg_call_run(&lookup->pg, &registered_statement, lookup_build, lookup_done);
}
