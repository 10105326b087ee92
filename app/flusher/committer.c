/* One set-based statement for a batch, its retries, its verdicts. */
#include "flusher/committer.h"

#include "base/logger.h"
#include "flusher/jobs.h"
#include "log/job_id.h"
#include "pg/result.h"
#include "pg/retry.h"
#include "shm/board_hosts.h"

#include <stdlib.h>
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

enum ack_kind { ACKS_BY_OFFSET, ACKS_BY_HASH, ACKS_OF_JOBS };

/* A batch of one kind, from its first ack to its last verdict. */
struct flight {
    TAILQ_ENTRY(flight) link;
    struct committer *committer;
    struct fold_batch *batch;
    enum ack_kind kind;
    bool follows; /* it must not start before all earlier ones have ended */
    struct pg_job job;
    struct loop_timer again;
    bool started;    /* it is with the lane, or pauses before its next try */
    bool sealed;     /* its rows are fixed: the statement was built from them */
    bool unsettled;  /* an earlier try may have committed */
    bool complained; /* its first failure was logged */
    bool one_by_one; /* its rows are tried one at a time, from `row` on */
    size_t row;
    size_t answered; /* acks that have a verdict */
    unsigned tries;  /* for pg_retry_ms() */
};

static void flight_build(struct pg_job *job, struct pg_params *params);
static void flight_done(struct pg_job *job, const struct pg_outcome *outcome);
static void flight_again(struct loop_timer *timer);

static struct flight *flight_new(struct committer *c, enum ack_kind kind)
{
    struct flight *f = mem_alloc(sizeof *f);
    *f = (struct flight){.committer = c,
                         .batch = fold_batch_new(),
                         .kind = kind,
                         .job = {.build = flight_build,
                                 .done = flight_done,
                                 .deadline_ms = loop_now_ms(c->loop) + c->patience_ms},
                         .again.fire = flight_again};
    TAILQ_INSERT_TAIL(&c->line, f, link);
    return f;
}

/* After its start, the oldest batch still takes acks that suit its statement, until it is built. */
static bool flight_admits(const struct flight *f, const struct ack_record *record)
{
    return !f->started || (!f->sealed && f == TAILQ_FIRST(&f->committer->line) &&
                           (record->queue_length == 0 || f->batch->leases));
}

void committer_add(struct committer *c, const struct ack_record *record, struct slice tail)
{
    enum ack_kind kind = record->hashes_length == 0                 ? ACKS_BY_OFFSET
                         : job_id_offset(&record->partition_id) < 0 ? ACKS_BY_HASH
                                                                    : ACKS_OF_JOBS;
    struct flight *f = TAILQ_LAST(&c->line, flights);
    while (f != NULL && f->kind != kind) /* it must not overtake an ack of its own lease */
        f = fold_has_lease(f->batch, record, tail) ? NULL : TAILQ_PREV(f, flights, link);
    if (f == NULL || !flight_admits(f, record) || !fold_add(f->batch, record, tail)) {
        f = flight_new(c, kind);
        if (!fold_add(f->batch, record, tail))
            die("an empty batch took no record");
    }
    /* Only acks by offset may overlap: they wait for cursors in one order. */
    const struct flight *before = TAILQ_PREV(f, flights, link);
    if (before != NULL && !f->follows)
        f->follows = kind != ACKS_BY_OFFSET || before->kind != ACKS_BY_OFFSET ||
                     fold_has_lease(before->batch, record, tail);
    c->pending++;
    pacer_arrived(&c->pacer, 1);
    loop_task_queue(c->loop, &c->flush);
}

/* The first one that has not started, or NULL. */
static struct flight *committer_waiting(const struct committer *c)
{
    struct flight *f = TAILQ_FIRST(&c->line);
    while (f != NULL && f->started)
        f = TAILQ_NEXT(f, link);
    return f;
}

bool committer_has_room(const struct committer *c)
{
    const struct flight *next = committer_waiting(c);
    if (c->started != 1)
        return c->started == 0;
    return pacer_commits_slowly(&c->pacer) && pg_lane_has_idle(c->lane) &&
           (next == NULL || !next->follows);
}

/* The rows of its next statement: [*from, *end). */
static void flight_range(const struct flight *f, size_t *from, size_t *end)
{
    *from = f->one_by_one ? f->row : 0;
    *end = f->one_by_one ? f->row + 1 : f->batch->count;
}

static struct slice lease_text(const struct uuid *id, char text[UUID_TEXT_SIZE])
{
    uuid_format(id, text);
    return (struct slice){text, UUID_TEXT_SIZE};
}

static void flight_build(struct pg_job *job, struct pg_params *params)
{
    struct flight *f = TABLE_OWNER(job, struct flight, job);
    char text[UUID_TEXT_SIZE];
    size_t from, end;
    /* Until now records could still join; from here on a repeat must be of the same rows. */
    f->sealed = true;
    flight_range(f, &from, &end);
    struct fold_row *const *rows = f->batch->rows + from;
    if (f->kind == ACKS_OF_JOBS) {
        jobs_bind(rows, end - from, params);
        return;
    }
    PG_ARRAY(params, PG_UUID, end - from, &rows[i]->partition_id);
    PG_ARRAY(params, PG_TEXT, end - from, rows[i]->group);
    PG_ARRAY(params, PG_TEXT, end - from, lease_text(&rows[i]->lease_id, text));
    if (f->kind == ACKS_BY_HASH) {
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

static void flight_answer(const struct fold_waiter *w, enum ack_verdict verdict, void *owner)
{
    struct flight *f = owner;
    f->committer->pending--;
    f->answered++;
    struct verdict_record record = {.ticket = w->ticket,
                                    .worker_generation = w->worker_generation,
                                    .verdict = (uint16_t)verdict,
                                    .queue = w->row->queue};
    verdict_send(f->committer->verdicts, w->worker_slot, record, w->row->grant);
}

static void flight_submit(struct flight *f)
{
    f->job.statement = f->kind == ACKS_OF_JOBS   ? &jobs_statement
                       : f->kind == ACKS_BY_HASH ? &ack_completed
                       : f->batch->leases        ? &ack_lease
                                                 : &ack_multi;
    pg_lane_submit(f->committer->lane, &f->job);
}

static void flight_again(struct loop_timer *timer)
{
    flight_submit(TABLE_OWNER(timer, struct flight, again));
}

static void flight_free(struct flight *f)
{
    struct flight *next = TAILQ_NEXT(f, link);
    if (next != NULL) /* its leases were compared only with those of `f` */
        next->follows = true;
    f->committer->started -= f->started;
    TAILQ_REMOVE(&f->committer->line, f, link);
    loop_timer_cancel(f->committer->loop, &f->again);
    fold_batch_free(f->batch);
    free(f);
}

/* Waiting for the clients of a finished batch helps only if their acks can join the next one. */
static void committer_gather(struct committer *c, enum ack_kind finished, size_t answered)
{
    const struct flight *next = committer_waiting(c);
    bool can_join = next == NULL || (next->kind == finished && TAILQ_NEXT(next, link) == NULL);
    if (slot_has_peers(c->shm))
        pacer_among_hosts(&c->pacer);
    if (can_join && pacer_gather(&c->pacer, answered))
        slot_count(&c->counters->gather_waits, 1);
}

/* Its batch is answered whole. */
static void flight_finish(struct flight *f)
{
    struct committer *c = f->committer;
    enum ack_kind kind = f->kind;
    size_t answered = f->answered;
    flight_free(f);
    if (c->closing)
        return;
    c->idle(c->owner); /* first: the acks that it reads now are not from returning clients */
    committer_gather(c, kind, answered);
    pacer_ended(&c->pacer);
}

/* In one-by-one mode: on to the next row without an answer. Otherwise, or with none left: done. */
static void flight_next(struct flight *f)
{
    if (f->one_by_one) {
        f->row = fold_unanswered(f->batch, f->row);
        if (f->row < f->batch->count) {
            flight_submit(f);
            return;
        }
    }
    flight_finish(f);
}

static void flight_answer_range(struct flight *f, enum ack_verdict verdict)
{
    size_t from, end;
    flight_range(f, &from, &end);
    for (size_t i = from; i < end; i++)
        (void)fold_answer_row(f->batch, i, verdict, flight_answer, f);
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

static void flight_committed(struct flight *f, const PGresult *r)
{
    struct committer *c = f->committer;
    struct fold_batch *b = f->batch;
    size_t from, end;
    flight_range(f, &from, &end);
    struct buf grant = {0};
    for (int i = 0; i < PQntuples(r); i++) {
        int32_t ordinal = pg_get_int4(r, i, 0);
        if (ordinal < 1 || (size_t)ordinal > end - from)
            continue;
        size_t index = from + (size_t)ordinal - 1;
        enum ack_verdict verdict = f->kind == ACKS_BY_OFFSET
                                       ? positional_verdict(r, i, b->rows[index], &grant)
                                       : hash_verdict(c->shm, r, i, b->rows[index]);
        (void)fold_answer_row(b, index, verdict, flight_answer, f);
    }
    buf_free(&grant);
    /* A row that the statement says nothing about: its worker asks for itself. */
    flight_answer_range(f, f->unsettled ? ACK_UNKNOWN : ACK_REJECTED);
    uint64_t advanced = (uint64_t)PQntuples(r);
    c->commits++;
    c->rows += advanced;
    slot_count(&c->counters->flusher_commits, 1);
    slot_count(&c->counters->flusher_rows, advanced);
    flight_next(f);
}

/* Once a batch: an outage is not to fill the log. */
static void flight_complain(struct flight *f, const struct pg_outcome *outcome)
{
    if (!f->complained)
        logger_warn("ack-fusion", "flush of %zu rows: %s%s%s", f->batch->count, outcome->sqlstate,
                    *outcome->sqlstate ? " " : "", outcome->text);
    f->complained = true;
}

static bool flight_try_again(struct flight *f, const struct pg_outcome *outcome)
{
    struct committer *c = f->committer;
    uint64_t at = loop_now_ms(c->loop) + pg_retry_ms(&f->tries);
    if (c->closing || !pg_outcome_may_pass(outcome) || at >= f->job.deadline_ms)
        return false;
    loop_timer_set(c->loop, &f->again, at);
    return true;
}

static void flight_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct flight *f = TABLE_OWNER(job, struct flight, job);
    struct committer *c = f->committer;
    if (outcome->status == PG_DONE) {
        flight_committed(f, outcome->result);
        return;
    }
    f->unsettled |= outcome->status == PG_UNKNOWN;
    if (strcmp(outcome->sqlstate, LOCK_NOT_AVAILABLE) == 0) {
        /* Somebody holds one of these rows for long. The others must not wait with it: each worker
         * asks for its own. */
        flight_answer_range(f, f->unsettled ? ACK_UNKNOWN : ACK_NOT_TRIED);
        flight_next(f);
        return;
    }
    slot_count(&c->counters->flusher_errors, 1);
    flight_complain(f, outcome);
    if (flight_try_again(f, outcome))
        return;
    if (outcome->status == PG_REFUSED && !f->one_by_one && f->batch->count > 1 && !c->closing &&
        loop_now_ms(c->loop) < f->job.deadline_ms) {
        /* One bad row must not fail its neighbours. */
        f->one_by_one = true;
        f->row = 0;
        flight_submit(f);
        return;
    }
    /* What may have committed, or may do so yet, is for the worker to ask: it has time left. */
    enum ack_verdict verdict = f->unsettled ? ACK_UNKNOWN
                               : outcome->status == PG_NOT_SENT || pg_outcome_may_pass(outcome)
                                   ? ACK_NOT_TRIED
                                   : ACK_FLUSH_ERROR;
    if (outcome->status == PG_REFUSED)
        flight_answer_range(f, verdict);
    else
        (void)fold_answer_rest(f->batch, verdict, flight_answer, f);
    flight_next(f);
}

static void committer_flush(struct loop_task *task)
{
    struct committer *c = TABLE_OWNER(task, struct committer, flush);
    struct flight *f = committer_waiting(c);
    if (f == NULL || !committer_has_room(c) || !pacer_is_due(&c->pacer))
        return;
    f->started = true;
    c->started++;
    pacer_started(&c->pacer);
    flight_submit(f);
}

void committer_init(struct committer *c)
{
    c->flush.run = committer_flush;
    pacer_init(&c->pacer, c->loop, &c->flush);
    c->pacer.consumes = true;
    TAILQ_INIT(&c->line);
}

void committer_close(struct committer *c)
{
    for (struct flight *f = TAILQ_FIRST(&c->line), *next; f != NULL; f = next) {
        next = TAILQ_NEXT(f, link);
        (void)fold_answer_rest(f->batch, f->unsettled ? ACK_UNKNOWN : ACK_NOT_TRIED, flight_answer,
                               f);
        flight_free(f);
    }
}
