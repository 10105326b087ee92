/* Starts the parts of the engine, and passes the worker's events on to them. */
#include "worker/pop/pop_engine.h"

#include "shm/board.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_claim.h"
#include "worker/pop/pop_park.h"
#include "worker/pop/pop_ready.h"
#include "worker/pop/pop_refresh.h"

enum { KEEPER_SILENT_MS = 2000 }; /* beyond its interval */

static void engine_recheck_memory(struct loop_timer *timer)
{
    pop_lines_wake(TABLE_OWNER(timer, struct pop_engine, room_timer));
}

void pop_engine_start(struct worker *w)
{
    struct pop_engine *engine = mem_zalloc(sizeof *engine);
    engine->w = w;
    engine->room_timer.fire = engine_recheck_memory;
    pop_claim_start(engine);
    pop_sets_init(engine);
    pop_ready_start(engine);
    w->pop = engine;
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
    uint64_t now = loop_now_ms(w->loop), looks = slot_keeper_looks(w->shm);
    if (looks != engine->keeper_looks || engine->waiting == 0) {
        engine->keeper_looks = looks;
        engine->keeper_looked_ms = now;
    } else if (now >= engine->keeper_looked_ms + (uint64_t)w->settings.fallback_poll_ms +
                          KEEPER_SILENT_MS &&
               pg_lane_connected(w->pop_lane)) {
        board_doubt(w->shm, (struct board_key){0});
        waiters_wake(w, 0, 0, 0);
    }
}

static void pop_answer_queued(struct pop_call *call)
{
    if (call->wait)
        pop_call_answer_empty(call);
}

void pop_answer_parked(struct worker *w)
{
    struct pop_engine *engine = w->pop;
    struct pop_call *call, *after;
    for (size_t i = 0; i < engine->sets.bucket_count; i++) {
        struct table_node *n = engine->sets.buckets[i];
        while (n != NULL) {
            struct pop_set *set = TABLE_OWNER(n, struct pop_set, node);
            n = n->next; /* the set goes with its last member */
            for (call = FAIR_FIRST(&set->parked, struct pop_call); call != NULL; call = after) {
                after = FAIR_NEXT(call, struct pop_call);
                pop_call_answer_empty(call);
            }
        }
    }
    pop_lines_visit(engine, pop_answer_queued);
}
