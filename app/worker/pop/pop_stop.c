/* Brings the deadline of a poll forward when its client stops. */
#include "worker/pop/pop_stop.h"

#include "worker/core/scope.h"
#include "worker/pop/pop.h"
#include "worker/wait/wake.h"

#include <openssl/sha.h>

/* Hashes the name that log_recent_changes_v1 reports: the start of worker_key_v1, as a UUID. */
uint64_t pop_stop_key(const struct request *r, struct slice worker_id)
{
    char name[UUID_TEXT_SIZE];
    struct slice scope = scope_text(scope_of(r));
    if (scope.n == 0) {
        uuid_format(&scope_default_tenant, name);
        scope = (struct slice){name, sizeof name};
    }
    struct buf text = {0};
    buf_put_slice(&text, scope);
    buf_putc(&text, '\n');
    buf_put_slice(&text, worker_id);
    unsigned char worker_key[SHA256_DIGEST_LENGTH];
    if (SHA256((const unsigned char *)text.p, text.n, worker_key) == NULL)
        die("libcrypto cannot compute SHA256");
    buf_free(&text);

    struct uuid start;
    memcpy(start.bytes, worker_key, sizeof start.bytes);
    uuid_format(&start, name);
    return table_hash((struct slice){name, sizeof name}, (struct slice){0});
}

/* A wake-up for every queue also arrives here, and ends nothing. */
static void pop_stop_wake(struct waiter *waiter, uint64_t queue, uint64_t partition, uint64_t group)
{
    (void)partition;
    (void)group;
    struct pop_call *call = TABLE_OWNER(waiter, struct pop_call, stop_waiter);
    uint64_t now = loop_now_ms(call->w->loop);
    if (queue != call->stop_key || now >= call->deadline_ms)
        return;
    call->deadline_ms = call->claim_until_ms = now;
    loop_timer_set(call->w->loop, &call->deadline_timer, now);
}

void pop_stop_watch(struct pop_call *call)
{
    if (call->stop_key == 0)
        return;
    call->stop_waiter.wake = pop_stop_wake;
    waiter_add(call->w, &call->stop_waiter, call->stop_key);
}

void pop_stop_unwatch(struct pop_call *call)
{
    if (call->stop_waiter.wake != NULL)
        waiter_remove(call->w, &call->stop_waiter);
}

void pop_stop_announce(struct worker *w, const struct request *r, struct slice worker_id)
{
    wake_send(w, pop_stop_key(r, worker_id), 0, 0);
}
