/* Attaches the pop of an ack to that ack's statement, and reports the result. */
#include "worker/pop/claim/pop_piggyback.h"

#include "worker/pop/claim/pop_attempt.h"
#include "worker/pop/claim/pop_board.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/pop/deliver/pop_rows.h"

void pop_piggyback_offer(struct piggyback *p, struct pop_call *call, uint64_t queue,
                         struct slice group, const struct uuid *partition, int64_t offset)
{
    struct worker *w = call->w;
    const struct pop_entry *entry = &call->request->entries[0];
    if (w->stopping || !pop_call_can_follow_ack(call) || entry->key.queue != queue ||
        !slice_equal(entry->group, group))
        return;
    if (!board_may_continue(w->shm, entry->key, partition, (uint32_t)w->settings.fallback_poll_ms,
                            slot_hosts_wait(w->shm)))
        return;
    w->pop->events->attached(call);
    p->call = call;
    p->partition = *partition;
    p->offset = offset;
}

static void piggyback_report_grant(const struct piggyback *p, struct slice grant)
{
    struct pop_call *call = p->call;
    PGresult *r = pop_row_of_grant(call, &p->partition, p->offset, grant);
    WORKER_COUNT(call->w, pop_piggybacks, 1);
    pop_board_note_batch(call, r, 0, pg_get_bool(r, 0, POP_MORE));
    pop_attempt_note_policy(call, POP_PLAIN);
    pop_report(call, pop_rows_leased(r, 0, 1));
    PQclear(r);
}

void pop_piggyback_end(struct piggyback *p, struct slice grant)
{
    if (p->call == NULL)
        return;
    if (grant.n > 0)
        piggyback_report_grant(p, grant);
    else
        pop_report(p->call,
                   (struct pop_claim){.status = CLAIM_UNDECIDED, .next_step = POP_ASK_BOARD});
    p->call = NULL;
}

void pop_piggyback_lost(struct piggyback *p)
{
    if (p->call == NULL)
        return;
    p->back = pop_return_new(p->call, 1);
    pop_return_add(p->back, p->call->attempt.target.key.queue, &p->partition);
    pop_call_change_lease(p->call);
    pop_piggyback_end(p, (struct slice){0});
}

void pop_piggyback_return(struct piggyback *p)
{
    if (p->back != NULL)
        pop_return_send(p->back);
    p->back = NULL;
}
