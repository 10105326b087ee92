/* Request bodies and targets, and reading answers without a JSON library in the way. */
#include "bench.h"

#include "base/clock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void bench_done(struct bench *b, enum bench_step step, uint64_t due_us, uint64_t carried)
{
    uint64_t now = clock_mono_us();
    b->total[step] += carried;
    if (now < b->started_us || now > b->stop_us)
        return;
    histogram_add(&b->latency[step], now > due_us ? now - due_us : 0);
    b->operations[step]++;
    b->carried[step] += carried;
}

void bench_failed(struct bench *b, int status, struct slice answer)
{
    if (b->errors++ == 0)
        fprintf(stderr, "loadgen: first error: status %d %.*s\n", status, SLICE_ARGS(answer));
}

void bench_payload_at(struct bench *b, struct buf *out, uint64_t t_us)
{
    if (b->text_at + b->payload_size > b->text.n)
        b->text_at = 0;
    BUF_PUT_LITERAL(out, "{\"t\":");
    buf_put_int(out, (int64_t)t_us);
    BUF_PUT_LITERAL(out, ",\"f\":\"");
    buf_put(out, b->text.p + b->text_at, b->payload_size);
    BUF_PUT_LITERAL(out, "\"}");
    b->text_at += b->payload_size;
}

void bench_payload(struct bench *b, struct buf *out)
{
    bench_payload_at(b, out, clock_mono_us());
}

/* A member whose value is PREFIX-NUMBER, and its comma. */
static void put_name(struct buf *out, struct slice key, struct slice prefix, int64_t number)
{
    buf_put_slice(out, key);
    buf_put_slice(out, prefix);
    buf_putc(out, '-');
    buf_put_int(out, number);
    BUF_PUT_LITERAL(out, "\",");
}

void bench_push_body(struct bench *b, struct buf *out, int queue, int partition, uint64_t due_us)
{
    struct slice prefix = slice_of(b->prefix);
    BUF_PUT_LITERAL(out, "{\"items\":[");
    for (int i = 0; i < b->messages; i++) {
        if (i > 0)
            buf_putc(out, ',');
        put_name(out, SLICE_LITERAL("{\"queue\":\""), prefix, queue);
        if (!b->jobs) {
            BUF_PUT_LITERAL(out, "\"partition\":\"p");
            buf_put_int(out, (partition + i % b->spread) % b->partitions);
            BUF_PUT_LITERAL(out, "\",");
        }
        put_name(out, SLICE_LITERAL("\"transactionId\":\""), prefix, (int64_t)b->next_id++);
        BUF_PUT_LITERAL(out, "\"payload\":");
        bench_payload_at(b, out, due_us);
        buf_putc(out, '}');
    }
    BUF_PUT_LITERAL(out, "]}");
}

/* Moves behind the next `text`, which has two bytes or more. memmem() would build a table in each
 * call, which takes longer than the search from one message to the next. */
static bool pass(struct slice *answer, struct slice text)
{
    typedef char block [[gnu::vector_size(16)]];
    const char *p = answer->p, *end = p + answer->n, *found = NULL;
    for (; found == NULL && (size_t)(end - p) >= text.n + sizeof(block); p += sizeof(block)) {
        block second, last;
        uint64_t hits[2];
        memcpy(&second, p + 1, sizeof second);
        memcpy(&last, p + text.n - 1, sizeof last);
        block both = (second == text.p[1]) & (last == text.p[text.n - 1]);
        memcpy(hits, &both, sizeof hits);
        for (size_t i = 0; (hits[0] | hits[1]) != 0 && found == NULL && i < sizeof(block); i++)
            if (both[i] != 0 && memcmp(p + i, text.p, text.n) == 0)
                found = p + i;
    }
    if (found == NULL && p < end)
        found = memmem(p, (size_t)(end - p), text.p, text.n);
    if (found != NULL)
        *answer = (struct slice){found + text.n, (size_t)(end - found) - text.n};
    return found != NULL;
}

static bool has(struct slice answer, struct slice text)
{
    return pass(&answer, text);
}

bool bench_pushed(struct bench *b, int status, struct slice answer)
{
    int count = 0;
    for (struct slice rest = answer; pass(&rest, SLICE_LITERAL("\"status\":\"queued"));)
        count++;
    if (status == 201 && count == b->messages)
        return true;
    bench_failed(b, status, answer);
    return false;
}

void bench_pop_target(struct bench *b, struct buf *out, int queue, bool wait)
{
    buf_printf(out, "/api/v1/pop/queue/%s-%d?consumerGroup=bench%s", b->prefix, queue,
               wait ? "&wait=true&timeout=30000" : "");
    if (b->batch == 0)
        BUF_PUT_LITERAL(out, "&autopilot=true");
    else
        buf_printf(out, "&batch=%d", b->batch);
    if (b->jobs && b->batch > 0)
        buf_printf(out, "&partitions=%d", b->batch);
}

bool bench_string(struct slice *answer, const char *key, struct slice *value)
{
    struct slice rest = *answer;
    const char *quote = pass(&rest, slice_of(key)) ? memchr(rest.p, '"', rest.n) : NULL;
    if (quote == NULL)
        return false;
    *value = (struct slice){rest.p, (size_t)(quote - rest.p)};
    *answer = (struct slice){quote, rest.n - value->n};
    return true;
}

bool bench_message_next(struct bench *b, struct slice *answer, struct bench_message *m)
{
    struct slice time; /* ends at the quote of the next key */
    if (!bench_string(answer, "\"transactionId\":\"", &m->id) ||
        !bench_string(answer, "{\"t\":", &time) ||
        !bench_string(answer, "\"partitionId\":\"", &m->partition) ||
        !bench_string(answer, "\"leaseId\":\"", &m->lease))
        return false;
    bench_done(b, STEP_DELIVERY, strtoull(time.p, NULL, 10), 1);
    return true;
}

void bench_ack_members(const struct bench_message *m, struct buf *out)
{
    BUF_PUT_LITERAL(out, "\"transactionId\":\"");
    buf_put_slice(out, m->id);
    BUF_PUT_LITERAL(out, "\",\"partitionId\":\"");
    buf_put_slice(out, m->partition);
    BUF_PUT_LITERAL(out, "\",\"leaseId\":\"");
    buf_put_slice(out, m->lease);
    BUF_PUT_LITERAL(out, "\",\"status\":\"completed\"");
}

int bench_ack_body(struct bench *b, struct slice *answer, int most, struct buf *out)
{
    struct bench_message m;
    int count = 0;
    while (count < most && bench_message_next(b, answer, &m)) {
        if (count++ == 0)
            BUF_PUT_LITERAL(out, "{\"consumerGroup\":\"bench\",\"acknowledgments\":[");
        else
            buf_putc(out, ',');
        buf_putc(out, '{');
        bench_ack_members(&m, out);
        buf_putc(out, '}');
    }
    if (count > 0)
        BUF_PUT_LITERAL(out, "]}");
    return count;
}

void bench_ack_add_next(const struct bench *b, struct buf *body, int queue)
{
    body->n--; /* the closing brace */
    buf_printf(body, ",\"next\":{\"queue\":\"%s-%d\"", b->prefix, queue);
    if (b->batch == 0)
        BUF_PUT_LITERAL(body, ",\"autopilot\":true");
    else
        buf_printf(body, ",\"batch\":%d", b->batch);
    if (b->jobs && b->batch > 0)
        buf_printf(body, ",\"partitions\":%d", b->batch);
    BUF_PUT_LITERAL(body, "}}");
}

bool bench_acked(struct bench *b, int status, struct slice answer)
{
    if (status == 200 && has(answer, SLICE_LITERAL("\"success\":true")) &&
        !has(answer, SLICE_LITERAL("\"success\":false")))
        return true;
    bench_failed(b, status, answer);
    return false;
}
