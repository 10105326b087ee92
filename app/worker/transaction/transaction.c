/* POST /api/v1/transaction: one statement, tried again under the same request id until its outcome
 * is certain or the deadline passes. A transaction that dead-letters runs twice: the first run says
 * which messages, rolled back; this worker reads them, for only it can open a segment; the second
 * run files them with everything else (contract 1, sections 5 and 7). */
#include "worker/transaction/transaction.h"

#include "base/logger.h"
#include "fcgi/request_input.h"
#include "pg/result.h"
#include "pg/sqlstate.h"
#include "wire/hex.h"
#include "worker/ack/ack_offsets.h"
#include "worker/ack/ack_restore.h"
#include "worker/admission/admission.h"
#include "worker/kv/kv_audit.h"
#include "worker/push/push_delay.h"
#include "worker/push/push_key.h"
#include "worker/push/push_params.h"
#include "worker/push/push_render.h"

#include <stdio.h>

enum { TXN_LEASES_TRIED = 8 }; /* in the registry, for a cursor whose acks carry none */

PG_STATEMENT(read_statement, "transaction_dead_letters",
             "select ordinal, base_offset, blob from queen.job_segments_v1($1, $2, $3)",
             PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY);
enum { READ_ORDINAL, READ_BASE, READ_BLOB };
enum { READ_MAX = 16 }; /* dead letters at a time: each may bring its own segment */

static void run(struct transaction *t);
static void read_dead_letters(struct transaction *t);

static void run_alone(struct batch_member *member)
{
    run(transaction_of_member(member));
}

/* Transactions with a limit have their own, so that a full queue does not split these batches. */
static struct batcher batcher = {
    .run = transaction_batch_run, .run_alone = run_alone, .max_kv_count = TXN_MAX_KV_OPS};

/* An acked whole batch that this host delivered: SQL may take it by position. */
static void recognise(struct transaction *t, struct txn_cursor *c)
{
    struct worker *w = t->w;
    size_t distinct, tried = 0;
    if (!c->all_completed)
        return;
    struct txn_hash *hashes = arena_alloc(request_arena(t->r), c->count * sizeof *hashes);
    for (size_t i = 0; i < c->count; i++)
        hashes[i] = c->acks[i]->hash;
    struct txn_hash fingerprint = txn_hash_fingerprint(hashes, c->count, &distinct);
    const struct slice *leases = c->lease.n > 0 ? &c->lease : t->leases;
    size_t count = c->lease.n > 0 ? 1 : t->lease_count;
    for (size_t i = 0; i < count && tried < TXN_LEASES_TRIED && !c->recognised; i++) {
        struct uuid lease;
        tried++;
        if (!uuid_read(leases[i], &lease))
            continue;
        struct uuid key = scope_registry_key(t->pg.job.scope, &c->partition_id);
        c->recognised = registry_take(w->shm, &key, c->group, &lease, &fingerprint, &c->batch);
        c->batch_lease = leases[i];
    }
    struct registry_part whole = {.count = c->batch.message_count, .upto = c->batch.batch_end};
    c->recognised = c->recognised && ack_offsets_confirm(c->acks, c->count, &c->batch, &whole);
}

static void failed(struct transaction *t, const struct pg_outcome *outcome)
{
    if (storage_failed(t->w, t->r, &t->pg, outcome))
        return;
    struct txn_refusal refusal = {.status = 200, .reason = "db_error"};
    (void)err_set(&refusal.text, "%s", outcome->text);
    bool refused = outcome->status == PG_REFUSED;
    if (refused && memcmp(outcome->sqlstate, "22", 2) == 0) {
        bool large = strcmp(outcome->sqlstate, "22001") == 0;
        refusal.status = large ? 413 : 400;
        (void)snprintf(refusal.reason, sizeof refusal.reason, "%s",
                       large ? "payload_too_large" : "bad_request");
        transaction_refuse(t, &refusal, (struct slice){0});
    } else if (refused && strcmp(outcome->sqlstate, SQLSTATE_SWITCHED_OFF) == 0) {
        /* Switched off: not for a client to wait for inside a transaction. */
        refusal.status = 403;
        (void)snprintf(refusal.reason, sizeof refusal.reason, "%.*s",
                       (int)strcspn(outcome->text, ":"), outcome->text);
        transaction_refuse(t, &refusal, (struct slice){0});
    } else if (t->pg.unsettled) { /* a refusal for another reason says nothing about the earlier try
                                   */
        transaction_answer_unknown(t);
    } else if (!refused) {
        transaction_answer_timeout(t);
    } else {
        if (strcmp(outcome->sqlstate, SQLSTATE_MISALIGNED) == 0)
            (void)snprintf(refusal.reason, sizeof refusal.reason, "misaligned");
        logger_error("transaction", "failed: %s %s", outcome->sqlstate, outcome->text);
        transaction_refuse(t, &refusal, (struct slice){0});
    }
}

static void add_dead_letter(struct transaction *t, size_t cursor, int64_t offset,
                            const struct txn_hash *hash)
{
    const struct txn_cursor *c = t->cursors[cursor];
    if (t->dead_count == t->dead_cap) {
        size_t cap = t->dead_cap == 0 ? 8 : 2 * t->dead_cap;
        struct txn_dead_letter *grown = arena_alloc(request_arena(t->r), cap * sizeof *grown);
        if (t->dead_count > 0)
            memcpy(grown, t->dead_letters, t->dead_count * sizeof *grown);
        t->dead_letters = grown;
        t->dead_cap = cap;
    }
    for (size_t i = 0; i < c->count; i++) {
        struct txn_hash key = ack_item_key(c->acks[i]);
        c->acks[i]->dlq = txn_hash_compare(&key, hash) == 0;
    }
    t->dead_letters[t->dead_count++] = (struct txn_dead_letter){
        cursor, ack_dead_letter_of(&c->partition_id, c->group, offset, c->acks, c->count)};
}

/* detail: what log_transaction_acks_v2 says with SQLSTATE_NEEDS_DEAD_LETTERS. What was read before
 * stays: the state may have changed so that another message is the poison, for one cursor of
 * several. */
static void need_dead_letters(struct transaction *t, struct slice detail)
{
    struct json_value list, element, ack, off, hex;
    const struct json_field fields[] = {{"ack", &ack}, {"off", &off}, {"hash", &hex}};
    struct txn_hash hash;
    struct slice text;
    struct err err;
    int64_t cursor, offset;
    t->dead_read = t->dead_count;
    if (!json_validate(detail, &list, &err))
        die("log_transaction_acks_v2 asks for dead letters with something else than JSON: %s",
            err.text);
    for (struct json_iter it = json_iterate(list); json_next(&it, &element);) {
        if (!json_pick(element, fields, 3, &err) || !json_int64(ack, &cursor) ||
            !json_int64(off, &offset) || cursor < 0 || (size_t)cursor >= t->cursor_count ||
            !json_string(hex, request_arena(t->r), &text, &err) || text.n != 2 * TXN_HASH_SIZE ||
            !hex_decode(text, hash.bytes))
            die("log_transaction_acks_v2 asks for a dead letter that cannot be read");
        add_dead_letter(t, (size_t)cursor, offset, &hash);
    }
    read_dead_letters(t);
}

static size_t read_end(const struct transaction *t)
{
    return t->dead_count - t->dead_read > READ_MAX ? t->dead_read + READ_MAX : t->dead_count;
}

static void read_build(struct pg_job *job, struct pg_params *params)
{
    const struct transaction *t = TABLE_OWNER(job, struct transaction, pg.job);
    const struct txn_dead_letter *d = t->dead_letters + t->dead_read;
    size_t count = read_end(t) - t->dead_read;
    PG_ARRAY(params, PG_UUID, count, &d[i].letter.partition_id);
    PG_ARRAY(params, PG_TEXT, count, d[i].letter.group);
    PG_ARRAY(params, PG_INT8, count, d[i].letter.offset);
}

static void read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct transaction *t = TABLE_OWNER(job, struct transaction, pg.job);
    const PGresult *r = outcome->result;
    if (outcome->status != PG_DONE) {
        failed(t, outcome);
        return;
    }
    struct segment_iter segment = {0};
    for (int row = 0; row < PQntuples(r); row++) {
        size_t at = t->dead_read + (size_t)pg_get_int4(r, row, READ_ORDINAL) - 1;
        if (at < t->dead_count)
            dead_letter_read_next(&t->dead_letters[at].letter, t->w, request_arena(t->r), &segment,
                                  pg_get_bytes(r, row, READ_BLOB), pg_get_int8(r, row, READ_BASE));
    }
    t->dead_read = read_end(t);
    if (t->dead_read < t->dead_count)
        read_dead_letters(t);
    else
        run(t);
}

static void read_dead_letters(struct transaction *t)
{
    t->pg.reads = true;
    pg_call_run(&t->pg, &read_statement, read_build, read_done);
}

static void restored(struct pg_call *call, const struct pg_outcome *failure)
{
    struct transaction *t = TABLE_OWNER(call, struct transaction, pg);
    if (failure != NULL)
        failed(t, failure);
    else
        run(t);
}

static void group_pushes(struct transaction *t)
{
    t->groups = push_items_group(request_arena(t->r), t->pushes, t->push_count, &t->group_count);
    (void)push_conditions_derive(request_arena(t->r), t->pushes, t->push_count);
    t->segments = NULL;
    t->limit.demand.groups = t->groups;
    t->limit.demand.group_count = t->group_count;
}

static void arrange_pushes(struct transaction *t)
{
    push_items_spread(t->w, t->r, t->pushes, t->push_count);
    push_items_mark_repeats(request_arena(t->r), t->pushes, t->push_count);
    for (const struct push_item *item = t->pushes; item < t->pushes + t->push_count; item++)
        if (item->link == NULL && item->leader != NULL && item->leader->link != NULL)
            item->leader->link->stands_for_push = true;
    group_pushes(t);
}

void transaction_renew_id(struct transaction *t)
{
    t->id = uuid_v7();
    t->pg.unsettled = false;
}

static void run_without_duplicates(struct transaction *t)
{
    transaction_renew_id(t);
    group_pushes(t);
    run(t);
}

static void limit_enter(struct transaction *t, bool held)
{
    struct uuid *acked = arena_zarray(request_arena(t->r), t->cursor_count, sizeof *acked);
    for (size_t i = 0; i < t->cursor_count; i++)
        acked[i] = t->cursors[i]->partition_id;
    t->limited = true;
    t->limit.demand.acked = acked;
    t->limit.demand.acked_count = t->cursor_count;
    t->limit.r = t->r;
    t->limit.member.held = held;
    push_limit_enter(t->w->transaction_limiter, &t->limit);
}

/* Its queue is full or blocked. A second run is in no batch, and this worker may not have known of
 * the limit. */
static void run_later(struct transaction *t, enum batch_end end)
{
    if (end == BATCH_HELD)
        transaction_renew_id(t);
    if (!batch_member_end(&t->limit.member, t->limited ? end : BATCH_DONE) || !t->limited)
        limit_enter(t, end == BATCH_HELD);
}

/* A job that made a push a duplicate has started. */
static void run_with_keyed_pushes(struct transaction *t)
{
    (void)push_keys_release(t->pushes, t->push_count, PUSH_QUEUED);
    t->checks_keys = false;
    t->timers.count -= t->timers.pushed;
    t->timers.pushed = 0;
    arrange_pushes(t);
    push_delays_collect(request_arena(t->r), t->pushes, t->push_count, &t->timers);
    run_without_duplicates(t);
}

/* A pushed duplicate refuses the transaction. But while a partition is barred, the transaction
 * cannot commit, and another run tells whether it is a repeat or has lost. */
static void duplicates_marked(struct transaction *t)
{
    if (push_conditions_bar(request_arena(t->r), t->pushes, t->push_count) ||
        !transaction_refuse_repeat(t))
        run_without_duplicates(t);
}

static void conflict_checked(struct push_conflict_check *check, enum push_conflict_verdict verdict)
{
    struct transaction *t = TABLE_OWNER(check, struct transaction, conflict_check);
    if (verdict == CONFLICT_STANDS)
        transaction_refuse_conflict(t, check->conflicts);
    else if (verdict == CONFLICT_UNDECIDED)
        transaction_answer_timeout(t);
    else
        duplicates_marked(t);
}

static void check_conflict(struct transaction *t, struct slice detail)
{
    t->conflict_check =
        (struct push_conflict_check){.w = t->w,
                                     .conflicts = transaction_read_conflict(t, detail),
                                     .count = 1,
                                     .done = conflict_checked};
    push_conflict_check_start(&t->conflict_check, t->pg.job.deadline_ms);
}

static void run_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct transaction *t = TABLE_OWNER(job, struct transaction, pg.job);
    const PGresult *r = outcome->result;
    enum batch_end end = transaction_limit_end(t, outcome);
    t->pg.job.impatient = false;
    if (end != BATCH_DONE) {
        run_later(t, end);
        return;
    }
    batch_member_end(&t->limit.member, BATCH_DONE);
    if (outcome->status != PG_DONE) {
        failed(t, outcome);
        return;
    }
    if (!pg_is_null(r, 0, TXN_OUTCOME)) {
        transaction_committed(t, pg_get_bytes(r, 0, TXN_OUTCOME));
        return;
    }
    struct slice state = pg_get_bytes(r, 0, TXN_STATE), detail = pg_get_bytes(r, 0, TXN_DETAIL);
    if (slice_is(state, SQLSTATE_NEEDS_DEAD_LETTERS))
        need_dead_letters(t, detail);
    else if (slice_is(state, SQLSTATE_NEEDS_HASHES))
        ack_restore_start(t->w, t->r, &t->pg, detail, restored);
    else if (slice_is(state, SQLSTATE_KEYED_JOB_STARTED))
        run_with_keyed_pushes(t);
    else if (slice_is(state, SQLSTATE_CONFLICT))
        check_conflict(t, detail);
    else if (slice_is(state, SQLSTATE_DUPLICATE) && transaction_mark_duplicates(t, detail))
        duplicates_marked(t);
    else
        transaction_refused(t, state, pg_get_bytes(r, 0, TXN_ERROR), detail);
}

static void run(struct transaction *t)
{
    t->pg.reads = false;
    t->pg.job.impatient = t->limited && t->group_count > 0;
    pg_call_run(&t->pg, &transaction_statement, transaction_build, run_done);
}

static void limited_refuse(struct push_limit *limit, const struct push_refusal *refusal)
{
    push_refusal_answer(refusal, limit->r);
}

void transaction_limiter_start(struct worker *w)
{
    static const struct push_limit_kind kind = {.run = transaction_batch_run,
                                                .run_alone = run_alone,
                                                .max_kv_count = TXN_MAX_KV_OPS,
                                                .refuse = limited_refuse};
    w->transaction_limiter = push_limiter_new(w, w->transaction_lane, &kind);
}

enum batch_end transaction_limit_end(const struct transaction *t, const struct pg_outcome *outcome)
{
    const PGresult *r = outcome->result;
    if (outcome->status != PG_DONE)
        return t->pg.job.impatient && batch_is_blocked(&t->pg, outcome) ? BATCH_BLOCKED
                                                                        : BATCH_DONE;
    bool full = pg_is_null(r, 0, TXN_OUTCOME) &&
                slice_is(pg_get_bytes(r, 0, TXN_STATE), SQLSTATE_NEEDS_ROOM);
    return full ? BATCH_HELD : BATCH_DONE;
}

static void submit(struct transaction *t)
{
    push_delays_collect(request_arena(t->r), t->pushes, t->push_count, &t->timers);
    transaction_member_init(t);
    if (push_room_limited(t->w, &t->limit.demand) != NULL)
        limit_enter(t, false);
    else
        batcher_add(&batcher, t->w, &t->limit.member);
}

static void keys_claimed(void *owner)
{
    struct transaction *t = owner;
    for (size_t i = 0; i < t->push_count; i++)
        t->checks_keys |= push_key_is_held(&t->pushes[i]);
    arrange_pushes(t);
    submit(t);
}

static void gate_done(struct push_gate *gate, enum push_gate_result result)
{
    struct transaction *t = TABLE_OWNER(gate, struct transaction, gate);
    if (push_items_lack_key(t->w, t->r, t->pushes, t->push_count) ||
        timer_ops_lack_key(t->w, t->r, &t->timers))
        return;
    if (gate->unspread)
        arrange_pushes(t);
    if (transaction_refuse_misplaced(t))
        return;
    const struct push_keys keys = {.w = t->w,
                                   .r = t->r,
                                   .items = t->pushes,
                                   .count = t->push_count,
                                   .deadline_ms = t->pg.job.deadline_ms,
                                   .leaves_repeats = true,
                                   .committed = &t->committed,
                                   .done = keys_claimed,
                                   .owner = t};
    if (result == GATE_TIMEOUT)
        failed(t, &(struct pg_outcome){.status = PG_NOT_SENT, .text = GATE_TIMEOUT_TEXT});
    else if (t->push_count == 0 || !push_keys_claim(&keys))
        submit(t);
}

/* A transaction with an ack or a lease is a step of consuming, which happens for each message. */
static void open_audits(struct transaction *t)
{
    if (t->ack_count > 0 || t->names_leases)
        return;
    kv_audit_open(&t->kv, t->r, &t->pg);
    timer_ops_audit_open(&t->timers, t->r, &t->pg);
    transaction_audit_positions(t);
}

static void start(struct transaction *t)
{
    open_audits(t);
    arrange_pushes(t);
    for (size_t i = 0; i < t->cursor_count && t->w->settings.ack_registry; i++)
        recognise(t, t->cursors[i]);
    for (size_t i = 0; i < t->group_count; i++)
        push_gate_add(&t->gate, t->w, t->groups[i].queue, t->groups[i].partition);
    t->gate.stores |= t->push_count > 0 || timer_ops_schedule(&t->timers);
    push_gate_wait(&t->gate, t->w, t->r, t->pg.job.deadline_ms, gate_done);
}

static void links_read(struct push_links *links, enum push_links_result result,
                       const struct pg_outcome *outcome)
{
    struct transaction *t = TABLE_OWNER(links, struct transaction, links);
    if (result == LINKS_READ) {
        if (!storage_refuses(t->w, t->r))
            start(t);
    } else if (result == LINKS_NO_MEMORY) {
        request_answer_overloaded(t->r);
    } else if (result == LINKS_FAILED) {
        failed(t, outcome);
    } else {
        struct txn_refusal refusal = {.status = result == LINKS_TOO_LARGE ? 413 : 200};
        (void)snprintf(refusal.reason, sizeof refusal.reason, "%s",
                       result == LINKS_TOO_LARGE ? "payload_too_large" : links->reason);
        (void)err_set(&refusal.text, "operation %zu: %.200s", links->culprit, links->error.text);
        transaction_refuse(t, &refusal, (struct slice){0});
    }
}

/* True: the request was answered. */
static bool lacks_room(struct transaction *t)
{
    if (t->push_count > 0 || timer_ops_schedule(&t->timers))
        return storage_refuses(t->w, t->r);
    return t->kv.grows && storage_refuses_values(t->w, t->r, t->ack_count + t->positions.count > 0);
}

void transaction_handle(const struct route_call *c)
{
    struct worker *w = c->w;
    struct transaction *t = arena_zarray(request_arena(c->r), 1, sizeof *t);
    struct txn_refusal refusal = {0};
    t->w = w;
    t->r = c->r;
    t->id = uuid_v7();
    admission_call_init(t->r, &t->pg);
    if (!admission_dispatched_before(t->r))
        WORKER_COUNT(w, transactions, 1);
    if (!transaction_parse(t, &refusal)) {
        if (refusal.status == 429)
            request_answer_overloaded(c->r);
        else if (refusal.status != PUSH_BINARY_WAITS)
            transaction_refuse(t, &refusal, (struct slice){0});
    } else if (t->hopeless.text.p != NULL) {
        refusal = (struct txn_refusal){.status = 200, .reason = "ack_rejected"};
        (void)err_set(&refusal.text, "operation %zu: %.*s", t->hopeless.index,
                      SLICE_ARGS(t->hopeless.text));
        transaction_refuse(t, &refusal, (struct slice){0});
    } else if (t->entry_count + t->kv.count + t->timers.count + t->positions.count == 0) {
        transaction_committed(t, SLICE_LITERAL("{}"));
    } else if (request_input_accept(c->r) && !lacks_room(t)) {
        if (t->links.count > 0)
            push_links_read(&t->links, w, c->r, &t->pg, links_read);
        else
            start(t);
    }
}
