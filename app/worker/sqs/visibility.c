/* ChangeMessageVisibility and its batch form. */
#include "worker/sqs/receive.h"

#include "wire/json_field.h"
#include "worker/sqs/lease.h"

/* In the request's arena. */
struct visibility {
    struct sqs_batch batch;
    struct sqs_leases leases;
};

static bool visibility_read(struct sqs_batch *batch, struct sqs_entry *entry,
                            struct sqs_lease *lease)
{
    struct json_value handle, timeout;
    const struct json_field fields[] = {{"ReceiptHandle", &handle},
                                        {"VisibilityTimeout", &timeout}};
    int64_t seconds = -1;
    if (!sqs_entry_pick(batch, entry, JSON_FIELDS(fields)) ||
        !sqs_entry_read_handle(batch->call, entry, handle, &lease->handle))
        return false;
    if (!json_field_range(timeout, "VisibilityTimeout", 0, SQS_MAX_VISIBILITY_SECONDS, &seconds,
                          &entry->fault.err))
        entry->fault.error = SQS_INVALID_PARAMETER_VALUE;
    else if (seconds < 0)
        sqs_fail(&entry->fault, SQS_MISSING_PARAMETER, "VisibilityTimeout is required");
    else {
        lease->entry = entry;
        lease->seconds = (int32_t)seconds;
        return true;
    }
    entry->failed = true;
    return false;
}

static void visibility_done(struct sqs_leases *leases, const struct pg_outcome *failure)
{
    if (failure != NULL) {
        admin_call_fail(&leases->admin, failure);
        return;
    }
    for (size_t i = 0; i < leases->count; i++)
        if (!leases->items[i].applied)
            sqs_entry_expired(leases->items[i].entry);
    sqs_batch_answer(&TABLE_OWNER(leases, struct visibility, leases)->batch, NULL);
}

void sqs_change_message_visibility(struct sqs_call *call)
{
    struct visibility *v = arena_zarray(request_arena(call->r), 1, sizeof *v);
    struct sqs_leases *leases = &v->leases;
    if (!sqs_batch_read(call, &v->batch))
        return;
    for (size_t i = 0; i < v->batch.count; i++)
        if (visibility_read(&v->batch, &v->batch.entries[i], &leases->items[leases->count]))
            leases->count++;
    leases->done = visibility_done;
    if (leases->count > 0)
        sqs_leases_hide(call, leases);
    else
        sqs_batch_answer(&v->batch, NULL);
}
