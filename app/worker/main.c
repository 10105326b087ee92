/* queen-worker: one FastCGI worker process. Starts the parts, runs the engine, stops in order. */
#include "base/control.h"
#include "base/logger.h"
#include "base/program.h"
#include "base/settings_names.h"
#include "base/signals.h"
#include "base/sizing.h"
#include "fcgi/listener.h"
#include "log/cipher.h"
#include "pg/progress.h"
#include "pg/session.h"
#include "pg/supply.h"
#include "worker/access/audit.h"
#include "worker/access/block_wait.h"
#include "worker/access/gate.h"
#include "worker/ack/ack.h"
#include "worker/admission/admission.h"
#include "worker/admission/gathering.h"
#include "worker/append/push_call.h"
#include "worker/core/decline.h"
#include "worker/core/group_activity.h"
#include "worker/core/memory.h"
#include "worker/core/observe.h"
#include "worker/core/queue_list.h"
#include "worker/lifecycle/blocking.h"
#include "worker/lifecycle/drain.h"
#include "worker/lifecycle/inspection.h"
#include "worker/pop/claim/pop_holders.h"
#include "worker/pop/deliver/pop_served.h"
#include "worker/pop/request/pop_call.h"
#include "worker/pop/request/pop_engine.h"
#include "worker/routes.h"
#include "worker/status/parked.h"
#include "worker/transaction/transaction.h"
#include "worker/wait/waiters.h"
#include "worker/wait/wake.h"

#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum {
    DRAIN_MS = 8000, /* a stopping worker waits so long for what is on its way */
    LEAST_LOCK_MS = 250,
};

struct worker_process {
    struct worker w;
    struct loop_io signals;
    struct loop_timer heartbeat, drain_limit;
};

static void worker_screen(struct request *r, void *owner)
{
    if (!decline_screen(owner, r))
        routes_screen(owner, r);
}

static void worker_request(struct request *r, void *)
{
    routes_dispatch(r);
}

static void worker_answered(struct request *r, int status, struct slice body, void *worker)
{
    /* No failure: another host answers it, or no client has sent it. */
    if (status == STATUS_DECLINED || (status == 405 && decline_is_check(r)))
        return;
    gathering_note_answer(worker);
    status = admission_answered(r, status, body);
    audit_answered(r, status);
    observe_answer(worker, r, status, body);
}

static void worker_drained(void *owner)
{
    struct worker *w = owner;
    loop_stop(w->loop);
}

static void worker_drain_limit(struct loop_timer *timer)
{
    struct worker_process *p = TABLE_OWNER(timer, struct worker_process, drain_limit);
    logger_warn("worker", "requests still open after %d ms: exiting", DRAIN_MS);
    loop_stop(p->w.loop);
}

/* Other workers have taken over: this one lets its parked polls run to their normal end. */
static void worker_retire(struct worker_process *p)
{
    struct worker *w = &p->w;
    int64_t longest_ms = w->settings.pop_max_timeout_ms + w->settings.request_timeout_ms;
    logger_info("worker", "retiring");
    loop_timer_set(w->loop, &p->drain_limit,
                   loop_now_ms(w->loop) + (uint64_t)longest_ms + DRAIN_MS);
    fcgi_server_retire(w->server);
}

/* Another supervisor may be the parent too, but gives its children no socket of this name. */
static bool is_own_pool(pid_t sender)
{
    const char *socket = getenv("NOTIFY_SOCKET");
    return sender == getppid() && socket != NULL && strstr(socket, "/" READY_SOCKET) != NULL;
}

static void worker_signal(struct loop_io *io, uint32_t)
{
    struct worker_process *p = TABLE_OWNER(io, struct worker_process, signals);
    struct signalfd_siginfo info;
    if (read(io->fd, &info, sizeof info) != (ssize_t)sizeof info || p->w.stopping)
        return;
    /* Only the pool has started a replacement by then. */
    if (info.ssi_signo == SIGUSR2 && is_own_pool((pid_t)info.ssi_pid)) {
        worker_retire(p);
        return;
    }
    if (!signal_asks_stop("worker", info.ssi_signo))
        return;
    logger_info("worker", "stopping on signal %u", info.ssi_signo);
    p->w.stopping = true;
    loop_timer_set(p->w.loop, &p->drain_limit, loop_now_ms(p->w.loop) + DRAIN_MS);
    fcgi_server_stop(p->w.server);
    listener_close();
    waiters_wake(&p->w, 0, 0, 0);
    pop_answer_parked(&p->w);
}

static void worker_gauge_lanes(struct worker *w)
{
    const struct pg_lane *lanes[] = {w->ack_lane,     w->pop_lane,   w->push_lane,
                                     w->admin_lane,   w->kv_lane,    w->transaction_lane,
                                     w->streams_lane, w->report_lane};
    size_t up = 0, idle = 0, waiting = 0;
    for (size_t i = 0; i < sizeof lanes / sizeof *lanes; i++) {
        if (i > 0 && lanes[i] == w->ack_lane) /* shared */
            continue;
        up += pg_lane_up(lanes[i]);
        idle += pg_lane_idle(lanes[i]);
        waiting += pg_lane_queued(lanes[i]);
    }
    atomic_store(&w->slot.counters->database_connections, up);
    atomic_store(&w->slot.counters->database_idle, idle);
    atomic_store(&w->slot.counters->database_waiting, waiting);
}

static void worker_heartbeat(struct loop_timer *timer)
{
    struct worker_process *p = TABLE_OWNER(timer, struct worker_process, heartbeat);
    struct worker *w = &p->w;
    slot_heartbeat(&w->slot);
    atomic_store(&w->slot.counters->connections, fcgi_server_connections(w->server));
    atomic_store(&w->slot.counters->request_memory, fcgi_server_memory_bytes(w->server));
    atomic_store(&w->slot.counters->memory_short, fcgi_server_memory_is_short(w->server));
    supply_tend(&w->slot);
    worker_gauge_lanes(w);
    ack_pipe_check(w);
    pop_watch_keeper(w);
    storage_look(w);
    memory_trim(w);
    drain_tend(w, inspection_run(w));
    decline_tend(w);
    if (w->decline.knows_balancer && decline_lacks_database(w))
        pop_answer_balanced(w);
    loop_timer_set(w->loop, timer, loop_now_ms(w->loop) + SLOT_HEARTBEAT_MS);
}

static struct pg_lane *worker_lane(struct worker *w, const char *name, int64_t connections,
                                   unsigned lock_timeout_ms, void (*idle)(void *owner))
{
    struct pg_lane_config config = {.name = name,
                                    .conninfo = w->settings.database_url,
                                    .connections = (int)connections,
                                    .statement_timeout_ms =
                                        (uint64_t)w->settings.statement_timeout_ms,
                                    .lock_timeout_ms = lock_timeout_ms,
                                    .idle = idle,
                                    .owner = w};
    return pg_lane_new(w->loop, &config);
}

/* Renewals have a line of their own in the ack lane, so other short calls can join it. */
static struct pg_lane *worker_shareable_lane(struct worker *w, const char *name,
                                             int64_t connections, unsigned lock_timeout_ms)
{
    return w->settings.share_connections ? pg_lane_share(w->ack_lane)
                                         : worker_lane(w, name, connections, lock_timeout_ms, NULL);
}

/* A lane has few connections, so statements that wait for locks hold up all the others. They give
 * way well before those would be refused, and are repeated until their deadline (pg/call.h). */
static unsigned worker_lock_timeout_ms(const struct settings *s)
{
    return s->admit_wait_ms / 4 > LEAST_LOCK_MS ? (unsigned)s->admit_wait_ms / 4 : LEAST_LOCK_MS;
}

/* Client connections that the open-file limit leaves room for. */
static size_t worker_max_connections(const struct worker *w)
{
    struct rlimit limit = {0};
    size_t wanted = (size_t)w->settings.max_connections;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return 512;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
    if (limit.rlim_cur == RLIM_INFINITY || wanted + RESERVED_DESCRIPTORS <= limit.rlim_cur)
        return wanted;
    return limit.rlim_cur > 2 * RESERVED_DESCRIPTORS ? limit.rlim_cur - RESERVED_DESCRIPTORS : 64;
}

static bool worker_start(struct worker_process *p, struct err *err)
{
    struct worker *w = &p->w;
    const struct settings *s = &w->settings;
    w->settings.max_memory_mb = sizing_body_memory_mb(s);
    w->loop = loop_new();
    w->packer = segment_packer_new((int)s->zstd_level);
    w->unpacker = segment_unpacker_new();
    w->cipher = cipher_new(s, err);
    if (w->cipher == NULL || !gate_start(w, routes_admit, err))
        return false;
    if (!shm_attach(s, &w->shm, err) || !slot_claim(w->shm, SLOT_WORKER, &w->slot, err))
        return false;
    const struct wake_callbacks on_wake = {pop_answer_parked, push_dispatch_soon};
    pop_engine_start(w);
    if (!ack_pipe_start(w, err) || !wake_start(w, on_wake, err))
        return false;
    session_use_queue_defaults(s);
    unsigned lock_ms = worker_lock_timeout_ms(s);
    w->push_lane =
        worker_lane(w, "push", s->push_connections, PUSH_LOCK_MS, push_dispatch_lane_idle);
    if (!push_start(w, err))
        return false;
    w->pop_lane = worker_lane(w, "pop", s->pop_connections, 0, pop_lane_idle);
    w->ack_lane = worker_lane(w, "ack", s->ack_connections, lock_ms, NULL);
    pg_lane_warm(w->push_lane);
    pg_lane_warm(w->pop_lane);
    pg_lane_warm(w->ack_lane);
    w->admin_lane = worker_shareable_lane(w, "admin", s->admin_connections, lock_ms);
    w->kv_lane = worker_shareable_lane(w, "kv", s->kv_connections, lock_ms);
    w->transaction_lane =
        worker_shareable_lane(w, "transaction", s->transaction_connections, lock_ms);
    w->streams_lane = worker_shareable_lane(w, "streams", s->streams_connections, lock_ms);
    /* A bulk change needs many locks in one try, and this lane's calls expect slow ones ahead. */
    w->report_lane = worker_lane(w, "report", s->report_connections, 4 * lock_ms, NULL);
    w->timers_fifo = -1;
    block_wait_start(w, routes_admit);
    queue_lists_start(w, blocking_tend);
    parked_start(w);
    group_activity_start(w);
    pop_served_start(w);
    pop_holders_start(w, pop_calls_named);
    pg_progress_start(w->loop, w->admin_lane);
    admission_start(w, routes_dispatch);
    transaction_limiter_start(w);
    struct fcgi_server_config config = {
        .listen_fd = 0, /* spawn-fcgi and systemd hand the listening socket over as stdin */
        .io_threads = (int)s->io_threads,
        .max_body_bytes = (size_t)s->max_body_bytes,
        .max_connections = worker_max_connections(w),
        .max_body_memory = (size_t)s->max_memory_mb << 20,
        .body_patience_ms = (uint64_t)s->admit_hold_ms,
        .screen = worker_screen,
        .handle = worker_request,
        .answered = worker_answered,
        .ended = admission_ended,
        .drained = worker_drained,
        .owner = w,
    };
    if (!fcgi_server_start(w->loop, &config, &w->server, err))
        return false;
    listener_record(s);
    p->heartbeat.fire = worker_heartbeat;
    p->drain_limit.fire = worker_drain_limit;
    worker_heartbeat(&p->heartbeat);
    gathering_start(w, config.max_connections);
    return true;
}

static void worker_stop(struct worker *w)
{
    pg_lane_free(w->push_lane);
    pg_lane_free(w->pop_lane);
    pg_lane_free(w->ack_lane);
    pg_lane_free(w->admin_lane);
    pg_lane_free(w->kv_lane);
    pg_lane_free(w->transaction_lane);
    pg_lane_free(w->streams_lane);
    pg_lane_free(w->report_lane);
    pg_progress_stop();
    push_spool_stop(w);
    wake_stop(w);
    ack_pipe_stop(w);
    segment_packer_free(w->packer);
    segment_unpacker_free(w->unpacker);
    slot_release(&w->slot);
}

int main(int argc, char **argv)
{
    struct worker_process p = {0};
    struct err err;
    /* A connection's memory is taken by one thread and given back by another: with an arena for
     * each thread, parked polls would hold on to twice of what they use. */
    (void)mallopt(M_ARENA_MAX, 1);
    program_start(
        argc, argv, "queen-worker",
        "Serves the HTTP API over FastCGI, on a listening socket that is its descriptor 0.");
    (void)prctl(PR_SET_NAME, "queen-worker"); /* the pool may have started it by a descriptor */
    logger_init("queen-worker", LOGGER_INFO);
    int signals = signals_open(0);
    if (!logger_load_settings(&p.w.settings, &err) || !listener_check(&p.w.settings, &err) ||
        !worker_start(&p, &err) ||
        !loop_watch(p.w.loop, &p.signals, signals, EPOLLIN, worker_signal, &err)) {
        logger_error("worker", "cannot start: %s", err.text);
        return EXIT_FAILURE;
    }
    logger_info("worker", "serving in slot %u", p.w.slot.index);
    settings_log_warnings(&p.w.settings);
    program_ready();
    loop_limit_rounds(LOOP_ROUND_MAX_S);
    loop_run(p.w.loop);
    /* What is still open dies with the process; PostgreSQL and the leases are the truth. */
    worker_stop(&p.w);
    return EXIT_SUCCESS;
}
