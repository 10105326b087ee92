/* queen-flusher: commits the acks of all workers of one host, many per transaction. One per
 * instance. Starts the parts, says every ten seconds what it did, stops in order. */
#include "base/logger.h"
#include "base/program.h"
#include "base/signals.h"
#include "flusher/committer.h"
#include "flusher/intake.h"
#include "flusher/verdict.h"
#include "pg/supply.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum {
    SWEEP_MS = 5000, /* slots of processes that died */
    SUMMARY_MS = 10000,
    LOCK_MS = 200,   /* for a cursor: the other acks of its statement wait with it */
    DRAIN_MS = 8000, /* a stopping flusher waits so long for PostgreSQL and slow workers */
    /* Acks without a verdict, at most: some 50 MB. Beyond, nothing is read until it is half. */
    PENDING_MAX = 200000,
};

struct flusher {
    struct settings settings;
    struct loop *loop;
    struct shm *shm;
    struct slot slot;
    struct intake *intake;
    struct committer committer;
    struct loop_timer heartbeat, summary, drain_limit;
    uint64_t swept_at_ms;
    struct loop_io signals;
    bool flooded;  /* PENDING_MAX was reached */
    bool may_hang; /* a heartbeat has met the commit that is on its way */
    bool stopping;
};

static void flusher_read_on(struct flusher *f)
{
    f->flooded &= f->committer.pending > PENDING_MAX / 2;
    if (!f->flooded)
        intake_resume(f->intake);
}

/* While no batch can start, acks gather in the FIFO: reading each as it comes would only cost
 * wake-ups. Not so behind a commit that may hang, because an ack's deadline starts when it is
 * read. */
static bool flusher_take(const struct ack_record *record, struct slice tail, void *owner)
{
    struct flusher *f = owner;
    slot_count(&f->slot.counters->flusher_requests, 1);
    committer_add(&f->committer, record, tail);
    if (f->committer.pending >= PENDING_MAX && !f->flooded) {
        f->flooded = true;
        logger_warn("ack-fusion", "too many acks wait for PostgreSQL: reading no more for now");
    }
    return !f->flooded && (committer_has_room(&f->committer) || f->may_hang);
}

static void flusher_stop_when_drained(void *owner)
{
    struct flusher *f = owner;
    if (f->stopping && f->committer.pending == 0 && verdict_box_empty(f->committer.verdicts))
        loop_stop(f->loop);
}

static void flusher_idle(void *owner)
{
    struct flusher *f = owner;
    f->may_hang = false;
    flusher_read_on(f);
    flusher_stop_when_drained(f);
}

static void flusher_connection_freed(void *owner)
{
    struct flusher *f = owner;
    if (!committer_has_room(&f->committer))
        return;
    flusher_read_on(f);
    loop_task_queue(f->loop, &f->committer.flush);
}

static void flusher_heartbeat(struct loop_timer *timer)
{
    struct flusher *f = TABLE_OWNER(timer, struct flusher, heartbeat);
    uint64_t now = loop_now_ms(f->loop);
    slot_heartbeat(&f->slot);
    f->may_hang = f->committer.started > 0;
    flusher_read_on(f);
    supply_tend(&f->slot);
    atomic_store_explicit(&f->slot.counters->database_reconnects, pg_lane_lost(f->committer.lane),
                          memory_order_relaxed);
    if (now >= f->swept_at_ms + SWEEP_MS) {
        f->swept_at_ms = now;
        size_t freed = slot_sweep(f->shm);
        if (freed > 0)
            logger_info("flusher", "freed %zu slots of processes that died", freed);
    }
    loop_timer_set(f->loop, timer, now + SLOT_HEARTBEAT_MS);
}

static void flusher_summarise(struct flusher *f)
{
    struct committer *s = &f->committer;
    if (s->commits > 0)
        logger_info("ack-fusion",
                    "coalesce summary commits=%" PRIu64 " rows=%" PRIu64 " rows_per_commit=%.1f",
                    s->commits, s->rows, (double)s->rows / (double)s->commits);
    s->commits = s->rows = 0;
}

static void flusher_summary(struct loop_timer *timer)
{
    struct flusher *f = TABLE_OWNER(timer, struct flusher, summary);
    flusher_summarise(f);
    loop_timer_set(f->loop, timer, loop_now_ms(f->loop) + SUMMARY_MS);
}

static void flusher_drain_limit(struct loop_timer *timer)
{
    struct flusher *f = TABLE_OWNER(timer, struct flusher, drain_limit);
    logger_warn("flusher", "%zu acks still open after %d ms: exiting", f->committer.pending,
                DRAIN_MS);
    loop_stop(f->loop);
}

static void flusher_signal(struct loop_io *io, uint32_t)
{
    struct flusher *f = TABLE_OWNER(io, struct flusher, signals);
    struct signalfd_siginfo info;
    if (read(io->fd, &info, sizeof info) != (ssize_t)sizeof info || f->stopping ||
        !signal_asks_stop("flusher", info.ssi_signo))
        return;
    logger_info("flusher", "stopping on signal %u", info.ssi_signo);
    flusher_read_on(f);
    f->stopping = true;
    intake_stop(f->intake);
    loop_timer_set(f->loop, &f->drain_limit, loop_now_ms(f->loop) + DRAIN_MS);
    flusher_stop_when_drained(f);
}

/* One FIFO per worker is kept open. */
static void flusher_raise_open_files(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
}

static uint64_t flusher_patience_ms(const struct settings *s)
{
    /* Before the workers' own limit: behind it nobody knows whether something happened. */
    int64_t most = 4 * s->ack_verdict_timeout_ms / 5;
    return (uint64_t)(most < s->statement_timeout_ms ? most : s->statement_timeout_ms);
}

static bool flusher_start(struct flusher *f, struct err *err)
{
    const struct settings *s = &f->settings;
    uint32_t worker_slots = (uint32_t)s->worker_slots;
    if (!shm_attach(s, &f->shm, err) || !slot_claim(f->shm, SLOT_FLUSHER, &f->slot, err))
        return false;
    f->loop = loop_new();
    f->committer = (struct committer){
        .loop = f->loop,
        .verdicts = verdict_box_new(f->loop, f->shm, s->run_dir, worker_slots,
                                    flusher_stop_when_drained, f),
        .shm = f->shm,
        .counters = f->slot.counters,
        .patience_ms = flusher_patience_ms(s),
        .idle = flusher_idle,
        .owner = f,
    };
    struct pg_lane_config lane = {.name = "flusher",
                                  .conninfo = s->database_url,
                                  .connections = (int)s->flusher_connections,
                                  .statement_timeout_ms = (uint64_t)s->statement_timeout_ms,
                                  .lock_timeout_ms = LOCK_MS,
                                  .idle = flusher_connection_freed,
                                  .owner = f};
    f->committer.lane = pg_lane_new(f->loop, &lane);
    pg_lane_warm(f->committer.lane);
    committer_init(&f->committer);
    f->heartbeat.fire = flusher_heartbeat;
    f->summary.fire = flusher_summary;
    f->drain_limit.fire = flusher_drain_limit;
    /* Last: from here on workers send. */
    f->intake = intake_new(f->loop, s->run_dir, worker_slots, flusher_take, f, err);
    if (f->intake == NULL)
        return false;
    flusher_heartbeat(&f->heartbeat);
    loop_timer_set(f->loop, &f->summary, loop_now_ms(f->loop) + SUMMARY_MS);
    return true;
}

static void flusher_stop(struct flusher *f)
{
    f->committer.closing = true;
    pg_lane_free(f->committer.lane);
    committer_close(&f->committer);
    verdict_box_free(f->committer.verdicts);
    flusher_summarise(f);
    intake_free(f->intake);
    slot_release(&f->slot);
    shm_detach(f->shm);
    loop_free(f->loop);
}

int main(int argc, char **argv)
{
    static struct flusher f;
    struct err err;
    program_start(argc, argv, "queen-flusher",
                  "Commits the acks of all workers of an instance in batches.");
    logger_init("queen-flusher", LOGGER_INFO);
    int signals = signals_open(0);
    flusher_raise_open_files();
    if (!logger_load_settings(&f.settings, &err) || !flusher_start(&f, &err) ||
        !loop_watch(f.loop, &f.signals, signals, EPOLLIN, flusher_signal, &err)) {
        logger_error("flusher", "cannot start: %s", err.text);
        return EXIT_FAILURE;
    }
    logger_info("flusher", "ready: %" PRId64 " connections", f.settings.flusher_connections);
    program_ready();
    loop_limit_rounds(LOOP_ROUND_MAX_S);
    loop_run(f.loop);
    flusher_stop(&f);
    return EXIT_SUCCESS;
}
