/* Flushing a shard: one set-based statement for a batch, its retries, its verdicts. */
#include "flusher/shard.h"

#include "base/logger.h"
#include "flusher/jobs.h"
#include "log/job_id.h"
#include "pg/result.h"
#include "pg/retry.h"

#include <string.h>

#define LOCK_NOT_AVAILABLE "55P03" /* the lane's lock timeout */

/* ordinal counts from 1 in input order, whatever the order of execution. */
PG_STATEMENT(ack_multi, "ack_multi",
             "select ordinal from queen.log_ack_multi_v2($1, $2, $3, $4, $5, $6)", PG_UUID_ARRAY,
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY);

PG_STATEMENT(ack_lease, "ack_lease",
             "select ordinal, partition, lease_seconds, base_offset, created_at, blob, more"
             " from queen.log_ack_lease_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)",
             PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY, PG_INT4_ARRAY,
             PG_INT4_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4);

PG_STATEMENT(ack_completed, "ack_completed",
             "select ordinal, released, queue from queen.log_ack_completed_v1($1, $2, $3, $4, $5)",
             PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_BYTEA_ARRAY, PG_TEXT_ARRAY);

static struct fold_batch *shard_first(struct shard *s)
{
    return TAILQ_FIRST(&s->batches);
}

void shard_add(struct shard *s, const struct ack_record *record, struct slice tail)
{
    struct fold_batch *b = TAILQ_LAST(&s->batches, fold_batch_list);
    enum fold_kind kind = record->hashes_length == 0                 ? FOLD_BY_OFFSET
                          : job_id_offset(&record->partition_id) < 0 ? FOLD_BY_HASH
                                                                     : FOLD_JOBS;
    while (b != NULL && b->kind != kind) /* it must not overtake an ack of its own lease */
        b = fold_has_lease(b, record, tail) ? NULL : TAILQ_PREV(b, fold_batch_list, link);
    /* The statement of a batch is chosen before its rows are fixed. */
    bool sealed = b != NULL && b == shard_first(s) &&
                  (s->sealed || (s->busy && record->queue_length > 0 && !b->leases));
    s->shared->pending++;
    if (b != NULL && !sealed && fold_add(b, record, tail))
        return;
    b = fold_batch_new();
    b->kind = kind;
    b->deadline_ms = loop_now_ms(s->shared->loop) + s->shared->patience_ms;
    TAILQ_INSERT_TAIL(&s->batches, b, link);
    if (!fold_add(b, record, tail))
        die("an empty batch took no record");
}

/* The rows of the statement that is being built: [*from, *end). */
static void shard_range(struct shard *s, size_t *from, size_t *end)
{
    *from = s->one_by_one ? s->row : 0;
    *end = s->one_by_one ? s->row + 1 : shard_first(s)->count;
}

static struct slice lease_text(const struct uuid *id, char text[UUID_TEXT_SIZE])
{
    uuid_format(id, text);
    return (struct slice){text, UUID_TEXT_SIZE};
}

static void shard_build(struct pg_job *job, struct pg_params *params)
{
    struct shard *s = TABLE_OWNER(job, struct shard, job);
    const struct fold_batch *b = shard_first(s);
    char text[UUID_TEXT_SIZE];
    size_t from, end;
    /* Until now records could still join; from here on a repeat must be of the same rows. */
    s->sealed = true;
    shard_range(s, &from, &end);
    struct fold_row *const *rows = b->rows + from;
    if (b->kind == FOLD_JOBS) {
        jobs_bind(rows, end - from, params);
        return;
    }
    PG_ARRAY(params, PG_UUID, end - from, &rows[i]->partition_id);
    PG_ARRAY(params, PG_TEXT, end - from, rows[i]->group);
    PG_ARRAY(params, PG_TEXT, end - from, lease_text(&rows[i]->lease_id, text));
    if (b->kind == FOLD_BY_HASH) {
        PG_ARRAY(params, PG_BYTEA, end - from, rows[i]->hashes);
        PG_ARRAY(params, PG_TEXT, end - from, rows[i]->scope);
    } else {
        PG_ARRAY(params, PG_INT8, end - from, rows[i]->batch_end);
        PG_ARRAY(params, PG_INT4, end - from, rows[i]->message_count);
        PG_ARRAY(params, PG_INT4, end - from, rows[i]->acked_before);
    }
    if (job->statement == &ack_lease) {
        PG_ARRAY_IF(params, PG_TEXT, end - from, rows[i]->next_queue.n > 0,
                    lease_text(&rows[i]->next_lease_id, text));
        PG_ARRAY(params, PG_TEXT, end - from, rows[i]->next_queue);
        PG_ARRAY(params, PG_INT4, end - from, rows[i]->next_seconds);
        pg_param_int4(params, GRANT_MOST_BYTES);
    }
}

static void shard_answer(const struct fold_waiter *w, enum ack_verdict verdict, void *owner)
{
    struct shard *s = owner;
    s->shared->pending--;
    struct verdict_record record = {.ticket = w->ticket,
                                    .worker_generation = w->worker_generation,
                                    .verdict = (uint16_t)verdict,
                                    .queue = w->row->queue};
    verdict_send(s->shared->verdicts, w->worker_slot, record, w->row->grant);
}

static void shard_submit(struct shard *s)
{
    const struct fold_batch *b = shard_first(s);
    s->job.statement = b->kind == FOLD_JOBS      ? &jobs_statement
                       : b->kind == FOLD_BY_HASH ? &ack_completed
                       : b->leases               ? &ack_lease
                                                 : &ack_multi;
    s->job.deadline_ms = shard_first(s)->deadline_ms;
    pg_lane_submit(s->shared->lane, &s->job);
}

static void shard_again(struct loop_timer *timer)
{
    shard_submit(TABLE_OWNER(timer, struct shard, again));
}

/* The first batch is answered whole. */
static void shard_finish(struct shard *s)
{
    struct fold_batch *b = shard_first(s);
    TAILQ_REMOVE(&s->batches, b, link);
    fold_batch_free(b);
    s->busy = s->sealed = s->unsettled = s->one_by_one = s->complained = false;
    s->tries = 0;
    if (!s->shared->closing)
        s->shared->idle(s->shared->owner);
}

/* In one-by-one mode: on to the next row without an answer. Otherwise, or with none left: done. */
static void shard_next(struct shard *s)
{
    if (s->one_by_one) {
        s->row = fold_unanswered(shard_first(s), s->row);
        if (s->row < shard_first(s)->count) {
            shard_submit(s);
            return;
        }
    }
    shard_finish(s);
}

static void shard_answer_range(struct shard *s, enum ack_verdict verdict)
{
    size_t from, end;
    shard_range(s, &from, &end);
    for (size_t i = from; i < end; i++)
        (void)fold_answer_row(shard_first(s), i, verdict, shard_answer, s);
}

/* The row's grant is valid until `grant` is used again. */
static enum ack_verdict positional_verdict(const PGresult *r, int i, struct fold_row *row,
                                           struct buf *grant)
{
    buf_clear(grant);
    for (int column = 1; column < PQnfields(r) && !pg_is_null(r, i, column); column++)
        grant_put(grant, pg_get_bytes(r, i, column));
    row->grant = buf_slice(grant);
    return ACK_COMMITTED;
}

static enum ack_verdict hash_verdict(const PGresult *r, int i, struct fold_row *row)
{
    if (!pg_get_bool(r, i, 1))
        return ACK_ADVANCED;
    if (!pg_is_null(r, i, 2))
        row->queue = table_hash(pg_get_bytes(r, i, 2), (struct slice){0});
    return ACK_COMMITTED;
}

static void shard_committed(struct shard *s, const PGresult *r)
{
    struct shard_shared *shared = s->shared;
    struct fold_batch *b = shard_first(s);
    size_t from, end;
    shard_range(s, &from, &end);
    struct buf grant = {0};
    for (int i = 0; i < PQntuples(r); i++) {
        int32_t ordinal = pg_get_int4(r, i, 0);
        if (ordinal < 1 || (size_t)ordinal > end - from)
            continue;
        size_t index = from + (size_t)ordinal - 1;
        enum ack_verdict verdict = b->kind == FOLD_BY_OFFSET
                                       ? positional_verdict(r, i, b->rows[index], &grant)
                                       : hash_verdict(r, i, b->rows[index]);
        (void)fold_answer_row(b, index, verdict, shard_answer, s);
    }
    buf_free(&grant);
    /* A row that the statement says nothing about: its worker asks for itself. */
    shard_answer_range(s, s->unsettled ? ACK_UNKNOWN : ACK_REJECTED);
    uint64_t advanced = (uint64_t)PQntuples(r);
    shared->commits++;
    shared->rows += advanced;
    slot_count(&shared->counters->flusher_commits, 1);
    slot_count(&shared->counters->flusher_rows, advanced);
    shard_next(s);
}

/* Once a batch: an outage is not to fill the log. */
static void shard_complain(struct shard *s, const struct pg_outcome *outcome)
{
    if (!s->complained)
        logger_warn("ack-fusion", "flush of %zu rows: %s%s%s", shard_first(s)->count,
                    outcome->sqlstate, *outcome->sqlstate ? " " : "", outcome->text);
    s->complained = true;
}

static bool shard_try_again(struct shard *s, const struct pg_outcome *outcome)
{
    uint64_t at = loop_now_ms(s->shared->loop) + pg_retry_ms(&s->tries);
    if (s->shared->closing || !pg_outcome_may_pass(outcome) || at >= shard_first(s)->deadline_ms)
        return false;
    loop_timer_set(s->shared->loop, &s->again, at);
    return true;
}

static void shard_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct shard *s = TABLE_OWNER(job, struct shard, job);
    if (outcome->status == PG_DONE) {
        shard_committed(s, outcome->result);
        return;
    }
    s->unsettled |= outcome->status == PG_UNKNOWN;
    if (strcmp(outcome->sqlstate, LOCK_NOT_AVAILABLE) == 0) {
        /* Somebody holds one of these rows for long. The others must not wait with it: each worker
         * asks for its own. */
        shard_answer_range(s, s->unsettled ? ACK_UNKNOWN : ACK_NOT_TRIED);
        shard_next(s);
        return;
    }
    slot_count(&s->shared->counters->flusher_errors, 1);
    shard_complain(s, outcome);
    if (shard_try_again(s, outcome))
        return;
    if (outcome->status == PG_REFUSED && !s->one_by_one && shard_first(s)->count > 1 &&
        !s->shared->closing && loop_now_ms(s->shared->loop) < shard_first(s)->deadline_ms) {
        /* One bad row must not fail its neighbours. */
        s->one_by_one = true;
        s->row = 0;
        shard_submit(s);
        return;
    }
    /* What may have committed, or may do so yet, is for the worker to ask: it has time left. */
    enum ack_verdict verdict = s->unsettled ? ACK_UNKNOWN
                               : outcome->status == PG_NOT_SENT || pg_outcome_may_pass(outcome)
                                   ? ACK_NOT_TRIED
                                   : ACK_FLUSH_ERROR;
    if (outcome->status == PG_REFUSED)
        shard_answer_range(s, verdict);
    else
        (void)fold_answer_rest(shard_first(s), verdict, shard_answer, s);
    shard_next(s);
}

void shard_init(struct shard *s, struct shard_shared *shared)
{
    *s = (struct shard){.shared = shared,
                        .job = {.build = shard_build, .done = shard_done},
                        .again = {.fire = shard_again}};
    TAILQ_INIT(&s->batches);
}

void shard_flush(struct shard *s)
{
    if (s->busy || shard_first(s) == NULL)
        return;
    s->busy = true;
    shard_submit(s);
}

void shard_close(struct shard *s)
{
    loop_timer_cancel(s->shared->loop, &s->again);
    while (shard_first(s) != NULL) {
        (void)fold_answer_rest(shard_first(s), s->unsettled ? ACK_UNKNOWN : ACK_NOT_TRIED,
                               shard_answer, s);
        shard_finish(s);
    }
}
