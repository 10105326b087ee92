/* Reads the segments of nacked messages in bounded steps, and copies each message as a retry or as
 * a dead letter. */
#include "worker/ack/ack_aside.h"

#include "base/clock.h"
#include "base/logger.h"
#include "log/retry.h"
#include "pg/result.h"
#include "wire/base64.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/ack/ack_errors.h"
#include "worker/core/payload.h"
#include "worker/timers/timer_ops.h"

#include <stdlib.h>

PG_STATEMENT(read_statement, "aside_read",
             "select base_offset, blob from queen.log_segments_between_v1($1, $2, $2)", PG_UUID,
             PG_INT8_ARRAY);

struct nack {
    int64_t offset;
    const struct ack_item *item; /* NULL: the ack does not name it */
    enum ack_status status;
};

/* In the request's arena. */
struct copying {
    struct pg_call pg;
    struct worker *w;
    struct arena *arena;
    struct pg_call *ack;
    ack_aside_done *done;
    struct ack_cursor cursor;
    int64_t limit, attempt;
    struct nack *nacks; /* by offset */
    size_t count, copied;
    struct buf json;
};

static void put_bytes(struct buf *json, const char *name, struct slice bytes)
{
    buf_printf(json, ",\"%s\":\"", name);
    base64_encode(bytes, json);
    buf_putc(json, '"');
}

static void put_retry(struct copying *c, const struct retry *retry, const struct frame *frame)
{
    struct txn_hash hash = txn_hash_of(frame->transaction_id);
    buf_printf(&c->json, ",\"origin\":%.*s", SLICE_ARGS(retry->origin));
    put_bytes(&c->json, "hash", (struct slice){(const char *)hash.bytes, TXN_HASH_SIZE});
    put_bytes(&c->json, "blob", payload_pack_retry(c->w, frame, retry));
    c->cursor.aside->retries = true;
}

/* frame: NULL if the message is gone or damaged, which makes it a dead letter. */
static void copy_next(struct copying *c, const struct frame *frame)
{
    const struct nack *nack = &c->nacks[c->copied++];
    struct slice reason = nack->item != NULL ? nack->item->reason : (struct slice){0};
    struct buf origin = {0}, error = {0};
    struct attributes attributes = {0};
    struct retry retry = {0};
    if (frame != NULL)
        (void)attributes_split(frame->payload, &attributes);
    if (!retry_read(attributes.retry, &retry)) {
        retry_write_origin(&c->cursor.partition_id, nack->offset, &origin);
        retry.origin = buf_slice(&origin);
    }
    bool dead = frame == NULL || nack->status == ACK_DLQ ||
                (nack->status == ACK_FAILED && retry.failures >= c->limit);
    retry.attempts += c->attempt;
    retry.failures += !dead && nack->status == ACK_FAILED;
    if (reason.n > 0) {
        json_write_string(&error, dead ? reason : ack_error_cut(reason));
        retry.error = buf_slice(&error);
    }
    buf_printf(&c->json, "%s{\"off\":%lld,\"failures\":%lld", c->copied > 1 ? "," : "",
               (long long)nack->offset, (long long)retry.failures);
    if (frame != NULL) {
        BUF_PUT_LITERAL(&c->json, ",\"id\":");
        json_write_uuid(&c->json, &frame->message_id);
        put_bytes(&c->json, "txn", frame->transaction_id);
    } else if (nack->item != NULL) {
        put_bytes(&c->json, "txn", nack->item->transaction_id);
    }
    if (dead) {
        BUF_PUT_LITERAL(&c->json, ",\"error\":");
        buf_put_slice(&c->json,
                      retry.error.n > 0 ? retry.error : SLICE_LITERAL("\"Retries exhausted\""));
        if (frame != NULL)
            put_bytes(&c->json, "payload", frame->payload);
    } else {
        put_retry(c, &retry, frame);
    }
    buf_putc(&c->json, '}');
    buf_free(&origin);
    buf_free(&error);
}

static void copy_segment(struct copying *c, int64_t base, struct slice blob)
{
    struct segment_iter it;
    struct frame frame;
    struct err err;
    while (c->copied < c->count && c->nacks[c->copied].offset < base)
        copy_next(c, NULL);
    if (!segment_open(c->w->unpacker, blob, &it, &err))
        logger_error("ack", "segment at offset %lld cannot be read: %s", (long long)base, err.text);
    for (int64_t at = base; c->copied < c->count && segment_next(&it, &frame); at++)
        if (at == c->nacks[c->copied].offset)
            copy_next(c, &frame);
}

static void read_build(struct pg_job *job, struct pg_params *params)
{
    const struct copying *c = TABLE_OWNER(job, struct copying, pg.job);
    pg_param_uuid(params, &c->cursor.partition_id);
    PG_ARRAY(params, PG_INT8, c->count - c->copied, c->nacks[c->copied + i].offset);
}

static void read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct copying *c = TABLE_OWNER(job, struct copying, pg.job);
    if (outcome->status != PG_DONE) {
        buf_free(&c->json);
        c->done(c->ack, outcome);
        return;
    }
    size_t before = c->copied;
    for (int row = 0; row < PQntuples(outcome->result); row++)
        copy_segment(c, pg_get_int8(outcome->result, row, 0),
                     pg_get_bytes(outcome->result, row, 1));
    if (c->copied == before)
        copy_next(c, NULL);
    if (c->copied < c->count) {
        pg_call_run(&c->pg, &read_statement, read_build, read_done);
        return;
    }
    c->cursor.aside->json = arena_copy(c->arena, buf_slice(&c->json));
    buf_free(&c->json);
    c->done(c->ack, NULL);
}

static int item_compare(const void *left, const void *right)
{
    const struct ack_item *const *a = left, *const *b = right;
    return txn_hash_compare(&(*a)->hash, &(*b)->hash);
}

/* nacked: the cursor's items that are not completed, by hash. */
static struct nack nack_read(struct json_value message, const struct ack_item **nacked,
                             size_t count)
{
    struct json_value off, status, hex;
    const struct json_field fields[] = {{"off", &off}, {"status", &status}, {"hash", &hex}};
    struct nack nack = {0};
    struct ack_item wanted;
    const struct ack_item *key = &wanted;
    if (!json_pick(message, JSON_FIELDS(fields), NULL) || !json_int64(off, &nack.offset))
        die("log_ack_aside_v1 names a message that cannot be read");
    nack.status = slice_is(status.raw, "\"retry\"") ? ACK_RETRY
                  : slice_is(status.raw, "\"dlq\"") ? ACK_DLQ
                                                    : ACK_FAILED;
    if (ack_token_read(hex, &wanted.hash)) {
        const struct ack_item *const *found = (const struct ack_item *const *)bsearch(
            (const void *)&key, (const void *)nacked, count, sizeof *nacked, item_compare);
        nack.item = found != NULL ? *found : NULL;
    }
    return nack;
}

static void needs_read(struct copying *c, struct slice text)
{
    struct json_value needs, limit, attempt, messages, message;
    const struct json_field fields[] = {
        {"limit", &limit}, {"attempt", &attempt}, {"messages", &messages}};
    if (!json_validate(text, &needs, NULL) || !json_pick(needs, JSON_FIELDS(fields), NULL) ||
        !json_int64(limit, &c->limit) || !json_int64(attempt, &c->attempt))
        die("log_ack_aside_v1 asks for copies with something else than its JSON");
    const struct ack_item **nacked =
        (const struct ack_item **)arena_zarray(c->arena, c->cursor.count, sizeof *nacked);
    size_t nacked_count = 0, room = 0;
    for (size_t i = 0; i < c->cursor.count; i++)
        if (c->cursor.items[i]->status != ACK_COMPLETED)
            nacked[nacked_count++] = c->cursor.items[i];
    qsort((void *)nacked, nacked_count, sizeof *nacked, item_compare);
    for (struct json_iter it = json_iterate(messages); json_next(&it, &message);)
        room++;
    c->nacks = arena_zarray(c->arena, room, sizeof *c->nacks);
    for (struct json_iter it = json_iterate(messages); json_next(&it, &message);)
        c->nacks[c->count++] = nack_read(message, nacked, nacked_count);
}

void ack_aside_start(struct worker *w, struct request *r, struct pg_call *ack,
                     struct ack_cursor cursor, struct slice needs, ack_aside_done *done)
{
    struct copying *c = arena_alloc(request_arena(r), sizeof *c);
    *c = (struct copying){
        .w = w, .arena = request_arena(r), .ack = ack, .done = done, .cursor = cursor};
    needs_read(c, needs);
    pg_call_init(&c->pg, w->loop, ack->lane, ack->job.deadline_ms);
    c->pg.frees = ack->frees;
    c->pg.reads = true;
    pg_call_run(&c->pg, &read_statement, read_build, read_done);
}

void ack_aside_committed(struct worker *w, const struct ack_aside *aside)
{
    if (aside->retries) /* the keeper finds out when they are due */
        timer_tell_keeper(w, clock_mono_ms());
}
