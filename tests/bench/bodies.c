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
    buf_printf(out, "{\"t\":%llu,\"f\":\"", (unsigned long long)t_us);
    buf_put(out, b->text.p + b->text_at, b->payload_size);
    BUF_PUT_LITERAL(out, "\"}");
    b->text_at += b->payload_size;
}

void bench_payload(struct bench *b, struct buf *out)
{
    bench_payload_at(b, out, clock_mono_us());
}

void bench_push_body(struct bench *b, struct buf *out, int queue, int partition, uint64_t due_us)
{
    BUF_PUT_LITERAL(out, "{\"items\":[");
    for (int i = 0; i < b->messages; i++) {
        if (i > 0)
            buf_putc(out, ',');
        buf_printf(out, "{\"queue\":\"%s-%d\",", b->prefix, queue);
        if (!b->jobs)
            buf_printf(out, "\"partition\":\"p%d\",", (partition + i % b->spread) % b->partitions);
        buf_printf(out, "\"transactionId\":\"%s-%llu\",\"payload\":", b->prefix,
                   (unsigned long long)b->next_id++);
        bench_payload_at(b, out, due_us);
        buf_putc(out, '}');
    }
    BUF_PUT_LITERAL(out, "]}");
}

bool bench_pushed(struct bench *b, int status, struct slice answer)
{
    static const char queued[] = "\"status\":\"queued\"";
    const char *at = answer.p, *end = answer.p + answer.n;
    int count = 0;
    for (; at != NULL && (at = memmem(at, (size_t)(end - at), queued, sizeof queued - 1)) != NULL;
         at += sizeof queued - 1)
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
    const char *end = answer->p + answer->n;
    const char *p = answer->n == 0 ? NULL : memmem(answer->p, answer->n, key, strlen(key));
    if (p == NULL)
        return false;
    p += strlen(key);
    const char *q = memchr(p, '"', (size_t)(end - p));
    if (q == NULL)
        return false;
    *value = (struct slice){p, (size_t)(q - p)};
    *answer = (struct slice){q, (size_t)(end - q)};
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
    buf_printf(out,
               "\"transactionId\":\"%.*s\",\"partitionId\":\"%.*s\",\"leaseId\":\"%.*s\","
               "\"status\":\"completed\"",
               SLICE_ARGS(m->id), SLICE_ARGS(m->partition), SLICE_ARGS(m->lease));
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
    if (status == 200 && memmem(answer.p, answer.n, "\"success\":true", 14) != NULL &&
        memmem(answer.p, answer.n, "\"success\":false", 15) == NULL)
        return true;
    bench_failed(b, status, answer);
    return false;
}
