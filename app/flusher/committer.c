/* One set-based statement for a batch, its retries, its verdicts. */
#include "flusher/committer.h"

#include "base/logger.h"
#include "flusher/jobs.h"
#include "log/job_id.h"
#include "pg/result.h"
#include "pg/retry.h"
#include "shm/board_hosts.h"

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
             "select ordinal, released, queue, drained_at"
             " from queen.log_ack_completed_v1($1, $2, $3, $4, $5, $6)",
             PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_BYTEA_ARRAY, PG_TEXT_ARRAY,
             PG_INT8_ARRAY);

static struct fold_batch *committer_first(struct committer *c)
{
    return TAILQ_FIRST(&c->batches);
}

void committer_add(struct committer *c, const struct ack_record *record, struct slice tail)
{
    struct fold_batch *b = TAILQ_LAST(&c->batches, fold_batch_list);
    enum fold_kind kind = record->hashes_length == 0                 ? FOLD_BY_OFFSET
                          : job_id_offset(&record->partition_id) < 0 ? FOLD_BY_HASH
                                                                     : FOLD_JOBS;
    while (b != NULL && b->kind != kind) /* it must not overtake an ack of its own lease */
        b = fold_has_lease(b, record, tail) ? NULL : TAILQ_PREV(b, fold_batch_list, link);
    /* The statement of a batch is chosen before its rows are fixed. */
    bool sealed = b != NULL && b == committer_first(c) &&
                  (c->sealed || (c->busy && record->queue_length > 0 && !b->leases));
    c->pending++;
    pacer_arrived(&c->pacer, 1);
    loop_task_queue(c->loop, &c->flush);
    if (b != NULL && !sealed && fold_add(b, record, tail))
        return;
    b = fold_batch_new();
    b->kind = kind;
    b->deadline_ms = loop_now_ms(c->loop) + c->patience_ms;
    TAILQ_INSERT_TAIL(&c->batches, b, link);
    if (!fold_add(b, record, tail))
        die("an empty batch took no record");
}

/* The rows of the statement that is being built: [*from, *end). */
static void committer_range(struct committer *c, size_t *from, size_t *end)
{
    *from = c->one_by_one ? c->row : 0;
    *end = c->one_by_one ? c->row + 1 : committer_first(c)->count;
}

static struct slice lease_text(const struct uuid *id, char text[UUID_TEXT_SIZE])
{
    uuid_format(id, text);
    return (struct slice){text, UUID_TEXT_SIZE};
}

static void committer_build(struct pg_job *job, struct pg_params *params)
{
    struct committer *c = TABLE_OWNER(job, struct committer, job);
    const struct fold_batch *b = committer_first(c);
    char text[UUID_TEXT_SIZE];
    size_t from, end;
    /* Until now records could still join; from here on a repeat must be of the same rows. */
    c->sealed = true;
    committer_range(c, &from, &end);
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
        PG_ARRAY_IF(params, PG_INT8, end - from, rows[i]->message_count > 0, rows[i]->batch_end);
        return;
    }
    PG_ARRAY(params, PG_INT8, end - from, rows[i]->batch_end);
    PG_ARRAY(params, PG_INT4, end - from, rows[i]->message_count);
    PG_ARRAY(params, PG_INT4, end - from, rows[i]->acked_before);
    if (job->statement == &ack_lease) {
        PG_ARRAY_IF(params, PG_TEXT, end - from, rows[i]->next_queue.n > 0,
                    lease_text(&rows[i]->next_lease_id, text));
        PG_ARRAY(params, PG_TEXT, end - from, rows[i]->next_queue);
        PG_ARRAY(params, PG_INT4, end - from, rows[i]->next_seconds);
        pg_param_int4(params, GRANT_MOST_BYTES);
    }
}

static void committer_answer(const struct fold_waiter *w, enum ack_verdict verdict, void *owner)
{
    struct committer *c = owner;
    c->pending--;
    c->answered++;
    struct verdict_record record = {.ticket = w->ticket,
                                    .worker_generation = w->worker_generation,
                                    .verdict = (uint16_t)verdict,
                                    .queue = w->row->queue};
    verdict_send(c->verdicts, w->worker_slot, record, w->row->grant);
}

static void committer_submit(struct committer *c)
{
    const struct fold_batch *b = committer_first(c);
    c->job.statement = b->kind == FOLD_JOBS      ? &jobs_statement
                       : b->kind == FOLD_BY_HASH ? &ack_completed
                       : b->leases               ? &ack_lease
                                                 : &ack_multi;
    c->job.deadline_ms = committer_first(c)->deadline_ms;
    pg_lane_submit(c->lane, &c->job);
}

static void committer_again(struct loop_timer *timer)
{
    committer_submit(TABLE_OWNER(timer, struct committer, again));
}

/* Waiting for the clients of a finished batch helps only if their acks can join the next one. */
static void committer_gather(struct committer *c, enum fold_kind finished)
{
    const struct fold_batch *next = committer_first(c);
    bool can_join = next == NULL || (next->kind == finished && TAILQ_NEXT(next, link) == NULL);
    if (can_join && pacer_gather(&c->pacer, c->answered))
        slot_count(&c->counters->gather_waits, 1);
}

/* The first batch is answered whole. */
static void committer_finish(struct committer *c)
{
    struct fold_batch *b = committer_first(c);
    enum fold_kind kind = b->kind;
    TAILQ_REMOVE(&c->batches, b, link);
    fold_batch_free(b);
    c->busy = c->sealed = c->unsettled = c->one_by_one = c->complained = false;
    c->tries = 0;
    if (c->closing)
        return;
    c->idle(c->owner); /* first: the acks that it reads now are not from returning clients */
    committer_gather(c, kind);
    pacer_ended(&c->pacer);
}

/* In one-by-one mode: on to the next row without an answer. Otherwise, or with none left: done. */
static void committer_next(struct committer *c)
{
    if (c->one_by_one) {
        c->row = fold_unanswered(committer_first(c), c->row);
        if (c->row < committer_first(c)->count) {
            committer_submit(c);
            return;
        }
    }
    committer_finish(c);
}

static void committer_answer_range(struct committer *c, enum ack_verdict verdict)
{
    size_t from, end;
    committer_range(c, &from, &end);
    for (size_t i = from; i < end; i++)
        (void)fold_answer_row(committer_first(c), i, verdict, committer_answer, c);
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

static enum ack_verdict hash_verdict(struct shm *shm, const PGresult *r, int i,
                                     struct fold_row *row)
{
    if (!pg_get_bool(r, i, 1))
        return ACK_ADVANCED;
    if (!pg_is_null(r, i, 2))
        row->queue = table_hash(pg_get_bytes(r, i, 2), (struct slice){0});
    if (PQnfields(r) > 3 && !pg_is_null(r, i, 3)) {
        struct board_key key = {row->queue, table_hash(row->group, (struct slice){0})};
        board_lease_was_last(shm, key, &row->partition_id, pg_get_int8(r, i, 3));
    }
    return ACK_COMMITTED;
}

static void committer_committed(struct committer *c, const PGresult *r)
{
    struct fold_batch *b = committer_first(c);
    size_t from, end;
    committer_range(c, &from, &end);
    struct buf grant = {0};
    for (int i = 0; i < PQntuples(r); i++) {
        int32_t ordinal = pg_get_int4(r, i, 0);
        if (ordinal < 1 || (size_t)ordinal > end - from)
            continue;
        size_t index = from + (size_t)ordinal - 1;
        enum ack_verdict verdict = b->kind == FOLD_BY_OFFSET
                                       ? positional_verdict(r, i, b->rows[index], &grant)
                                       : hash_verdict(c->shm, r, i, b->rows[index]);
        (void)fold_answer_row(b, index, verdict, committer_answer, c);
    }
    buf_free(&grant);
    /* A row that the statement says nothing about: its worker asks for itself. */
    committer_answer_range(c, c->unsettled ? ACK_UNKNOWN : ACK_REJECTED);
    uint64_t advanced = (uint64_t)PQntuples(r);
    c->commits++;
    c->rows += advanced;
    slot_count(&c->counters->flusher_commits, 1);
    slot_count(&c->counters->flusher_rows, advanced);
    committer_next(c);
}

/* Once a batch: an outage is not to fill the log. */
static void committer_complain(struct committer *c, const struct pg_outcome *outcome)
{
    if (!c->complained)
        logger_warn("ack-fusion", "flush of %zu rows: %s%s%s", committer_first(c)->count,
                    outcome->sqlstate, *outcome->sqlstate ? " " : "", outcome->text);
    c->complained = true;
}

static bool committer_try_again(struct committer *c, const struct pg_outcome *outcome)
{
    uint64_t at = loop_now_ms(c->loop) + pg_retry_ms(&c->tries);
    if (c->closing || !pg_outcome_may_pass(outcome) || at >= committer_first(c)->deadline_ms)
        return false;
    loop_timer_set(c->loop, &c->again, at);
    return true;
}

static void committer_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct committer *c = TABLE_OWNER(job, struct committer, job);
    if (outcome->status == PG_DONE) {
        committer_committed(c, outcome->result);
        return;
    }
    c->unsettled |= outcome->status == PG_UNKNOWN;
    if (strcmp(outcome->sqlstate, LOCK_NOT_AVAILABLE) == 0) {
        /* Somebody holds one of these rows for long. The others must not wait with it: each worker
         * asks for its own. */
        committer_answer_range(c, c->unsettled ? ACK_UNKNOWN : ACK_NOT_TRIED);
        committer_next(c);
        return;
    }
    slot_count(&c->counters->flusher_errors, 1);
    committer_complain(c, outcome);
    if (committer_try_again(c, outcome))
        return;
    if (outcome->status == PG_REFUSED && !c->one_by_one && committer_first(c)->count > 1 &&
        !c->closing && loop_now_ms(c->loop) < committer_first(c)->deadline_ms) {
        /* One bad row must not fail its neighbours. */
        c->one_by_one = true;
        c->row = 0;
        committer_submit(c);
        return;
    }
    /* What may have committed, or may do so yet, is for the worker to ask: it has time left. */
    enum ack_verdict verdict = c->unsettled ? ACK_UNKNOWN
                               : outcome->status == PG_NOT_SENT || pg_outcome_may_pass(outcome)
                                   ? ACK_NOT_TRIED
                                   : ACK_FLUSH_ERROR;
    if (outcome->status == PG_REFUSED)
        committer_answer_range(c, verdict);
    else
        (void)fold_answer_rest(committer_first(c), verdict, committer_answer, c);
    committer_next(c);
}

static void committer_flush(struct loop_task *task)
{
    struct committer *c = TABLE_OWNER(task, struct committer, flush);
    if (c->busy || committer_first(c) == NULL || !pacer_is_due(&c->pacer))
        return;
    c->busy = true;
    c->answered = 0;
    pacer_started(&c->pacer);
    committer_submit(c);
}

void committer_init(struct committer *c)
{
    c->flush.run = committer_flush;
    pacer_init(&c->pacer, c->loop, &c->flush);
    c->job = (struct pg_job){.build = committer_build, .done = committer_done};
    c->again.fire = committer_again;
    TAILQ_INIT(&c->batches);
}

void committer_close(struct committer *c)
{
    loop_timer_cancel(c->loop, &c->again);
    while (committer_first(c) != NULL) {
        (void)fold_answer_rest(committer_first(c), c->unsettled ? ACK_UNKNOWN : ACK_NOT_TRIED,
                               committer_answer, c);
        committer_finish(c);
    }
}
