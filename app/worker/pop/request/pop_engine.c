/* Starts the parts of the engine, and passes the worker's events on to them. */
#include "worker/pop/request/pop_engine.h"

#include "worker/access/block_guard.h"
#include "worker/core/decline.h"
#include "worker/pop/claim/pop_line.h"
#include "worker/pop/claim/pop_named.h"
#include "worker/pop/claim/pop_refresh.h"
#include "worker/pop/claim/pop_search.h"
#include "worker/pop/request/pop_call.h"
#include "worker/pop/wait/pop_wake.h"

enum { KEEPER_SILENT_MS = 2000 }; /* beyond its interval */

void pop_engine_start(struct worker *w)
{
    struct pop_engine *engine = w->pop = mem_zalloc(sizeof *engine);
    engine->w = w;
    engine->events = &pop_call_events;
    fair_list_init(&engine->naming);
    pop_lines_start(engine);
    pop_named_start(engine);
    pop_search_start(engine);
    pop_refresh_start(engine);
    pop_wake_start(engine);
}

void pop_lane_idle(void *worker)
{
    struct worker *w = worker;
    pop_lines_wake(w->pop);
    pop_refresh_lane_idle(w->pop);
}

void pop_watch_keeper(struct worker *w)
{
    struct pop_engine *engine = w->pop;
    uint64_t now = loop_now_ms(w->loop), checks = slot_keeper_looks(w->shm);
    if (checks != engine->keeper_checks || engine->long_polls == 0) {
        engine->keeper_checks = checks;
        engine->keeper_checked_ms = now;
    } else if (now >= engine->keeper_checked_ms + (uint64_t)w->settings.fallback_poll_ms +
                          KEEPER_SILENT_MS &&
               pg_lane_connected(w->pop_lane)) {
        board_doubt(w->shm, (struct board_key){0});
        waiters_wake(w, 0, 0, 0);
    }
}

static void pop_visit_waiting(struct pop_engine *engine, void (*visit)(struct pop_call *call))
{
    struct pop_call *call, *after;
    for (size_t i = 0; i < engine->sets.bucket_count; i++) {
        struct table_node *n = engine->sets.buckets[i];
        while (n != NULL) {
            struct pop_set *set = TABLE_OWNER(n, struct pop_set, node);
            n = n->next; /* the set goes with its last member */
            for (call = FAIR_FIRST(&set->parked, struct pop_call); call != NULL; call = after) {
                after = FAIR_NEXT(call, struct pop_call);
                visit(call);
            }
        }
    }
    for (call = FAIR_FIRST(&engine->naming, struct pop_call); call != NULL; call = after) {
        after = FAIR_NEXT(call, struct pop_call);
        visit(call);
    }
    pop_lines_visit(engine, visit);
}

void pop_answer_parked(struct worker *w)
{
    pop_visit_waiting(w->pop, pop_call_interrupt);
}

static void pop_interrupt_balanced(struct pop_call *call)
{
    if (call->client != NULL && decline_is_due(call->w, call->client))
        pop_call_interrupt(call);
}

void pop_answer_balanced(struct worker *w)
{
    pop_visit_waiting(w->pop, pop_interrupt_balanced);
}

static void pop_interrupt_blocked(struct pop_call *call)
{
    if (call->client != NULL && block_guard_judge(call->w, call->client, true) != BLOCK_NONE)
        pop_call_interrupt(call);
}

void pop_answer_blocked(struct worker *w)
{
    pop_visit_waiting(w->pop, pop_interrupt_blocked);
}
