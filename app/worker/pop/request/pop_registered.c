/* Asks PostgreSQL whether a pop's groups are registered, before the pop starts. */
#include "worker/pop/request/pop_registered.h"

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
    void (*then)(struct pop_call *call, const struct pop_result *refusal);
};

static void lookup_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_call *pop = TABLE_OWNER(job, struct lookup, pg.job)->pop;
    size_t count = pop->request->count;
    PG_ARRAY(params, PG_TEXT, count, pop->request->entries[i].group);
    PG_ARRAY(params, PG_TEXT, count, pop->request->entries[i].queue);
    pg_param_text(params, pop->request->namespace);
    pg_param_text(params, pop->request->task);
}

static void lookup_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    const struct lookup *lookup = TABLE_OWNER(job, struct lookup, pg.job);
    struct pop_call *pop = lookup->pop;
    if (outcome->status == PG_DONE && pg_get_bool(outcome->result, 0, 0) &&
        !request_is_strict(pop->client)) {
        request_warn(pop->client, "ignored for a registered group: %s", lookup->error);
        lookup->then(pop, NULL);
        return;
    }
    struct pop_result result = {.error = lookup->error};
    result.outcome = outcome->status == PG_DONE ? POP_INVALID : POP_UNAVAILABLE;
    lookup->then(pop, &result);
}

void pop_registered_check(struct pop_call *call, const char *error,
                          void (*then)(struct pop_call *call, const struct pop_result *refusal))
{
    struct lookup *lookup = arena_zarray(request_arena(call->client), 1, sizeof *lookup);
    *lookup = (struct lookup){.pop = call, .error = error, .then = then};
    admission_call_init(call->client, &lookup->pg);
    lookup->pg.reads = true;
    pg_call_run(&lookup->pg, &registered_statement, lookup_build, lookup_done);
}
