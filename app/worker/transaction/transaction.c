/* The life of a transaction. Every change of its state is in this file, and resume() has the order
 * of the steps. A step that has nothing to do is passed at once, and a step that fails answers the
 * request.
 *
 * All its operations are one statement, which commits or rolls back as a whole. An attempt is that
 * statement as the worker has prepared it. It may be sent several times, and each is a try.
 *
 *                                                                       no room, or split
 *                                                                       .---------------.
 *                                                                       v               |
 *   NEW -> JUDGING -> READING_LINKS -> AT_GATE -> CLAIMING_KEYS ---> QUEUED -------> RUNNING
 *                                                                                     |   ^
 *                                                                                     v   |
 *                                                                                    AMENDING
 * States
 *
 *   NEW            The body is parsed. A bad one, an ack that cannot be right or a full disk ends
 *                  the transaction here, and an empty one succeeds.
 *   JUDGING        The partition ids of its acks and links are checked against grants (id_guard.h).
 *   READING_LINKS  SQL reads the messages that its links copy (push_link.c).
 *   AT_GATE        It waits until the spooled messages of its partitions are in the log, and the
 *                  worker knows which queues are encrypted or spread (push_gate.c). A transaction
 *                  is never spooled itself.
 *   CLAIMING_KEYS  SQL claims the unique keys of its pushes (push_key.c).
 *   QUEUED         It is in a batcher. With a queue that has maxSize, that is the limiter's, which
 *                  refuses it if the queue has no room (push_limit.h). It stays QUEUED while a
 *                  merged transaction runs for it.
 *   RUNNING        An attempt is under way. The table `rules` says what its outcome leads to.
 *                  Before a duplicate or a refused ack is answered, SQL may look for its cause.
 *   AMENDING       An attempt has rolled back, and the worker reads what the next one needs.
 *
 * Merging
 *
 * Independent transactions that are queued together become one merged transaction, whose life
 * begins at RUNNING (transaction_merge.h). If it commits, each member gets its own answer. If it
 * rolls back, the members are queued again, and the one at fault runs alone. So a rollback is
 * reported only to a transaction that ran alone.
 *
 * Running again
 *
 * Another attempt follows only one that has certainly stored nothing. These are the causes, and
 * what bounds each. The request's deadline bounds them all.
 *
 *   dead letters  SQL needs the messages that it is to file. Each round adds at least one, and the
 *                 earlier ones stay.
 *   hashes        An ack or a position needs hashes that were purged. Each round restores some,
 *                 and SQL searches only a limited range around each cursor.
 *   duplicates    The target has a link's id, or a conditional push repeats a stored one. Each
 *                 round leaves out at least one more item, or extends a link's id, which happens
 *                 once (push_link_id.c). A pushed duplicate is refused in the end.
 *   keyed job     The job that made a push a duplicate has started, so the push is stored. This
 *                 happens once, because the next attempt checks no keys.
 *   no room       A queue with maxSize is full, or the attempt has met a lock. The limiter decides
 *                 when it runs again, and refuses it shortly before the deadline at the latest.
 *   split         Its merged transaction has failed. After two of those at most, it runs alone.
 *
 * An unknown outcome
 *
 * If an answer is lost, pg/call.h tries the same attempt again, as it does after a deadlock. SQL
 * records each commit under the attempt's id, and answers a retry from that record. It records the
 * rollback of a retry too, so that the lost try cannot commit later. The next attempt therefore
 * needs a new id. A rollback for dead letters or hashes is not recorded, so the next attempt keeps
 * the id, and only one of the two can commit. If the outcome is still unknown at the deadline, the
 * client gets 503 outcome_unknown, and so do all members of a merged transaction. */
#include "worker/transaction/transaction.h"

#include "fcgi/request_input.h"
#include "pg/result.h"
#include "pg/sqlstate.h"
#include "worker/access/id_guard.h"
#include "worker/ack/ack_restore.h"
#include "worker/admission/admission.h"
#include "worker/admission/message_rate.h"
#include "worker/append/push_prepare.h"
#include "worker/kv/kv_audit.h"
#include "worker/items/item_params.h"
#include "worker/items/item_render.h"
#include "worker/transaction/transaction_answer.h"
#include "worker/transaction/transaction_attempt.h"
#include "worker/transaction/transaction_build.h"
#include "worker/transaction/transaction_merge.h"
#include "worker/transaction/transaction_parse.h"
#include "worker/transaction/transaction_rollback.h"

enum action {
    /* These end the transaction. */
    ANSWER_COMMIT,
    REFUSE,
    REFUSE_ACK,
    REFUSE_PRECONDITION,
    REFUSE_SCOPE,
    FAIL, /* the statement has raised an error, or got no answer */
    /* These may lead to another attempt. */
    READ_DEAD_LETTERS,
    RESTORE_HASHES,
    DROP_DUPLICATES,
    CHECK_CONFLICT,
    RELEASE_KEYS,
    WAIT_FOR_ROOM,
};

/* What each SQLSTATE of the statement leads to, and the reason that a refusal gives. */
static const struct rule {
    const char *sqlstate;
    enum action action;
    const char *reason;
} rules[] = {
    {SQLSTATE_MISALIGNED, FAIL, "misaligned"},
    {SQLSTATE_KV_PRECONDITION, REFUSE_PRECONDITION, "kv_precondition"},
    {SQLSTATE_SCOPE_DENIED, REFUSE_SCOPE, "bad_request"},
    {SQLSTATE_DUPLICATE, DROP_DUPLICATES, "duplicate"},
    {SQLSTATE_ACK_REFUSED, REFUSE_ACK, "rejected_ack"},
    {SQLSTATE_NEEDS_DEAD_LETTERS, READ_DEAD_LETTERS, NULL},
    {SQLSTATE_POSITION_QUEUE_MISSING, REFUSE, "queue_not_found"},
    {SQLSTATE_LEASE_LOST, REFUSE, "rejected_ack"},
    {SQLSTATE_NEEDS_HASHES, RESTORE_HASHES, NULL},
    {SQLSTATE_NEEDS_ROOM, WAIT_FOR_ROOM, NULL},
    {SQLSTATE_KEYED_JOB_STARTED, RELEASE_KEYS, NULL},
    {SQLSTATE_CONFLICT, CHECK_CONFLICT, NULL},
};

/* SQL returns the code of a rollback in a column, and raises any other. A code without a row in
 * `rules` is an error of the database, whichever way it came. */
static struct rule rule_of(const struct pg_outcome *outcome)
{
    const PGresult *r = outcome->result;
    bool failed = outcome->status != PG_DONE;
    if (!failed && !pg_is_null(r, 0, TXN_OUTCOME))
        return (struct rule){.action = ANSWER_COMMIT};
    struct slice code = failed ? slice_of(outcome->sqlstate) : pg_get_bytes(r, 0, TXN_STATE);
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++)
        if (slice_is(code, rules[i].sqlstate) && failed == (rules[i].action == FAIL))
            return rules[i];
    return (struct rule){.action = failed ? FAIL : REFUSE, .reason = "db_error"};
}

static void resume(struct transaction *t);
static void run(struct transaction *t);

static void fail(struct transaction *t, const struct pg_outcome *outcome)
{
    transaction_answer_failure(t, outcome, rule_of(outcome).reason);
}

/* Before the first attempt */

static void on_links_read(struct push_links *links, enum push_links_result result,
                          const struct pg_outcome *outcome)
{
    struct transaction *t = TABLE_OWNER(links, struct transaction, request.links);
    if (result == LINKS_NO_MEMORY)
        request_answer_overloaded(t->r);
    else if (result == LINKS_FAILED)
        fail(t, outcome);
    else if (result != LINKS_READ)
        transaction_refuse_link(t, result == LINKS_TOO_LARGE);
    else if (!storage_refuses(t->w, t->r))
        resume(t);
}

static void on_judged(struct id_guard *guard, void *owner, bool allowed)
{
    if (allowed)
        resume(owner);
    else
        id_guard_refuse(guard);
}

static void judge_ids(struct transaction *t)
{
    const struct txn_request *req = &t->request;
    t->state = TXN_JUDGING;
    if (!scope_judges_ids(scope_of(t->r)) || req->cursor_count + req->links.count == 0) {
        resume(t);
        return;
    }
    struct id_guard *guard = id_guard_new(t->w, t->r, t, on_judged);
    for (size_t i = 0; i < req->cursor_count; i++)
        id_guard_add(guard, &req->cursors[i]->partition_id, grant_name(req->cursors[i]->group));
    for (size_t i = 0; i < req->push_count; i++)
        if (req->pushes[i].link != NULL && req->pushes[i].link->queue.n == 0)
            id_guard_add(guard, &req->pushes[i].link->partition_id, (struct grant_pattern){0});
    id_guard_start(guard);
}

static void read_links(struct transaction *t)
{
    t->state = TXN_READING_LINKS;
    if (t->request.links.count > 0)
        push_links_read(&t->request.links, t->w, t->r, &t->pg, on_links_read);
    else
        resume(t);
}

/* A transaction with an ack or a lease is a step of consuming, which happens for each message. */
static void open_audits(struct transaction *t)
{
    if (t->request.ack_count > 0 || t->request.names_leases)
        return;
    kv_audit_open(&t->request.kv, t->r, &t->pg);
    timer_ops_audit_open(&t->request.timers, t->r, &t->pg);
    transaction_audit_positions(t);
}

static void on_gate_passed(struct push_gate *gate, enum push_gate_result result)
{
    struct transaction *t = TABLE_OWNER(gate, struct transaction, gate);
    if (push_items_refuse(t->w, t->r, t->request.pushes, t->request.push_count) ||
        timer_ops_refuse(t->w, t->r, &t->request.timers))
        return;
    if (gate->unspread)
        transaction_arrange(t);
    if (transaction_refuse_misplaced(t))
        return;
    if (result == GATE_TIMEOUT)
        fail(t, &(struct pg_outcome){.status = PG_NOT_SENT, .text = GATE_TIMEOUT_TEXT});
    else
        resume(t);
}

static void wait_at_gate(struct transaction *t)
{
    t->state = TXN_AT_GATE;
    for (size_t i = 0; i < t->attempt.group_count; i++)
        push_gate_add(&t->gate, t->w, t->attempt.groups[i].queue, t->attempt.groups[i].partition);
    t->gate.stores |= t->request.push_count > 0 || timer_ops_schedule(&t->request.timers);
    push_gate_wait(&t->gate, t->w, t->r, t->pg.job.deadline_ms, on_gate_passed);
}

static void on_keys_claimed(void *owner)
{
    struct transaction *t = owner;
    for (size_t i = 0; i < t->request.push_count; i++)
        t->attempt.checks_keys |= push_key_is_held(&t->request.pushes[i]);
    transaction_arrange(t);
    resume(t);
}

static void claim_keys(struct transaction *t)
{
    const struct push_keys keys = {.w = t->w,
                                   .r = t->r,
                                   .items = t->request.pushes,
                                   .count = t->request.push_count,
                                   .deadline_ms = t->pg.job.deadline_ms,
                                   .leaves_repeats = true,
                                   .committed = &t->result.committed,
                                   .done = on_keys_claimed,
                                   .owner = t};
    t->state = TXN_CLAIMING_KEYS;
    enum push_keys_result result = keys.count == 0 ? KEYS_NONE : push_keys_claim(&keys);
    if (result == KEYS_MISPLACED)
        request_input_refuse(t->r, KEYS_MISPLACED_TEXT);
    else if (result == KEYS_NONE)
        resume(t);
}

/* Waiting for an attempt */

static void on_turn(struct batch_member *member)
{
    resume(transaction_of_member(member));
}

static void on_turn_together(struct batch *batch)
{
    run(transaction_merge(batch));
}

static void on_limit_refused(struct push_limit *limit, const struct push_refusal *refusal)
{
    push_refusal_answer(refusal, limit->r);
}

/* Transactions with a limit have their own, so that a full queue does not split these batches. */
static struct batcher batcher = {
    .run = on_turn_together, .run_alone = on_turn, .max_kv_count = TXN_MAX_KV_OPS};

void transaction_limiter_start(struct worker *w)
{
    static const struct push_limit_kind kind = {.run = on_turn_together,
                                                .run_alone = on_turn,
                                                .max_kv_count = TXN_MAX_KV_OPS,
                                                .refuse = on_limit_refused};
    w->transaction_limiter = push_limiter_new(w, w->transaction_lane, &kind);
}

static void enter_limiter(struct transaction *t, bool held)
{
    struct uuid *acked = arena_zarray(request_arena(t->r), t->request.cursor_count, sizeof *acked);
    for (size_t i = 0; i < t->request.cursor_count; i++)
        acked[i] = t->request.cursors[i]->partition_id;
    t->attempt.limited = true;
    t->limit.demand.acked = acked;
    t->limit.demand.acked_count = t->request.cursor_count;
    t->limit.r = t->r;
    t->limit.member.held = held;
    push_limit_enter(t->w->transaction_limiter, &t->limit);
}

static void enqueue(struct transaction *t)
{
    struct txn_request *req = &t->request;
    t->state = TXN_QUEUED;
    push_delays_collect(request_arena(t->r), req->pushes, req->push_count, &req->timers);
    transaction_member_init(t);
    if (push_room_limited(t->w, &t->limit.demand) != NULL)
        enter_limiter(t, false);
    else
        batcher_add(&batcher, t->w, &t->limit.member);
}

/* Its queue is full or blocked. Its batch puts it back in the limiter, unless it has left the batch
 * after an earlier attempt, or this worker did not know of the limit. */
static void enqueue_again(struct transaction *t, enum batch_end end)
{
    bool limited = t->attempt.limited;
    t->state = TXN_QUEUED;
    if (end == BATCH_HELD)
        transaction_renew_id(t);
    if (!batch_member_end(&t->limit.member, limited ? end : BATCH_DONE) || !limited)
        enter_limiter(t, end == BATCH_HELD);
}

/* What an attempt means for the limiter. Unless that is BATCH_DONE, it has stored nothing. */
static enum batch_end limit_end(const struct transaction *t, const struct pg_outcome *outcome,
                                enum action action)
{
    if (action == FAIL && t->pg.job.impatient && batch_is_blocked(&t->pg, outcome))
        return BATCH_BLOCKED;
    return action == WAIT_FOR_ROOM ? BATCH_HELD : BATCH_DONE;
}

/* Between two attempts */

static void on_merged_ran(struct pg_job *job, const struct pg_outcome *outcome);

static void on_letters_read(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct transaction *t = TABLE_OWNER(job, struct transaction, pg.job);
    if (outcome->status != PG_DONE)
        fail(t, outcome);
    else if (transaction_letters_take(t, outcome->result))
        resume(t);
    else
        pg_call_run(&t->pg, &transaction_letters_statement, transaction_letters_build,
                    on_letters_read);
}

static void read_dead_letters(struct transaction *t, struct slice detail)
{
    t->state = TXN_AMENDING;
    transaction_letters_add(t, detail);
    t->pg.reads = true;
    pg_call_run(&t->pg, &transaction_letters_statement, transaction_letters_build, on_letters_read);
}

static void on_restored(struct pg_call *call, const struct pg_outcome *failure)
{
    struct transaction *t = TABLE_OWNER(call, struct transaction, pg);
    if (failure == NULL)
        resume(t);
    else if (t->batch != NULL)
        on_merged_ran(&call->job, failure);
    else
        fail(t, failure);
}

static void restore_hashes(struct transaction *t, struct slice gaps)
{
    t->state = TXN_AMENDING;
    ack_restore_start(t->w, t->r, &t->pg, gaps, on_restored);
}

/* A pushed duplicate refuses the transaction. But if it bars the conditional pushes to other
 * partitions (append/README.md), another attempt must first tell whether those are repeats too or
 * have a conflict. That attempt cannot commit. */
static void drop_duplicates(struct transaction *t)
{
    if (push_conditions_bar(request_arena(t->r), t->request.pushes, t->request.push_count) ||
        !transaction_blame_repeat(t)) {
        transaction_drop_duplicates(t);
        run(t);
    } else {
        transaction_diagnose(t);
    }
}

static void on_links_settled(struct push_links *links, enum push_links_result result,
                             const struct pg_outcome *outcome)
{
    struct transaction *t = TABLE_OWNER(links, struct transaction, request.links);
    transaction_renew_id(t);
    if (result == LINKS_FAILED) {
        fail(t, outcome);
        return;
    }
    transaction_arrange(t);
    drop_duplicates(t);
}

static void settle_duplicates(struct transaction *t)
{
    t->state = TXN_AMENDING;
    if (!push_links_settle(&t->request.links, on_links_settled))
        drop_duplicates(t);
}

static void on_conflict_checked(struct push_conflict_check *check,
                                enum push_conflict_verdict verdict)
{
    struct transaction *t = TABLE_OWNER(check, struct transaction, conflict_check);
    if (verdict == CONFLICT_STANDS)
        transaction_refuse_conflict(t, check->conflicts);
    else if (verdict == CONFLICT_UNDECIDED)
        transaction_answer_timeout(t);
    else
        settle_duplicates(t);
}

static void check_conflict(struct transaction *t, struct slice detail)
{
    struct push_conflict *conflict = transaction_read_conflict(t, detail);
    t->state = TXN_AMENDING;
    t->conflict_check = (struct push_conflict_check){
        .w = t->w, .conflicts = conflict, .count = 1, .done = on_conflict_checked};
    push_conflict_check_start(&t->conflict_check, t->pg.job.deadline_ms);
}

/* An attempt */

static void on_rolled_back(struct transaction *t, struct rule rule, const PGresult *r)
{
    struct slice error = pg_get_bytes(r, 0, TXN_ERROR), detail = pg_get_bytes(r, 0, TXN_DETAIL);
    t->result.refusal = (struct txn_refusal){.status = 200, .reason = rule.reason};
    if (rule.action == READ_DEAD_LETTERS) {
        read_dead_letters(t, detail);
    } else if (rule.action == RESTORE_HASHES) {
        restore_hashes(t, detail);
    } else if (rule.action == CHECK_CONFLICT) {
        check_conflict(t, detail);
    } else if (rule.action == RELEASE_KEYS) {
        transaction_release_keys(t);
        run(t);
    } else if (rule.action == DROP_DUPLICATES && transaction_mark_duplicates(t, detail)) {
        settle_duplicates(t);
    } else if (rule.action == DROP_DUPLICATES) {
        transaction_blame_duplicate(t, detail);
        transaction_diagnose(t);
    } else if (rule.action == REFUSE_ACK) {
        transaction_blame_ack(t, error, detail);
        transaction_diagnose(t);
    } else {
        (void)err_set(&t->result.refusal.text, "%.*s", SLICE_ARGS(error));
        if (rule.action == REFUSE_PRECONDITION)
            t->result.refusal.precondition = detail;
        if (rule.action == REFUSE_SCOPE) {
            t->result.refusal.status = 403;
            request_set_code(t->r, SCOPE_DENIED);
        }
        transaction_refuse(t);
    }
}

static void on_ran(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct transaction *t = TABLE_OWNER(job, struct transaction, pg.job);
    struct rule rule = rule_of(outcome);
    enum batch_end end = limit_end(t, outcome, rule.action);
    t->pg.job.impatient = false;
    if (end != BATCH_DONE) {
        enqueue_again(t, end);
        return;
    }
    batch_member_end(&t->limit.member, BATCH_DONE);
    if (rule.action == ANSWER_COMMIT)
        transaction_committed(t, pg_get_bytes(outcome->result, 0, TXN_OUTCOME));
    else if (rule.action == FAIL)
        fail(t, outcome);
    else
        on_rolled_back(t, rule, outcome->result);
}

static void on_merged_ran(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct transaction *merged = TABLE_OWNER(job, struct transaction, pg.job);
    struct batch *batch = merged->batch;
    const PGresult *r = outcome->result;
    enum action action = rule_of(outcome).action;
    enum batch_end end = merged->attempt.limited ? limit_end(merged, outcome, action) : BATCH_DONE;
    if (end != BATCH_DONE) {
        batch_end(batch, end, NULL);
    } else if (action == ANSWER_COMMIT) {
        transaction_committed(merged, pg_get_bytes(r, 0, TXN_OUTCOME));
        batch_end(batch, BATCH_DONE, NULL);
    } else if (action == RESTORE_HASHES) {
        restore_hashes(merged, pg_get_bytes(r, 0, TXN_DETAIL));
    } else if (action != FAIL) {
        /* A refused retry is recorded, so an earlier try can no longer commit. */
        batch_end(batch, BATCH_SPLIT, transaction_culprit(merged, pg_get_bytes(r, 0, TXN_DETAIL)));
    } else if (!merged->pg.unsettled) {
        batch_end(batch, BATCH_SPLIT, NULL);
    } else {
        for (size_t i = 0; i < batch->count; i++)
            transaction_answer_unknown(transaction_of_member(batch->members[i]));
        batch_end(batch, BATCH_DONE, NULL);
    }
}

/* An impatient attempt soon gives up on a lock, so that it does not hold up other transactions. */
static void run(struct transaction *t)
{
    bool merged = t->batch != NULL;
    t->state = TXN_RUNNING;
    t->pg.reads = false;
    t->pg.job.impatient = merged || (t->attempt.limited && t->attempt.group_count > 0);
    pg_call_run(&t->pg, &transaction_statement, transaction_build, merged ? on_merged_ran : on_ran);
}

/* The state machine */

/* The step of the transaction's state has ended. Starts the next one. */
static void resume(struct transaction *t)
{
    switch (t->state) {
    case TXN_NEW:
        judge_ids(t);
        break;
    case TXN_JUDGING:
        read_links(t);
        break;
    case TXN_READING_LINKS:
        open_audits(t);
        transaction_arrange(t);
        transaction_recognise_acks(t);
        wait_at_gate(t);
        break;
    case TXN_AT_GATE:
        claim_keys(t);
        break;
    case TXN_CLAIMING_KEYS:
        enqueue(t);
        break;
    case TXN_QUEUED:
    case TXN_AMENDING:
        run(t);
        break;
    case TXN_RUNNING:
        die("a transaction is resumed during its attempt");
    }
}

/* True: the request was answered. */
static bool lacks_storage(struct transaction *t)
{
    const struct txn_request *req = &t->request;
    if (req->push_count > 0 || timer_ops_schedule(&req->timers))
        return storage_refuses(t->w, t->r);
    return req->kv.grows &&
           storage_refuses_values(t->w, t->r, req->ack_count + req->positions.count > 0);
}

/* True: the request was answered. Delayed items are not among the timers yet. */
static bool exceeds_rate(struct transaction *t)
{
    const struct txn_request *req = &t->request;
    return message_rate_refuses(t->w, t->r, req->push_count + timer_ops_messages(&req->timers));
}

void transaction_handle(const struct route_call *c)
{
    struct transaction *t = arena_zarray(request_arena(c->r), 1, sizeof *t);
    struct txn_request *req = &t->request;
    t->w = c->w;
    t->r = c->r;
    t->attempt.id = uuid_v7();
    admission_call_init(t->r, &t->pg);
    if (!admission_dispatched_before(t->r))
        WORKER_COUNT(t->w, transactions, 1);
    struct txn_refusal refusal = {}; /* not in the arena, which admission may free */
    if (!transaction_parse(t->w, t->r, req, &refusal)) {
        if (refusal.status == PUSH_BINARY_WAITS)
            return;
        t->result.refusal = refusal;
        if (refusal.status == 429)
            request_answer_overloaded(t->r);
        else
            transaction_refuse(t);
    } else if (transaction_operation_count(req) == 0) {
        transaction_committed(t, SLICE_LITERAL("{}"));
    } else if (request_input_accept(t->r) && !lacks_storage(t) && !exceeds_rate(t)) {
        resume(t);
    }
}
