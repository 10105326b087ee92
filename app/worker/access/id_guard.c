/* Reads the names of partitions, and checks them. */
#include "worker/access/id_guard.h"

#include "log/job_id.h"
#include "log/spread.h"
#include "pg/result.h"
#include "worker/call/admin.h"

PG_STATEMENT(names_statement, "scope_partition_names",
             "select ordinal, queue, partition from queen.scope_partition_names_v1($1)",
             PG_UUID_ARRAY);
enum { NAMES_ORDINAL, NAMES_QUEUE, NAMES_PARTITION };

struct guarded_id {
    struct uuid sent, partition;
    struct grant_pattern group;
};

struct id_guard {
    struct pg_call pg;
    struct request *r;
    struct guarded_id *ids;
    size_t count;
    const struct guarded_id *foreign; /* the one that was refused, or NULL */
    void *owner;
    void (*done)(struct id_guard *guard, void *owner, bool allowed);
};

struct id_guard *id_guard_new(struct worker *w, struct request *r, void *owner,
                              void (*done)(struct id_guard *guard, void *owner, bool allowed))
{
    struct id_guard *guard = arena_alloc(request_arena(r), sizeof *guard);
    *guard = (struct id_guard){.r = r, .owner = owner, .done = done};
    pg_call_init(&guard->pg, w->loop, w->ack_lane, worker_deadline_ms(w));
    guard->pg.job.scope = scope_text(scope_of(r));
    guard->pg.reads = true;
    return guard;
}

void id_guard_add(struct id_guard *guard, const struct uuid *id, struct grant_pattern group)
{
    struct guarded_id added = {*id, job_id_partition(id), group};
    if (guard->count > 0) {
        const struct guarded_id *last = &guard->ids[guard->count - 1];
        if (uuid_equal(&last->partition, &added.partition) && last->group.match == group.match &&
            slice_equal(last->group.text, group.text))
            return;
    }
    guard->ids = arena_grow(request_arena(guard->r), guard->ids, guard->count, sizeof *guard->ids);
    guard->ids[guard->count++] = added;
}

static void names_build(struct pg_job *job, struct pg_params *params)
{
    const struct id_guard *guard = TABLE_OWNER(job, struct id_guard, pg.job);
    PG_ARRAY(params, PG_UUID, guard->count, &guard->ids[i].partition);
}

static const struct guarded_id *find_foreign(const struct id_guard *guard, const PGresult *names)
{
    for (int row = 0; row < PQntuples(names); row++) {
        const struct guarded_id *id = &guard->ids[pg_get_int8(names, row, NAMES_ORDINAL) - 1];
        struct slice partition = partition_label(pg_get_bytes(names, row, NAMES_PARTITION));
        struct grant_need need = {.op = GRANT_CONSUME,
                                  .name = grant_name(pg_get_bytes(names, row, NAMES_QUEUE)),
                                  .partition = grant_name(partition),
                                  .group = id->group};
        if (scope_check(scope_of(guard->r), need, "queue", NULL) != 0)
            return id;
    }
    return NULL;
}

static void names_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct id_guard *guard = TABLE_OWNER(job, struct id_guard, pg.job);
    if (outcome->status == PG_DONE)
        guard->foreign = find_foreign(guard, outcome->result);
    guard->done(guard, guard->owner, outcome->status == PG_DONE && guard->foreign == NULL);
}

void id_guard_start(struct id_guard *guard)
{
    pg_call_run(&guard->pg, &names_statement, names_build, names_done);
}

/* The answer has no names, because the caller may not know them. */
void id_guard_refuse(const struct id_guard *guard)
{
    if (guard->foreign == NULL) {
        admin_answer_away(guard->r);
        return;
    }
    char id[UUID_TEXT_SIZE];
    struct slice group = guard->foreign->group.text;
    uuid_format(&guard->foreign->sent, id);
    request_answer_error(guard->r, 403,
                         "the grants do not allow consume for partitionId %.*s%s%.*s",
                         UUID_TEXT_SIZE, id, group.n > 0 ? ", group " : "", SLICE_ARGS(group));
}
