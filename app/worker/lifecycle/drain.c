/* Follows the host's drain, and reports when this worker is idle. */
#include "worker/lifecycle/drain.h"

#include "base/logger.h"
#include "base/run_file.h"
#include "worker/pop/request/pop_engine.h"
#include "worker/wait/waiters.h"

void drain_tend(struct worker *w, bool is_busy)
{
    struct drain *drain = &w->drain;
    bool was_on = drain->is_on;
    drain->is_on = run_file_exists(&w->settings, RUN_FILE_DRAINING);
    if (drain->is_on != was_on)
        logger_info("worker", drain->is_on ? "draining" : "no longer draining");
    atomic_store(&w->slot.counters->draining, drain->is_on);
    atomic_store(&w->slot.counters->drained, drain->is_on && !is_busy && !drain->has_served);
    drain->has_served = false;
    if (!drain->is_on)
        return;
    /* Answering a new poll at once would make its consumer spin. */
    drain->polls_ended_ms = loop_now_ms(w->loop);
    waiters_wake(w, 0, 0, 0);
    pop_answer_parked(w);
}
