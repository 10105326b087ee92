/* Runs sqs_visibility_v1 or sqs_delete_late_v1, and wakes the queue's polls. The ack registry needs
 * no change, because PostgreSQL checks the lease of every entry that an ack takes from it. */
#include "worker/sqs/lease.h"

#include "wire/json_field.h"
#include "worker/admission/admission.h"
#include "worker/core/scope.h"
#include "worker/sqs/queue.h"
#include "worker/wait/wake.h"

#define LEASE_TYPES PG_TEXT, PG_UUID_ARRAY, PG_INT8_ARRAY, PG_TEXT_ARRAY
PG_STATEMENT(hide_statement, "sqs_visibility",
             "select ordinal, frees from queen.sqs_visibility_v1($1, $2, $3, $4, $5)", LEASE_TYPES,
             PG_INT4_ARRAY);
PG_STATEMENT(complete_statement, "sqs_delete_late",
             "select ordinal, frees from queen.sqs_delete_late_v1($1, $2, $3, $4, $5)", LEASE_TYPES,
             PG_BOOL);
enum { LEASE_ORDINAL, LEASE_FREES };

bool sqs_entry_read_handle(const struct sqs_call *call, struct sqs_entry *entry,
                           struct json_value value, struct sqs_handle *out)
{
    struct arena *arena = request_arena(call->r);
    struct slice text = {0};
    if (!json_field_string(value, "ReceiptHandle", arena, &text, &entry->fault.err))
        entry->fault.error = SQS_INVALID_PARAMETER_VALUE;
    else if (text.n == 0)
        sqs_fail(&entry->fault, SQS_MISSING_PARAMETER, "ReceiptHandle is required");
    else if (!sqs_handle_read(text, call->queue->stored, arena, out))
        sqs_fail(&entry->fault, SQS_RECEIPT_HANDLE_IS_INVALID,
                 "ReceiptHandle is not a receipt handle of this queue");
    else
        return true;
    entry->failed = true;
    return false;
}

void sqs_entry_expired(struct sqs_entry *entry)
{
    entry->failed = true;
    sqs_fail(&entry->fault, SQS_INVALID_PARAMETER_VALUE,
             "ReceiptHandle has expired: the message is no longer in flight under this handle");
}

static void leases_build(struct pg_job *job, struct pg_params *params)
{
    const struct sqs_leases *leases = TABLE_OWNER(job, struct sqs_leases, admin.pg.job);
    const struct sqs_lease *items = leases->items;
    pg_param_text(params, leases->queue->stored);
    PG_ARRAY(params, PG_UUID, leases->count, &items[i].handle.partition_id);
    PG_ARRAY(params, PG_INT8, leases->count, items[i].handle.offset);
    PG_ARRAY(params, PG_TEXT, leases->count, items[i].handle.lease);
    if (job->statement == &hide_statement)
        PG_ARRAY(params, PG_INT4, leases->count, items[i].seconds);
    else
        pg_param_bool(params, !leases->queue->ordered);
}

static void leases_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct sqs_leases *leases = TABLE_OWNER(job, struct sqs_leases, admin.pg.job);
    const struct slice none = {0};
    const PGresult *r = outcome->result;
    bool frees = leases->admin.pg.unsettled; /* a repeat does not see what the first try freed */
    for (int row = 0; outcome->status == PG_DONE && row < PQntuples(r); row++) {
        leases->items[pg_get_int4(r, row, LEASE_ORDINAL) - 1].applied = true;
        frees |= pg_get_bool(r, row, LEASE_FREES);
    }
    /* The ready boards keep the old end of the lease, so they must ask PostgreSQL. */
    if (frees)
        wake_send(leases->admin.w, table_hash(leases->queue->stored, none), 0,
                  table_hash(SLICE_LITERAL(QUEUE_MODE_GROUP), none));
    leases->done(leases, outcome->status == PG_DONE ? NULL : outcome);
}

static void leases_run(struct sqs_call *call, struct sqs_leases *leases,
                       const struct pg_statement *statement, enum work work)
{
    struct pg_call *pg = &leases->admin.pg;
    leases->admin.w = call->w;
    leases->admin.r = call->r;
    leases->queue = call->queue;
    work_call_init(call->w, work, pg, admission_deadline_ms(call->r));
    pg->frees = work == WORK_ACK;
    pg->job.scope = scope_text(scope_of(call->r));
    pg_call_run(pg, statement, leases_build, leases_done);
}

void sqs_leases_hide(struct sqs_call *call, struct sqs_leases *leases)
{
    leases_run(call, leases, &hide_statement, WORK_RENEWAL);
}

void sqs_leases_complete(struct sqs_call *call, struct sqs_leases *leases)
{
    leases_run(call, leases, &complete_statement, WORK_ACK);
}
