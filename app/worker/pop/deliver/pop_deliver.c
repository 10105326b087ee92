/* Unpacks and decrypts the claimed segments for the caller. Each leased batch then enters the ack
 * registry and the lease index, and what cannot be read becomes a dead letter. */
#include "worker/pop/deliver/pop_deliver.h"

#include "base/clock.h"
#include "log/job_id.h"
#include "log/spread.h"
#include "log/txn_hash.h"
#include "shm/fifo.h"
#include "shm/lease_index.h"
#include "shm/registry.h"
#include "worker/core/group_activity.h"
#include "worker/core/observe.h"
#include "worker/pop/deliver/pop_cut.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/pop/deliver/pop_served.h"
#include "worker/pop/deliver/pop_unreadable.h"

enum { REGISTRY_MARGIN_MS = 10000 }; /* an entry outlives its lease by so long */

struct unpacking {
    const struct pop_call *call;
    const PGresult *r;
    bool undecryptable; /* err says why */
    struct err *err;
    size_t messages; /* handed over so far */
    struct uuid id;  /* of the partition, or of the first job of a run */
    struct pop_delivery delivery;
    struct buf plain;   /* a decrypted payload */
    struct pop_ids ids; /* of the partition's delivered messages */
    int64_t batch_end;
    int64_t first_shown, last_shown; /* the offsets that its client sees */
    bool cut;                        /* the batch ends before a repeated id */
    struct buf lost; /* struct pop_run of the partition's messages that cannot be read */
};

/* The attempt and the expired leases of the message at `offset`, from the array that
 * pop_expiries_v2 describes. */
static struct pop_delivery unpack_delivery(const struct unpacking *p, int row, int64_t offset)
{
    const struct pop_call *call = p->call;
    const PGresult *r = p->r;
    struct pop_delivery d = {.queue = scope_plain_name(pg_get_bytes(r, row, POP_QUEUE)),
                             .partition = partition_label(pg_get_bytes(r, row, POP_PARTITION)),
                             .group = call->attempt.target.group,
                             .attempt = pg_get_int4(r, row, POP_ATTEMPT)};
    if (!call->request->auto_ack)
        d.lease = pop_call_lease(call);
    if (!pg_is_null(r, row, POP_LAST_ERROR))
        d.last_error = pg_get_bytes(r, row, POP_LAST_ERROR);
    else if (!pg_is_null(r, row, POP_RETRY_ERROR))
        d.last_error = pg_get_bytes(r, row, POP_RETRY_ERROR);
    size_t known = pg_is_null(r, row, POP_EXPIRIES) ? 0 : pg_array_length(r, row, POP_EXPIRIES);
    for (size_t i = 1; i < known; i++)
        d.attempt -= pg_array_int(r, row, POP_EXPIRIES, i) < offset;
    if (known > 0 && pop_ids_count(&p->ids) == 1)
        d.expiries = pg_array_int(r, row, POP_EXPIRIES, 0);
    return d;
}

/* False: it cannot be decrypted. */
static bool unpack_message(struct unpacking *p, int row, const struct frame *frame, int64_t offset,
                           struct pop_message *message)
{
    struct payload payload;
    payload_open(frame, &payload);
    if (payload.encrypted || payload.content.n == 0) {
        buf_clear(&p->plain);
        if (!payload_write_json(p->call->w, &payload, &p->plain, p->err))
            return false;
        payload.content = buf_slice(&p->plain);
        payload.encrypted = false;
    }
    message->new_delivery = pop_ids_count(&p->ids) == 1 || !pg_is_null(p->r, row, POP_EXPIRIES);
    if (message->new_delivery)
        p->delivery = unpack_delivery(p, row, offset);
    message->first = p->messages == 0;
    message->id = frame->message_id;
    message->partition_id = job_id_offset(&p->id) < 0 ? p->id : job_id_make(&p->id, offset);
    message->transaction_id = frame->transaction_id;
    message->payload = &payload;
    p->call->caller->message(p->call->caller, message);
    message->payload = NULL;
    p->messages++;
    return true;
}

/* One claimed run of a segment: frames start .. start + take - 1. */
static void unpack_segment(struct unpacking *p, int row)
{
    struct worker *w = p->call->w;
    struct err err;
    int64_t start = pg_get_int4(p->r, row, POP_START), take = pg_get_int4(p->r, row, POP_TAKE);
    struct pop_message message = {.delivery = &p->delivery,
                                  .created_us = pg_get_time_us(p->r, row, POP_CREATED)};
    int64_t age_us = clock_wall_us() - message.created_us;
    if (age_us > 0) /* the server's clock may be ahead */
        WORKER_COUNT(w, pop_lag_ms, (uint64_t)(age_us / 1000 * take));
    int64_t base = pg_get_int8(p->r, row, POP_BASE);
    size_t origins =
        pg_is_null(p->r, row, POP_ORIGINS) ? 0 : pg_array_length(p->r, row, POP_ORIGINS);
    struct pop_run rest = {base + start, base + start + take - 1};
    struct uuid partition_id = pg_get_uuid(p->r, row, POP_PARTITION_ID);
    const struct observed_segment segment = {&partition_id, .offset = base};
    struct segment_iter it;
    if (!segment_open(w->unpacker, pop_row_blob(p->r, row), &it, &err)) {
        buf_put(&p->lost, &rest, sizeof rest);
        observe_damage(w, segment, err.text);
        return;
    }
    for (int64_t i = 0; i < start + take && !p->undecryptable; i++) {
        struct frame frame;
        if (!segment_next(&it, &frame)) {
            rest.from = base + (i > start ? i : start);
            buf_put(&p->lost, &rest, sizeof rest);
            observe_damage(w, segment, "it ends before its last message");
            return;
        }
        if (i < start)
            continue;
        if (!pop_ids_add(&p->ids, frame.transaction_id)) {
            p->cut = true;
            p->batch_end = base + i - 1;
            return;
        }
        message.offset =
            (size_t)i < origins ? pg_array_int(p->r, row, POP_ORIGINS, (size_t)i) : base + i;
        if (pop_ids_count(&p->ids) == 1)
            p->first_shown = message.offset;
        p->last_shown = message.offset;
        p->undecryptable = !unpack_message(p, row, &frame, base + i, &message);
    }
}

/* Unpacks the rows of the partition or run of jobs at `first`. Returns the row after them. */
static int unpack_batch(struct unpacking *p, int first, int last)
{
    p->id = pg_get_uuid(p->r, first, POP_PARTITION_ID);
    size_t leased = 0;
    int end = first;
    for (; end < last; end++) {
        struct uuid id = pg_get_uuid(p->r, end, POP_PARTITION_ID);
        if (!uuid_equal(&p->id, &id))
            break;
        leased += (size_t)pg_get_int4(p->r, end, POP_TAKE);
    }
    /* An ack names a job by its partitionId. */
    bool is_acked_by_id = !p->call->request->auto_ack && job_id_offset(&p->id) < 0;
    pop_ids_reset(&p->ids, is_acked_by_id ? leased : 0, &p->call->lease_id);
    buf_clear(&p->lost);
    p->batch_end = pg_get_int8(p->r, first, POP_BATCH_END);
    p->cut = false;
    for (int row = first; row < end && !p->cut; row++)
        unpack_segment(p, row);
    return end;
}

/* Enters the partition's batch in the ack registry, if it is leased and was delivered whole. Jobs
 * and retries are left out, because their acks do not move a cursor. */
static void pop_register(struct unpacking *p, int row)
{
    const struct pop_call *call = p->call;
    size_t count = pop_ids_count(&p->ids);
    if (p->lost.n > 0 || count == 0 || call->request->auto_ack || !call->w->settings.ack_registry ||
        job_id_offset(&p->id) >= 0 || !pg_is_null(p->r, row, POP_LAST_ERROR))
        return;
    const struct txn_hash *hashes = (const struct txn_hash *)(const void *)p->ids.hashes.p;
    struct uuid id = pg_get_uuid(p->r, row, POP_PARTITION_ID);
    int32_t conflated =
        pg_is_null(p->r, row, POP_CONFLATED) ? -1 : pg_get_int4(p->r, row, POP_CONFLATED);
    struct registry_batch batch = {
        .lease_id = call->lease_id,
        .batch_end = p->batch_end,
        .message_count = (uint32_t)count + (uint32_t)(conflated > 0 ? conflated : 0),
        .conflated = conflated,
        .fingerprint = txn_hash_fingerprint(hashes, count),
        .expires_mono_ms = clock_mono_ms() +
                           (uint64_t)pg_get_int4(p->r, row, POP_LEASE_SECONDS) * 1000u +
                           REGISTRY_MARGIN_MS,
        .queue = pop_row_queue(p->r, row),
        .single = call->attempt.target.batch == 1 && call->request->single &&
                  call->request->uses_board && pg_get_int4(p->r, row, POP_ATTEMPT) == 1 &&
                  pg_get_bytes(p->r, row, POP_BLOB).n < GRANT_MOST_BYTES,
    };
    if (!pg_is_null(p->r, row, POP_ORIGINS)) {
        batch.first_origin = p->first_shown;
        batch.origins_end = p->last_shown + 1;
    }
    for (size_t i = 0; i < count; i++)
        batch.offsets_checksum +=
            txn_hash_at(&hashes[i], batch.batch_end - (int64_t)(count - 1 - i));
    int64_t first = pg_get_int8(p->r, row, POP_BASE) + pg_get_int4(p->r, row, POP_START);
    bool consecutive = conflated < 0 && first + (int64_t)count - 1 == batch.batch_end;
    struct uuid key = scope_registry_key(call->request->scope, &id);
    registry_put(call->w->shm, &key, call->attempt.target.group, &batch,
                 consecutive ? buf_slice(&p->ids.hashes) : (struct slice){0});
}

/* The batch size to report as autopilot's choice. Only a search returns one. */
static int32_t chosen_batch(const struct unpacking *p, int row)
{
    if (!pg_is_null(p->r, row, POP_AUTO_BATCH))
        return pg_get_int4(p->r, row, POP_AUTO_BATCH);
    if (pop_row_is_job(p->r, row))
        return pg_is_null(p->r, row, POP_LAST_ERROR) ? pop_call_width(p->call) : 1;
    return p->messages > POP_AUTO_BATCH_MIN ? (int32_t)p->messages : POP_AUTO_BATCH_MIN;
}

static void note_autopilot(const struct unpacking *p, int row, struct pop_result *result)
{
    const struct pop_entry *at = &p->call->attempt.target;
    if (at->partitions > 0 && at->batch > 0 && !at->chose_partitions)
        return;
    if (slice_is(at->group, QUEUE_MODE_GROUP)) /* only a named group's answer has the field */
        return;
    result->chosen_batch = at->batch > 0 ? at->batch : chosen_batch(p, row);
    result->chosen_partitions = at->partitions > 0 ? at->partitions : 1;
    if (!pg_is_null(p->r, row, POP_AUTO_PARTITIONS))
        result->chosen_partitions = pg_get_int4(p->r, row, POP_AUTO_PARTITIONS);
}

static void note_delivered(const struct pop_call *call, const PGresult *r, int first, int last,
                           size_t messages)
{
    struct slice group = call->attempt.target.group;
    WORKER_COUNT(call->w, pop_messages, messages);
    group_activity_note_pop(call->w, pg_get_bytes(r, first, POP_QUEUE), group);
    if (call->request->auto_ack) {
        struct uuid id = pg_get_uuid(r, first, POP_PARTITION_ID);
        struct uuid partition = job_id_partition(&id);
        group_activity_note_ack(call->w, pop_row_queue(r, first), &partition, group);
    }
    if (call->caller->receipt == NULL)
        return;
    uint64_t lease_ms = (uint64_t)pg_get_int4(r, first, POP_LEASE_SECONDS) * 1000;
    *call->caller->receipt =
        (struct pop_receipt){.leases = pop_return_of_rows(call, r, first, last),
                             .stale_ms = loop_now_ms(call->w->loop) + lease_ms / 2};
}

ssize_t pop_deliver(const struct pop_call *call, const PGresult *r, int first, int last,
                    struct pop_result *result, struct buf *cuts, struct pop_fault *fault)
{
    struct unpacking p = {.call = call, .r = r, .err = &fault->err};
    struct buf leased = {0}; /* struct uuid of each partition */
    bool jobs = pop_row_is_job(r, first);
    for (int row = first; row < last;) {
        int begin = row;
        row = unpack_batch(&p, begin, last);
        struct uuid partition = job_id_partition(&p.id);
        if (begin == first || !jobs)
            buf_put(&leased, &partition, sizeof partition);
        if (p.undecryptable) {
            fault->queue = pg_get_bytes(r, begin, POP_QUEUE);
            break;
        }
        pop_register(&p, begin);
        if (p.cut)
            buf_put(cuts, &(struct pop_cut){p.id, p.batch_end, begin}, sizeof(struct pop_cut));
        result->partitions += pop_ids_count(&p.ids) > 0;
        if (p.lost.n > 0)
            pop_unreadable_send(call, r, begin, &p.lost, pop_ids_count(&p.ids) == 0);
    }
    if (jobs)
        result->partitions = p.messages;
    result->batch_in_vain = jobs && call->attempt.target.lacks_partitions;
    note_autopilot(&p, first, result);
    if (!call->request->single)
        pop_served_note(call, pg_get_bytes(r, first, POP_QUEUE));
    if (!pop_call_auto_commits(call) && !p.undecryptable)
        lease_index_put(call->w->shm, lease_index_key(pop_call_lease(call), call->request->scope),
                        call->attempt.target.group, buf_slice(&leased));
    if (!p.undecryptable && p.messages > 0)
        note_delivered(call, r, first, last, p.messages);
    buf_free(&leased);
    buf_free(&p.plain);
    pop_ids_free(&p.ids);
    buf_free(&p.lost);
    return p.undecryptable ? -1 : (ssize_t)p.messages;
}
