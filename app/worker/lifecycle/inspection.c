/* Inspects the worker's connections and their requests. */
#include "worker/lifecycle/inspection.h"

#include "base/logger.h"
#include "base/version.h"
#include "worker/admission/admission.h"
#include "worker/core/observe.h"

struct inspection {
    struct worker *w;
    uint64_t slow, stale;
    bool is_busy;
};

/* Requests share their statements, so the state of a request's lane stands for its own. */
static const char *waits_for(const struct worker *w, const struct fcgi_connection *connection)
{
    const struct request *r = connection->request;
    if (request_ticket(r) == NULL)
        return "the token keys";
    if (connection->waits_for_memory)
        return "memory for its body";
    const struct pg_lane *lane = work_lane(w, admission_work(r));
    if (!pg_lane_connected(lane))
        return "a connection to PostgreSQL";
    if (pg_lane_meets_locks(lane))
        return "a lock in PostgreSQL";
    if (admission_is_waiting(r))
        return "its turn behind other requests";
    if (admission_work(r) == WORK_ACK && pg_lane_idle(lane) == pg_lane_up(lane))
        return "the flusher";
    return "an answer from PostgreSQL";
}

static void inspect(const struct fcgi_connection *connection, void *context)
{
    struct inspection *found = context;
    struct worker *w = found->w;
    struct request *r = connection->request;
    /* A reload of nginx closes its kept connections, which ends this finding. */
    found->stale += connection->includes_version < QUEEN_INCLUDES_VERSION;
    found->is_busy |= connection->is_transferring;
    if (r == NULL)
        return;
    found->is_busy |= request_ticket(r) == NULL || admission_work(r) != WORK_WATCH;
    uint64_t running_ms = request_running_ms(r);
    if (w->settings.slow_request_ms == 0 || running_ms < (uint64_t)w->settings.slow_request_ms)
        return;
    found->slow++;
    if (request_mark_slow(r)) {
        WORKER_COUNT(w, slow_requests, 1);
        observe_slow(w, r, running_ms, waits_for(w, connection));
    }
}

bool inspection_run(struct worker *w)
{
    struct inspection found = {.w = w};
    fcgi_server_visit(w->server, inspect, &found);
    atomic_store(&w->slot.counters->slow_running, found.slow);
    if (atomic_exchange(&w->slot.counters->stale_includes, found.stale) == 0 && found.stale > 0)
        logger_warn("worker", "nginx includes: " QUEEN_STALE_INCLUDES);
    return found.is_busy;
}
