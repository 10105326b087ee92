/* Calls log_pop_return_v1, for a client that left during its claim, for a claim whose result was
 * lost, and for messages that cannot be decrypted. */
#include "worker/pop/deliver/pop_return.h"

#include "worker/pop/deliver/pop_rows.h"
#include "worker/wait/wake.h"

#include <stdlib.h>

enum { POP_CLEANUP_MS = 180000 };

PG_STATEMENT(pop_return_statement, "pop_return", "select queen.log_pop_return_v1($1, $2, $3)",
             PG_UUID_ARRAY, PG_TEXT, PG_TEXT);

struct pop_return {
    struct pg_call pg;
    struct worker *w;
    struct slice group;
    char lease_text[UUID_TEXT_SIZE];
    bool leases; /* false: what was delivered is acked already */
    size_t count;
    struct uuid *partitions;
    uint64_t *queues; /* the hash of each partition's queue */
    struct pop_call *call;
    void (*then)(struct pop_call *call); /* may be NULL */
    char text[];
};

void pop_cleanup_init(struct pg_call *pg, struct worker *w)
{
    pg_call_init(pg, w->loop, w->ack_lane, loop_now_ms(w->loop) + POP_CLEANUP_MS);
}

static void pop_return_build(struct pg_job *job, struct pg_params *params)
{
    struct pop_return *back = TABLE_OWNER(job, struct pop_return, pg.job);
    PG_ARRAY(params, PG_UUID, back->count, &back->partitions[i]);
    pg_param_text(params, back->group);
    pg_param_text(params, (struct slice){back->lease_text, UUID_TEXT_SIZE});
}

void pop_return_free(struct pop_return *back)
{
    free(back->partitions);
    free(back->queues);
    free(back);
}

static void pop_return_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pop_return *back = TABLE_OWNER(job, struct pop_return, pg.job);
    for (size_t i = 0; outcome->status == PG_DONE && i < back->count; i++)
        wake_released(back->w, back->queues[i], back->group, &back->partitions[i], true);
    if (back->then != NULL)
        back->then(back->call);
    pop_return_free(back);
}

struct pop_return *pop_return_new(const struct pop_call *call, size_t most)
{
    struct pop_return *back = mem_zalloc(sizeof *back + call->attempt.target.group.n);
    back->w = call->w;
    back->leases = !pop_call_auto_commits(call);
    memcpy(back->text, call->attempt.target.group.p, call->attempt.target.group.n);
    back->group = (struct slice){back->text, call->attempt.target.group.n};
    memcpy(back->lease_text, call->lease_text, UUID_TEXT_SIZE);
    back->partitions = mem_alloc(most * sizeof *back->partitions);
    back->queues = mem_alloc(most * sizeof *back->queues);
    return back;
}

void pop_return_add(struct pop_return *back, uint64_t queue, const struct uuid *partition)
{
    if (back->count > 0 && uuid_equal(&back->partitions[back->count - 1], partition))
        return;
    back->queues[back->count] = queue;
    back->partitions[back->count++] = *partition;
}

struct pop_return *pop_return_of_rows(const struct pop_call *call, const PGresult *r, int first,
                                      int last)
{
    struct pop_return *back = pop_return_new(call, (size_t)(last - first));
    for (int row = first; row < last; row++) {
        struct uuid id = pg_get_uuid(r, row, POP_PARTITION_ID);
        pop_return_add(back, pop_row_queue(r, row), &id);
    }
    return back;
}

void pop_return_send(struct pop_return *back)
{
    pop_cleanup_init(&back->pg, back->w);
    if (back->leases)
        pg_call_run(&back->pg, &pop_return_statement, pop_return_build, pop_return_done);
    else
        pop_return_free(back);
}

void pop_return_await(struct pop_return *back, struct pop_call *call,
                      void (*then)(struct pop_call *call))
{
    back->call = call;
    back->then = then;
    back->leases = true;
    pop_return_send(back);
}
