/* Waiting for the spool's drain, by polling the position that the keeper publishes. */
#include "worker/append/push_prepare.h"

#include "log/spread.h"
#include "shm/maintenance.h"
#include "shm/spool_order.h"
#include "worker/access/key_guard.h"
#include "worker/admission/admission.h"

enum { GATE_POLL_MS = 20 };

void push_gate_add(struct push_gate *gate, struct worker *w, struct slice queue,
                   struct slice partition)
{
    int64_t stamp = spool_order_pending(w->shm, queue, partition_label(partition));
    gate->stores = true;
    if (stamp > gate->stamp)
        gate->stamp = stamp;
}

static void push_gate_poll(struct loop_timer *timer)
{
    struct push_gate *gate = TABLE_OWNER(timer, struct push_gate, timer);
    struct worker *w = gate->w;
    uint64_t now = loop_now_ms(w->loop);
    bool decided = !gate->stores || key_guard_can_decide(w, gate->r);
    bool outage = pg_lane_down_for(w->push_lane, w->settings.push_spool_after_ms);
    bool patient = !decided && (gate->needs_database || !outage);
    if (decided && maintenance_is_on(w->shm, MAINTENANCE_PUSH))
        gate->done(gate, GATE_MAINTENANCE);
    else if (decided && spool_order_reached(w->shm, gate->stamp))
        gate->done(gate, GATE_OPEN);
    else if (now >= gate->deadline_ms && (!patient || now >= gate->request_deadline_ms))
        gate->done(gate, GATE_TIMEOUT);
    else
        loop_timer_set(w->loop, timer, now + GATE_POLL_MS);
}

void push_gate_wait(struct push_gate *gate, struct worker *w, struct request *r,
                    uint64_t deadline_ms,
                    void (*done)(struct push_gate *gate, enum push_gate_result result))
{
    if (!spool_order_reached(w->shm, gate->stamp))
        admission_rest(r);
    gate->unspread = gate->stores && !key_guard_can_decide(w, r);
    gate->r = r;
    gate->request_deadline_ms = admission_deadline_ms(r);
    gate->w = w;
    gate->deadline_ms = deadline_ms;
    gate->done = done;
    gate->timer.fire = push_gate_poll;
    push_gate_poll(&gate->timer);
}
