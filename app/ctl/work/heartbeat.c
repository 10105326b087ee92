/* What a heartbeat says, and when it is due. */
#include "ctl/work/heartbeat.h"

#include "base/table.h"
#include "ctl/work/deadline.h"
#include "ctl/work/dispatch.h"
#include "ctl/work/identity.h"
#include "ctl/work/stop.h"
#include "wire/json_write.h"

#include <unistd.h>

enum {
    CHECK_MS = 2000,
    INTERVAL_MS = 10000,
    GOODBYE_MS = 2000,
    QUICK_REPEATS = 5,
    QUEUES_MAX = 1000, /* this and the next are the broker's limits */
    LEASES_MAX = 2000,
};

static void heartbeat_write(const struct dispatch *dispatch, const char *state, struct buf *body)
{
    buf_printf(body, "{\"kind\":\"runner\",\"state\":\"%s\",\"pid\":%d,\"host\":", state, getpid());
    json_write_string(body, slice_of(identity_host()));
    BUF_PUT_LITERAL(body, ",\"queues\":[");
    for (size_t i = 0; i < dispatch->source_count && i < QUEUES_MAX; i++) {
        buf_printf(body, "%s{\"queue\":", i > 0 ? "," : "");
        json_write_string(body, slice_of(dispatch->sources[i].name));
        BUF_PUT_LITERAL(body, ",\"consumerGroup\":");
        json_write_string(body, slice_of(dispatch->sources[i].group));
        buf_putc(body, '}');
    }
    BUF_PUT_LITERAL(body, "],\"leases\":[");
    size_t running = 0, leases = 0;
    const char *previous = "";
    for (const struct task *task = TAILQ_FIRST(&dispatch->policy.held); task != NULL;
         task = TAILQ_NEXT(task, held)) {
        running += task->running;
        if (leases == LEASES_MAX || strcmp(task->lease_id, previous) == 0)
            continue;
        if (leases++ > 0)
            buf_putc(body, ',');
        previous = task->lease_id;
        json_write_string(body, slice_of(previous));
    }
    buf_printf(body, "],\"running\":%zu,\"concurrency\":%zu}", running, dispatch->slot_count);
}

/* False until each queue has its group. */
static bool heartbeat_begin(struct dispatch *dispatch)
{
    for (size_t i = 0; i < dispatch->source_count; i++)
        if (!dispatch->sources[i].asked || dispatch->sources[i].group == NULL)
            return false;
    struct uuid id = uuid_v7();
    uuid_format(&id, dispatch->heartbeat.id);
    return true;
}

void heartbeat_check(struct dispatch *dispatch)
{
    struct heartbeat *h = &dispatch->heartbeat;
    struct consumer *consumer = &dispatch->consumer;
    if (consumer->busy[CALL_HEARTBEAT] > 0 || !consumer_is_due(consumer, h->check_ms) ||
        (*h->id == '\0' && !heartbeat_begin(dispatch)))
        return;
    struct buf body = {0};
    heartbeat_write(dispatch, stop_reached(STOP_DRAIN) ? "stopping" : "working", &body);
    uint64_t now = clock_mono_ms(), hash = table_hash(buf_slice(&body), (struct slice){0});
    bool has_news = h->failures > 0 ? h->failures < QUICK_REPEATS : hash != h->sent_hash;
    if (has_news || now >= h->sent_ms + INTERVAL_MS) {
        h->sent_ms = now;
        h->sent_hash = hash;
        consumer_beat(consumer, h->id, buf_slice(&body), INTERVAL_MS);
    }
    buf_free(&body);
    h->check_ms = now + CHECK_MS;
    (void)consumer_is_due(consumer, h->check_ms);
}

void heartbeat_end(struct heartbeat *heartbeat, const struct call *call)
{
    heartbeat->failures = call->result == CONSUMER_DONE ? 0 : heartbeat->failures + 1;
}

static void heartbeat_ignore(void *, struct call *) {}

void heartbeat_say_goodbye(struct dispatch *dispatch)
{
    struct consumer *consumer = &dispatch->consumer;
    struct buf body = {0};
    if (*dispatch->heartbeat.id == '\0')
        return;
    heartbeat_write(dispatch, "stopped", &body);
    consumer_beat(consumer, dispatch->heartbeat.id, buf_slice(&body), GOODBYE_MS);
    buf_free(&body);
    uint64_t end_ms = clock_mono_ms() + GOODBYE_MS;
    while (consumer->busy[CALL_HEARTBEAT] > 0 && !consumer_is_due(consumer, end_ms))
        consumer_wait(consumer, heartbeat_ignore, NULL);
}
