/* Runs one more statement between a pop's claim and its answer. */
#include "worker/pop/deliver/pop_encrypted.h"

#include "base/logger.h"
#include "pg/sqlstate.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/wait/wake.h"

/* Parameters: partitions, group, lease, and each batch's last offset and size. */
PG_STATEMENT(commit_statement, "encrypted_commit",
             "select ok from queen.log_ack_multi_v1($1, array_fill($2, array[cardinality($1)]), $4,"
             " array_fill($3, array[cardinality($1)]), $5)",
             PG_UUID_ARRAY, PG_TEXT, PG_TEXT, PG_INT8_ARRAY, PG_INT4_ARRAY);

PG_STATEMENT(commit_rows_statement, "encrypted_commit_rows",
             "select queen.job_lease_end_v1($3, 'completed')", PG_UUID_ARRAY, PG_TEXT, PG_TEXT,
             PG_INT8_ARRAY, PG_INT4_ARRAY);

bool pop_encrypted_needs_lease(const struct pg_outcome *outcome)
{
    return outcome->status == PG_REFUSED &&
           strcmp(outcome->sqlstate, SQLSTATE_AUTO_ACK_ENCRYPTED) == 0;
}

/* A collision only makes another queue commit late too. */
static bool *encrypted_flag(const struct pop_call *call)
{
    struct pop_engine *engine = call->w->pop;
    size_t count = sizeof engine->met_encrypted / sizeof *engine->met_encrypted;
    return &engine->met_encrypted[call->request->queues_hash % count];
}

void pop_encrypted_remember(const struct pop_call *call)
{
    *encrypted_flag(call) = true;
}

bool pop_encrypted_commits_late(const struct pop_call *call)
{
    return call->request->auto_ack && *encrypted_flag(call);
}

struct leased_batch {
    struct uuid partition;
    uint64_t queue; /* hash */
    int64_t last;
    int32_t size;
};

/* Commits a claim's leases, and then answers. In the request's arena. */
struct release {
    struct pg_call pg;
    struct worker *w;
    struct pop_caller *caller;
    struct slice group, lease;
    struct leased_batch *batches;
    size_t count;
    struct pop_result result;
};

static void release_build(struct pg_job *job, struct pg_params *params)
{
    const struct release *release = TABLE_OWNER(job, struct release, pg.job);
    PG_ARRAY(params, PG_UUID, release->count, &release->batches[i].partition);
    pg_param_text(params, release->group);
    pg_param_text(params, release->lease);
    PG_ARRAY(params, PG_INT8, release->count, release->batches[i].last);
    PG_ARRAY(params, PG_INT4, release->count, release->batches[i].size);
}

static void release_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct release *release = TABLE_OWNER(job, struct release, pg.job);
    if (outcome->status != PG_DONE)
        logger_error("pop", "%s failed for group %.*s: %s", job->statement->name,
                     SLICE_ARGS(release->group), outcome->text);
    for (size_t i = 0; i < release->count; i++) {
        const struct leased_batch *batch = &release->batches[i];
        wake_released(release->w, batch->queue, release->group, &batch->partition, true);
    }
    struct pop_result result = release->result; /* the answer frees the arena */
    release->caller->done(release->caller, &result);
}

/* The rows of one partition follow each other. */
static void release_add_row(struct release *release, const PGresult *r, int row)
{
    struct uuid partition = pg_get_uuid(r, row, POP_PARTITION_ID);
    if (release->count == 0 ||
        !uuid_equal(&partition, &release->batches[release->count - 1].partition))
        release->batches[release->count++] = (struct leased_batch){
            .partition = partition,
            .queue = pop_row_queue(r, row),
            .last = pg_get_int8(r, row, POP_BATCH_END),
        };
    release->batches[release->count - 1].size += pg_get_int4(r, row, POP_TAKE);
}

static struct release *release_new(const struct pop_call *call, const PGresult *r, int first,
                                   int last)
{
    struct worker *w = call->w;
    struct arena *arena = request_arena(call->client);
    struct release *release = arena_alloc(arena, sizeof *release);
    *release = (struct release){
        .w = w,
        .caller = call->caller,
        .group = arena_copy(arena, call->attempt.target.group),
        .lease = arena_copy(arena, pop_call_lease(call)),
        .batches = arena_zarray(arena, (size_t)(last - first), sizeof *release->batches),
    };
    for (int row = first; row < last; row++)
        release_add_row(release, r, row);
    request_unpark(call->client);
    pop_cleanup_init(&release->pg, w);
    return release;
}

void pop_encrypted_commit(const struct pop_call *call, const PGresult *r, int first, int last,
                          const struct pop_result *result)
{
    struct release *release = release_new(call, r, first, last);
    release->result = *result;
    bool rows = pop_row_is_job(r, first) || !pg_is_null(r, first, POP_LAST_ERROR);
    pg_call_run(&release->pg, rows ? &commit_rows_statement : &commit_statement, release_build,
                release_done);
}
