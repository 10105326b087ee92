/* The answers to a transaction that was rolled back, never begun, or whose outcome is unknown. */
#include "worker/transaction/transaction_answer.h"

#include "base/logger.h"
#include "pg/sqlstate.h"
#include "wire/json_write.h"
#include "worker/core/observe.h"
#include "worker/push/push_render.h"
#include "worker/transaction/transaction_rollback.h"

static void answer_unavailable(struct transaction *t, const char *code, const char *text)
{
    struct buf body = {0};
    buf_printf(&body, "{\"error\":\"%s: %s\",\"code\":\"%s\"}", code, text, code);
    request_answer(t->r, 503, NULL, SLICE_LITERAL("Retry-After: 1\r\n"), &body);
}

void transaction_answer_unknown(struct transaction *t)
{
    t->pg.unsettled = true; /* for the audit records of a merged transaction's member */
    answer_unavailable(t, "outcome_unknown", "the transaction may or may not have been committed");
}

void transaction_answer_timeout(struct transaction *t)
{
    answer_unavailable(t, "timeout", "the database is not available; nothing was done");
}

/* The lost precondition as kv_apply_v1 tells it: {index,op,ns,key,reason,version,value}. */
static void write_precondition(const struct transaction *t, struct slice detail, struct buf *body)
{
    struct json_value lost, index, reason, version, value;
    const struct json_field fields[] = {
        {"index", &index}, {"reason", &reason}, {"version", &version}, {"value", &value}};
    struct err err;
    int64_t at;
    if (!json_validate(detail, &lost, &err) || !json_pick(lost, fields, 4, &err) ||
        !json_int64(index, &at))
        die("kv_apply_v1 tells a lost precondition that cannot be read");
    BUF_PUT_LITERAL(body, ",\"ok\":false,\"failedIndex\":");
    buf_put_int(body, (int64_t)t->request.entry_count + at);
    BUF_PUT_LITERAL(body, ",\"kvReason\":");
    buf_put_slice(body, reason.raw);
    BUF_PUT_LITERAL(body, ",\"version\":");
    buf_put_slice(body, version.raw);
    BUF_PUT_LITERAL(body, ",\"value\":");
    buf_put_slice(body, value.raw);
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
    if (refusal->precondition.n > 0)
        write_precondition(t, refusal->precondition, &body);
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
    } else if (!refused) {
        transaction_answer_timeout(t);
    } else {
        logger_error("transaction", "failed: %s %s", outcome->sqlstate, outcome->text);
        transaction_refuse(t);
    }
}
