/* A step reads dead letters, packs their copies and stores them. If another request has removed one
 * of them in between, it reads again. */
#include "worker/jobs/job_replay.h"

#include "worker/access/audit.h"
#include "worker/access/key_guard.h"
#include "worker/append/push_item.h"
#include "worker/messages/dlq.h"

PG_STATEMENT(letters_statement, "job_letters",
             "select " DLQ_LETTER_SQL ", partition_id, \"offset\", before,"
             " queen.dlq_is_held_v1(id, p_for_group => true)"
             " from queen.job_letters_v1($1, $2, $3, $4, $5, $6, $7)",
             PG_UUID, PG_TEXT, PG_UUID, PG_INT8, PG_BOOL, PG_INT8, PG_TEXT);
enum { LETTERS_PARTITION = LETTER_COLUMNS, LETTERS_OFFSET, LETTERS_BEFORE, LETTERS_HELD };

PG_STATEMENT(store_statement, "job_replay",
             "select queen.dlq_retry_step_v1($1, $2, p_ids => $3, p_txns => null)", PG_COMPOSITE,
             PG_BYTEA_ARRAY, PG_UUID_ARRAY);

struct job_replay {
    struct job_call *call;
    int (*done)(struct job_call *call, int64_t replayed, struct buf *body);
    bool one;
    bool held;                /* some job waits for its flow */
    struct uuid partition_id; /* with offset: where the next step starts */
    int64_t offset;
    int64_t before_us; /* later dead letters are left alone; 0 = not known yet */
    int64_t replayed;
    /* The current step. */
    struct arena arena;
    size_t count;
    struct uuid *ids;
    struct store_segment *segments;
    struct uuid last_partition_id;
    int64_t last_offset;
};

static int letters_render(struct admin_call *admin, const PGresult *r, struct buf *body);

static struct job_replay *replay_of(const struct admin_call *admin)
{
    return TABLE_OWNER(admin, struct job_call, admin)->replay;
}

static void letters_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_replay *replay = replay_of(TABLE_OWNER(job, struct admin_call, pg.job));
    job_call_bind(replay->call, params);
    pg_param_uuid(params, &replay->partition_id);
    pg_param_int8(params, replay->offset);
    pg_param_bool(params, replay->one);
    if (replay->before_us == 0)
        pg_param_null(params);
    else
        pg_param_int8(params, replay->before_us);
    pg_param_text(params, replay->call->cause);
}

static void store_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_replay *replay = replay_of(TABLE_OWNER(job, struct admin_call, pg.job));
    store_bind_segments(push_store(replay->call->admin.w), replay->segments, replay->count,
                        STORE_FRAMES_ONLY, params);
    PG_ARRAY(params, PG_UUID, replay->count, &replay->ids[i]);
}

static void store_fail(struct admin_call *admin, const struct pg_outcome *outcome)
{
    arena_free(&replay_of(admin)->arena);
    admin_call_fail(admin, outcome);
}

static int store_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_replay *replay = replay_of(admin);
    arena_free(&replay->arena);
    admin->fail = NULL;
    if (pg_get_bool(r, 0, 0)) {
        replay->replayed += (int64_t)replay->count;
        replay->partition_id = replay->last_partition_id;
        replay->offset = replay->last_offset;
        audit_step(admin->audit, (int64_t)replay->count);
        job_call_wake(replay->call, replay->held, 0);
        if (replay->one)
            return replay->done(replay->call, replay->replayed, body);
        admin->midway = true;
        admin->pg.job.deadline_ms = worker_deadline_ms(admin->w);
    }
    admin_call_next(admin, &letters_statement, letters_build, letters_render);
    return 0;
}

static void letters_pack(struct job_replay *replay, const PGresult *r)
{
    struct arena *arena = &replay->arena;
    struct store_message *copies = arena_zarray(arena, replay->count, sizeof *copies);
    replay->ids = arena_zarray(arena, replay->count, sizeof *replay->ids);
    replay->segments = arena_zarray(arena, replay->count, sizeof *replay->segments);
    for (int row = 0; row < PQntuples(r); row++) {
        struct store_message *copy = &copies[row];
        *copy = dlq_replay_message(replay->call->admin.w, arena, replay->call->queue, r, row);
        dlq_replay_keep_id(copy, arena, r, row);
        replay->ids[row] = pg_get_uuid(r, row, LETTER_ID);
        replay->segments[row] = (struct store_segment){.list = copy, .count = 1};
        replay->last_partition_id = pg_get_uuid(r, row, LETTERS_PARTITION);
        replay->held |= pg_get_bool(r, row, LETTERS_HELD);
        replay->last_offset = pg_get_int8(r, row, LETTERS_OFFSET);
    }
}

static int letters_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_replay *replay = replay_of(admin);
    replay->count = (size_t)PQntuples(r);
    if (replay->count == 0)
        return replay->done(replay->call, replay->replayed, body);
    if (storage_refuses(admin->w, admin->r) || dlq_replay_paused(admin->w, admin->r))
        return 0;
    replay->before_us = pg_get_int8(r, 0, LETTERS_BEFORE);
    letters_pack(replay, r);
    struct arena packed = replay->arena; /* a refusal frees the request */
    for (size_t i = 0; i < replay->count; i++) {
        const struct store_message *copy = replay->segments[i].list;
        if (key_guard_refuses(admin->w, admin->r, replay->call->queue, copy->payload)) {
            arena_free(&packed);
            return 0;
        }
    }
    admin->fail = store_fail;
    admin_call_next(admin, &store_statement, store_build, store_render);
    return 0;
}

bool job_replay_is_held(const struct job_call *call)
{
    return call->replay->held;
}

void job_replay_start(struct job_call *call, const struct uuid *partition_id, int64_t offset,
                      int (*done)(struct job_call *call, int64_t replayed, struct buf *body))
{
    call->replay = arena_zarray(request_arena(call->admin.r), 1, sizeof *call->replay);
    *call->replay = (struct job_replay){.call = call, .done = done, .offset = offset};
    if (partition_id != NULL) {
        call->replay->one = true;
        call->replay->partition_id = *partition_id;
    }
    admin_call_next(&call->admin, &letters_statement, letters_build, letters_render);
}
