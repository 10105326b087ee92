/* DeleteMessage and its batch form: an ack, and one more statement for what the ack refuses. */
#include "worker/sqs/receive.h"

#include "wire/json_field.h"
#include "worker/ack/ack_call.h"
#include "worker/sqs/lease.h"
#include "worker/sqs/queue.h"

/* In the request's arena. */
struct deletion {
    struct sqs_batch batch;
    struct ack_call ack;
    struct sqs_lease *named; /* aligned with the ack's items */
};

struct late_deletion {
    struct deletion *deletion;
    struct sqs_leases leases;
    struct ack_item *refused[SQS_MAX_BATCH]; /* aligned with the leases */
};

/* In a standard queue, a handle that deletes nothing is no error. */
static void deletion_late_done(struct sqs_leases *leases, const struct pg_outcome *failure)
{
    struct late_deletion *late = TABLE_OWNER(leases, struct late_deletion, leases);
    for (size_t i = 0; i < leases->count; i++)
        if (leases->items[i].applied)
            late->refused[i]->error = ACK_NO_ERROR;
        else if (leases->queue->ordered)
            sqs_entry_expired(leases->items[i].entry);
    ack_call_observe(&late->deletion->ack);
    if (failure != NULL)
        admin_call_fail(&leases->admin, failure);
    else
        sqs_batch_answer(&late->deletion->batch, NULL);
}

static bool item_is_refused(const struct ack_item *item)
{
    return item->error == ACK_INVALID_LEASE || item->error == ACK_UNRESOLVABLE ||
           item->error == ACK_NO_CONSUMER;
}

static void deletion_try_late(struct deletion *d)
{
    struct late_deletion *late = arena_zarray(request_arena(d->ack.r), 1, sizeof *late);
    late->deletion = d;
    late->leases.done = deletion_late_done;
    for (size_t i = 0; i < d->ack.count; i++) {
        if (!item_is_refused(&d->ack.items[i]))
            continue;
        late->refused[late->leases.count] = &d->ack.items[i];
        late->leases.items[late->leases.count++] = d->named[i];
    }
    sqs_leases_complete(d->batch.call, &late->leases);
}

/* An outage fails the whole request, because clients repeat a request but not a failed entry. */
static void deletion_acked(struct ack_call *ack)
{
    struct deletion *d = TABLE_OWNER(ack, struct deletion, ack);
    size_t refused = 0, completed = 0;
    for (size_t i = 0; i < ack->count; i++) {
        refused += item_is_refused(&ack->items[i]);
        completed += ack->items[i].error == ACK_NO_ERROR;
    }
    bool settled = ack->outcome == ACK_CALL_DECIDED && refused + completed == ack->count;
    if (settled && refused > 0) {
        deletion_try_late(d);
        return;
    }
    if (ack->outcome == ACK_CALL_DECIDED)
        ack_call_observe(ack);
    if (settled)
        sqs_batch_answer(&d->batch, NULL);
    else
        admin_answer_unknown(ack->r);
}

static void deletion_add(struct deletion *d, struct sqs_entry *entry)
{
    struct json_value value;
    struct sqs_lease *named = &d->named[d->ack.count];
    if (!sqs_entry_pick(&d->batch, entry, &(struct json_field){"ReceiptHandle", &value}, 1) ||
        !sqs_entry_read_handle(d->batch.call, entry, value, &named->handle))
        return;
    named->entry = entry;
    d->ack.items[d->ack.count++] = (struct ack_item){.transaction_id = named->handle.transaction_id,
                                                     .lease_id = named->handle.lease,
                                                     .partition_id = named->handle.partition_id,
                                                     .status = ACK_COMPLETED,
                                                     .delay_ms = -1};
}

void sqs_delete_message(struct sqs_call *call)
{
    struct arena *arena = request_arena(call->r);
    struct deletion *d = arena_zarray(arena, 1, sizeof *d);
    if (!sqs_batch_read(call, &d->batch))
        return;
    d->named = arena_zarray(arena, d->batch.count, sizeof *d->named);
    d->ack = (struct ack_call){.w = call->w,
                               .r = call->r,
                               .consumer_group = SLICE_LITERAL(QUEUE_MODE_GROUP),
                               .items = arena_zarray(arena, d->batch.count, sizeof *d->ack.items),
                               .observes_later = true,
                               .done = deletion_acked};
    for (size_t i = 0; i < d->batch.count; i++)
        deletion_add(d, &d->batch.entries[i]);
    ack_call_start(&d->ack);
}
