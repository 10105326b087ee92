/* A pop's answer: unpacks the claimed segments, splices the payload bytes into the JSON, and
 * remembers each leased batch in the ack registry. */
#include "worker/pop/pop_render.h"

#include "base/clock.h"
#include "base/logger.h"
#include "fcgi/request_input.h"
#include "log/job_id.h"
#include "log/spread.h"
#include "log/txn_hash.h"
#include "shm/fifo.h"
#include "shm/lease_index.h"
#include "shm/registry.h"
#include "wire/json_write.h"
#include "worker/core/payload.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_unreadable.h"

#include <stdlib.h>

enum {
    REGISTRY_MARGIN_MS = 10000,  /* seed "Ack internals": lease length plus 10 seconds */
    POP_AUTOPILOT_WAIT_MS = 100, /* data-plane detail, section 3.7 */
};

struct pop_rendering {
    struct pop_call *call;
    const PGresult *r;
    struct buf *body;
    bool undecryptable; /* err says why */
    struct err *err;
    size_t messages;   /* written so far */
    struct uuid id;    /* of the partition, or of the first job of a run */
    struct buf tail;   /* the end of a message, which a first delivery shares with its run */
    struct buf hashes; /* struct txn_hash of the partition's delivered messages */
    struct buf sorted; /* the same, for their fingerprint */
    struct buf lost;   /* struct pop_run of the partition's messages that cannot be read */
};

/* See pop_expiries_v1. */
static void pop_render_attempt(struct pop_rendering *p, int row, int64_t offset)
{
    size_t known =
        pg_is_null(p->r, row, POP_EXPIRIES) ? 0 : pg_array_length(p->r, row, POP_EXPIRIES);
    int32_t attempt = pg_get_int4(p->r, row, POP_ATTEMPT);
    for (size_t i = 1; i < known; i++)
        attempt -= pg_array_int(p->r, row, POP_EXPIRIES, i) < offset;
    BUF_PUT_LITERAL(&p->tail, ",\"deliveryAttempt\":");
    buf_put_int(&p->tail, attempt);
    if (known > 0 && p->hashes.n == 0 && pg_array_int(p->r, row, POP_EXPIRIES, 0) > 0) {
        BUF_PUT_LITERAL(&p->tail, ",\"leaseExpiries\":");
        buf_put_int(&p->tail, pg_array_int(p->r, row, POP_EXPIRIES, 0));
    }
}

static void pop_render_tail(struct pop_rendering *p, int row, int64_t offset)
{
    const struct pop_call *call = p->call;
    struct buf *tail = &p->tail;
    buf_clear(tail);
    BUF_PUT_LITERAL(tail, ",\"partition\":");
    json_write_string(tail, partition_label(pg_get_bytes(p->r, row, POP_PARTITION)));
    BUF_PUT_LITERAL(tail, ",\"leaseId\":\"");
    if (!call->auto_ack && !call->commits_late)
        buf_put(tail, call->lease_text, UUID_TEXT_SIZE);
    BUF_PUT_LITERAL(tail, "\",\"consumerGroup\":");
    json_write_string(tail, call->group);
    pop_render_attempt(p, row, offset);
    if (!pg_is_null(p->r, row, POP_LAST_ERROR) && pg_get_bytes(p->r, row, POP_LAST_ERROR).n > 0) {
        BUF_PUT_LITERAL(tail, ",\"lastError\":");
        json_write_string(tail, pg_get_bytes(p->r, row, POP_LAST_ERROR));
    }
    BUF_PUT_LITERAL(tail, ",\"queue\":");
    json_write_string(tail, scope_plain_name(pg_get_bytes(p->r, row, POP_QUEUE)));
    buf_putc(tail, '}');
}

static void pop_render_message(struct pop_rendering *p, const struct frame *f, int64_t offset,
                               const char created[CLOCK_ISO_SIZE])
{
    struct buf *out = p->body;
    if (p->messages++ > 0)
        buf_putc(out, ',');
    BUF_PUT_LITERAL(out, "{\"id\":");
    json_write_uuid(out, &f->message_id);
    BUF_PUT_LITERAL(out, ",\"transactionId\":");
    json_write_string(out, f->transaction_id);
    struct payload payload;
    payload_open(f, &payload);
    payload_write_attributes(&payload, SHOW_TRACE, SHOW_TRACE, out);
    BUF_PUT_LITERAL(out, ",\"data\":");
    if (!payload_write_json(p->call->w, &payload, out, p->err))
        p->undecryptable = true;
    payload_write_attributes(&payload, SHOW_ALL & ~SHOW_TRACE, SHOW_PRODUCER, out);
    BUF_PUT_LITERAL(out, ",\"createdAt\":\"");
    buf_put(out, created, CLOCK_ISO_SIZE - 1);
    BUF_PUT_LITERAL(out, "\",\"offset\":");
    buf_put_int(out, offset);
    struct uuid id = job_id_offset(&p->id) < 0 ? p->id : job_id_make(&p->id, offset);
    BUF_PUT_LITERAL(out, ",\"partitionId\":");
    json_write_uuid(out, &id);
    buf_put_slice(out, buf_slice(&p->tail));
}

/* One claimed run of a segment: frames start .. start + take - 1. */
static void pop_render_segment(struct pop_rendering *p, int row)
{
    struct worker *w = p->call->w;
    struct err err;
    int64_t start = pg_get_int4(p->r, row, POP_START), take = pg_get_int4(p->r, row, POP_TAKE);
    char created[CLOCK_ISO_SIZE];
    clock_iso_utc(pg_get_time_us(p->r, row, POP_CREATED), created);
    int64_t age_us = clock_wall_us() - pg_get_time_us(p->r, row, POP_CREATED);
    if (age_us > 0) /* the server's clock may be ahead */
        WORKER_COUNT(w, pop_lag_ms, (uint64_t)(age_us / 1000 * take));
    int64_t base = pg_get_int8(p->r, row, POP_BASE);
    struct pop_run rest = {base + start, base + start + take - 1};
    struct segment_iter it;
    if (!segment_open(w->unpacker, pop_row_blob(p->r, row), &it, &err)) {
        buf_put(&p->lost, &rest, sizeof rest);
        logger_error("pop", "segment at offset %lld cannot be read: %s", (long long)base, err.text);
        return;
    }
    for (int64_t i = 0; i < start + take; i++) {
        struct frame frame;
        if (!segment_next(&it, &frame)) {
            rest.from = base + (i > start ? i : start);
            buf_put(&p->lost, &rest, sizeof rest);
            logger_error("pop", "segment at offset %lld ends at frame %lld", (long long)base,
                         (long long)i);
            return;
        }
        if (i < start)
            continue;
        if (p->hashes.n == 0 || !pg_is_null(p->r, row, POP_EXPIRIES))
            pop_render_tail(p, row, base + i);
        pop_render_message(p, &frame, base + i, created);
        struct txn_hash hash = txn_hash_of(frame.transaction_id);
        buf_put(&p->hashes, &hash, sizeof hash);
    }
}

/* Entries are born on a leasing pop that delivered every frame of its batch. A job or a retry is
 * no batch of a cursor. */
static void pop_register(struct pop_rendering *p, int row)
{
    const struct pop_call *call = p->call;
    size_t count = p->hashes.n / sizeof(struct txn_hash), distinct;
    if (p->lost.n > 0 || count == 0 || call->auto_ack || call->commits_late ||
        !call->w->settings.ack_registry || job_id_offset(&p->id) >= 0 ||
        !pg_is_null(p->r, row, POP_LAST_ERROR))
        return;
    buf_clear(&p->sorted);
    buf_put_slice(&p->sorted, buf_slice(&p->hashes));
    struct txn_hash fingerprint =
        txn_hash_fingerprint((struct txn_hash *)(void *)p->sorted.p, count, &distinct);
    if (distinct < count) /* which of its copies an id means, only PostgreSQL can tell */
        return;
    struct uuid id = pg_get_uuid(p->r, row, POP_PARTITION_ID);
    int32_t conflated =
        pg_is_null(p->r, row, POP_CONFLATED) ? -1 : pg_get_int4(p->r, row, POP_CONFLATED);
    struct registry_batch batch = {
        .lease_id = call->lease_id,
        .batch_end = pg_get_int8(p->r, row, POP_BATCH_END),
        .message_count = (uint32_t)count + (uint32_t)(conflated > 0 ? conflated : 0),
        .conflated = conflated,
        .fingerprint = fingerprint,
        .expires_mono_ms = clock_mono_ms() +
                           (uint64_t)pg_get_int4(p->r, row, POP_LEASE_SECONDS) * 1000u +
                           REGISTRY_MARGIN_MS,
        .queue = pop_row_queue(p->r, row),
        .single = call->batch == 1 && pop_ready_serves(call) &&
                  pg_get_int4(p->r, row, POP_ATTEMPT) == 1 &&
                  pg_get_bytes(p->r, row, POP_BLOB).n < GRANT_MOST_BYTES,
    };
    int64_t first = pg_get_int8(p->r, row, POP_BASE) + pg_get_int4(p->r, row, POP_START);
    bool consecutive = conflated < 0 && first + (int64_t)count - 1 == batch.batch_end;
    struct uuid key = scope_registry_key(call->scope, &id);
    registry_put(call->w->shm, &key, call->group, &batch,
                 consecutive ? buf_slice(&p->hashes) : (struct slice){0});
}

/* Does the answer tell the policy, and which one? Discovery tells it only to who asked. */
struct pop_echo {
    bool conflates, conflict;
};

static struct pop_echo pop_echo_of(const struct pop_call *call)
{
    enum pop_policy policy = call->policy;
    if (call->discovery && call->conflation == POP_UNSAID)
        return (struct pop_echo){false, false};
    if (policy == POP_POLICY_UNKNOWN && call->set != NULL)
        policy = call->set->policy;
    if (policy == POP_POLICY_UNKNOWN) /* PostgreSQL could not be asked: what the first pop gets */
        policy = call->conflation == POP_YES ? POP_CONFLATES : POP_PLAIN;
    enum pop_policy asked = call->conflation == POP_YES ? POP_CONFLATES : POP_PLAIN;
    return (struct pop_echo){policy == POP_CONFLATES,
                             call->conflation != POP_UNSAID && policy != asked};
}

static void pop_render_echo(const struct pop_echo *echo, struct buf *out)
{
    if (echo->conflates)
        BUF_PUT_LITERAL(out, ",\"conflation\":true");
    if (echo->conflict)
        BUF_PUT_LITERAL(out, ",\"conflationConflict\":true");
}

/* Without a search, the choice follows from what was there. */
static int32_t pop_chosen_batch(const struct pop_rendering *p, int row)
{
    if (!pg_is_null(p->r, row, POP_AUTO_BATCH))
        return pg_get_int4(p->r, row, POP_AUTO_BATCH);
    if (pop_row_is_job(p->r, row))
        return pg_is_null(p->r, row, POP_LAST_ERROR) ? pop_call_width(p->call) : 1;
    return p->messages > POP_AUTO_BATCH_MIN ? (int32_t)p->messages : POP_AUTO_BATCH_MIN;
}

/* Told when something was chosen: what the client sent is part of the answer then. */
static void pop_render_autopilot(const struct pop_rendering *p, int row)
{
    const struct pop_call *call = p->call;
    int32_t partitions = call->partitions, batch = call->batch;
    if (partitions > 0 && batch > 0 && !call->chose_partitions)
        return;
    if (partitions == 0)
        partitions = pg_is_null(p->r, row, POP_AUTO_PARTITIONS)
                         ? pop_call_width(call)
                         : pg_get_int4(p->r, row, POP_AUTO_PARTITIONS);
    if (batch == 0)
        batch = pop_chosen_batch(p, row);
    BUF_PUT_LITERAL(p->body, ",\"autopilot\":{\"partitions\":");
    buf_put_int(p->body, partitions);
    BUF_PUT_LITERAL(p->body, ",\"batch\":");
    buf_put_int(p->body, batch);
    BUF_PUT_LITERAL(p->body, ",\"waitMs\":");
    buf_put_int(p->body, POP_AUTOPILOT_WAIT_MS);
    buf_putc(p->body, '}');
}

bool pop_render_empty(const struct pop_call *call, struct buf *body)
{
    struct pop_echo echo = pop_echo_of(call);
    if (!echo.conflates && !echo.conflict)
        return false;
    BUF_PUT_LITERAL(body, "{\"success\":true,\"queue\":");
    json_write_string(body, scope_plain_name(call->queue));
    BUF_PUT_LITERAL(body, ",\"partition\":\"\",\"partitionId\":\"\",\"leaseId\":\"\","
                          "\"consumerGroup\":");
    json_write_string(body, call->group);
    BUF_PUT_LITERAL(body, ",\"messages\":[],\"partitionsClaimed\":0");
    pop_render_echo(&echo, body);
    buf_putc(body, '}');
    return true;
}

static void pop_render_head(struct pop_rendering *p, int first)
{
    const struct pop_call *call = p->call;
    struct buf *out = p->body;
    struct uuid id = pg_get_uuid(p->r, first, POP_PARTITION_ID);
    BUF_PUT_LITERAL(out, "{\"success\":true,\"queue\":");
    json_write_string(out, scope_plain_name(call->queue));
    BUF_PUT_LITERAL(out, ",\"partition\":");
    json_write_string(out, partition_label(pg_get_bytes(p->r, first, POP_PARTITION)));
    BUF_PUT_LITERAL(out, ",\"partitionId\":");
    json_write_uuid(out, &id);
    BUF_PUT_LITERAL(out, ",\"leaseId\":\"");
    if (!call->auto_ack && !call->commits_late)
        buf_put(out, call->lease_text, UUID_TEXT_SIZE);
    BUF_PUT_LITERAL(out, "\",\"consumerGroup\":");
    json_write_string(out, call->group);
    BUF_PUT_LITERAL(out, ",\"messages\":[");
}

ssize_t pop_render(struct pop_call *call, const PGresult *r, int first, int last, struct buf *body,
                   struct err *err)
{
    struct pop_rendering p = {.call = call, .r = r, .body = body, .err = err};
    struct buf leased = {0}; /* struct uuid of each partition */
    int partitions = 0;
    bool jobs = pop_row_is_job(r, first);
    pop_render_head(&p, first);
    for (int row = first; row < last;) {
        struct uuid id = pg_get_uuid(r, row, POP_PARTITION_ID);
        int begin = row;
        struct uuid partition = job_id_partition(&id);
        p.id = id;
        if (row == first || !jobs)
            buf_put(&leased, &partition, sizeof partition);
        buf_clear(&p.lost);
        buf_clear(&p.hashes);
        for (; row < last; row++) {
            struct uuid next = pg_get_uuid(r, row, POP_PARTITION_ID);
            if (!uuid_equal(&id, &next))
                break;
            pop_render_segment(&p, row);
        }
        if (p.undecryptable)
            break;
        pop_register(&p, begin);
        partitions += p.hashes.n > 0;
        if (p.lost.n > 0)
            pop_unreadable_send(call, r, begin, &p.lost, p.hashes.n == 0);
    }
    if (jobs && call->lacks_partitions)
        request_warn(call->r, "batch has no effect without partitions: each job is a partition of "
                              "its own, so send partitions with the same number");
    BUF_PUT_LITERAL(body, "],\"partitionsClaimed\":");
    buf_put_int(body, jobs ? (int64_t)p.messages : partitions);
    struct pop_echo echo = pop_echo_of(call);
    pop_render_echo(&echo, body);
    if (!echo.conflates)
        pop_render_autopilot(&p, first);
    buf_putc(body, '}');
    if (!call->auto_ack && !p.undecryptable)
        lease_index_put(call->w->shm, lease_index_key(pop_call_lease(call), call->scope),
                        call->group, buf_slice(&leased));
    buf_free(&leased);
    buf_free(&p.tail);
    buf_free(&p.hashes);
    buf_free(&p.sorted);
    buf_free(&p.lost);
    return p.undecryptable ? -1 : (ssize_t)p.messages;
}
