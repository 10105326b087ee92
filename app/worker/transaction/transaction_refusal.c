/* The answers to a transaction that was rolled back, never begun, or whose outcome is unknown. */
#include "worker/transaction/transaction_answer.h"

#include "base/logger.h"
#include "pg/sqlstate.h"
#include "wire/json_write.h"
#include "worker/access/key_guard.h"
#include "worker/core/observe.h"
#include "worker/items/item_render.h"
#include "worker/transaction/transaction_rollback.h"

void transaction_answer_unknown(struct transaction *t)
{
    t->pg.unsettled = true; /* for the audit records of a merged transaction's member */
    request_answer_unavailable(t->r, "outcome_unknown",
                               "the transaction may or may not have been committed");
}

void transaction_answer_timeout(struct transaction *t)
{
    request_answer_unavailable(t->r, "timeout", "the database is not available; nothing was done");
}

void transaction_refuse(struct transaction *t)
{
    const struct txn_refusal *refusal = &t->result.refusal;
    struct buf body = {0};
    WORKER_COUNT(t->w, transactions_rolled_back, 1);
    struct err error = refusal->text;
    if (refusal->status == 200) /* clients know a rollback by how its error starts */
        (void)err_prefix(&error, "%s transaction rolled back",
                         strcmp(refusal->reason, "duplicate") == 0 ? "QDUP" : "QTXN");
    observe_failure(t->r, refusal->status, slice_of(error.text));
    BUF_PUT_LITERAL(&body, "{\"transactionId\":");
    json_write_uuid(&body, &t->attempt.id);
    BUF_PUT_LITERAL(&body, ",\"success\":false,\"reason\":");
    json_write_string(&body, slice_of(refusal->reason));
    BUF_PUT_LITERAL(&body, ",\"error\":");
    json_write_string(&body, slice_of(error.text));
    BUF_PUT_LITERAL(&body, ",\"results\":[]");
    if (refusal->precondition.n > 0) {
        struct kv_lost lost = kv_lost_read(refusal->precondition);
        lost.index += (int64_t)t->request.entry_count;
        BUF_PUT_LITERAL(&body, ",\"ok\":false");
        kv_lost_write(&lost, &body);
    }
    if (refusal->conflict != NULL) {
        buf_printf(&body, ",\"code\":\"%s\",\"failedIndex\":%zu", refusal->reason,
                   transaction_entry_of(t, push_conflict_item(refusal->conflict)));
        push_conflict_write(refusal->conflict, &body);
    }
    buf_putc(&body, '}');
    request_answer(t->r, refusal->status, NULL, (struct slice){0}, &body);
}

bool transaction_refuse_misplaced(struct transaction *t)
{
    struct txn_refusal *refusal = &t->result.refusal;
    const struct push_item *item =
        push_conditions_misplaced(t->request.pushes, t->request.push_count, &refusal->text);
    if (item == NULL)
        return false;
    refusal->status = 400;
    refusal->reason = "bad_request";
    (void)err_prefix(&refusal->text, "operation %zu", transaction_entry_of(t, item));
    transaction_refuse(t);
    return true;
}

void transaction_refuse_conflict(struct transaction *t, const struct push_conflict *conflict)
{
    struct txn_refusal *refusal = &t->result.refusal;
    *refusal = (struct txn_refusal){
        .status = 409, .reason = push_conflict_code(conflict), .conflict = conflict};
    push_conflict_text(conflict, &refusal->text);
    (void)err_prefix(&refusal->text, "operation %zu",
                     transaction_entry_of(t, push_conflict_item(conflict)));
    transaction_refuse(t);
}

void transaction_refuse_link(struct transaction *t, bool too_large)
{
    const struct push_links *links = &t->request.links;
    struct txn_refusal *refusal = &t->result.refusal;
    *refusal = (struct txn_refusal){.status = too_large ? 413 : 200,
                                    .reason = too_large ? "payload_too_large" : links->reason};
    (void)err_set(&refusal->text, "operation %zu: %.200s", links->culprit, links->error.text);
    transaction_refuse(t);
}

void transaction_answer_failure(struct transaction *t, const struct pg_outcome *outcome,
                                const char *reason)
{
    if (storage_failed(t->w, t->r, &t->pg, outcome))
        return;
    struct txn_refusal *refusal = &t->result.refusal;
    *refusal = (struct txn_refusal){.status = 200, .reason = reason};
    (void)err_set(&refusal->text, "%s", outcome->text);
    bool refused = outcome->status == PG_REFUSED;
    if (refused && memcmp(outcome->sqlstate, "22", 2) == 0) {
        bool large = strcmp(outcome->sqlstate, "22001") == 0;
        refusal->status = large ? 413 : 400;
        refusal->reason = large ? "payload_too_large" : "bad_request";
        transaction_refuse(t);
    } else if (refused && strcmp(outcome->sqlstate, SQLSTATE_SWITCHED_OFF) == 0) {
        struct slice code = {outcome->text, strcspn(outcome->text, ":")};
        refusal->status = 403; /* not for a client to wait for inside a transaction */
        refusal->reason = arena_cstr(request_arena(t->r), code);
        transaction_refuse(t);
    } else if (t->pg.unsettled) { /* any other error says nothing about the earlier try */
        transaction_answer_unknown(t);
    } else if (key_guard_refused_queue(outcome).p != nullptr) {
        key_guard_answer(t->r, key_guard_refused_queue(outcome));
    } else if (!refused) {
        transaction_answer_timeout(t);
    } else {
        logger_error("transaction", "failed: %s %s", outcome->sqlstate, outcome->text);
        transaction_refuse(t);
    }
}
