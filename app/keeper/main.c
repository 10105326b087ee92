/* queen-keeper: what has to happen now and then, once per host: hints about writes of other hosts,
 * timers, draining the push spool, upkeep (hash rows, retention, expired keys), the dedup index,
 * reclaiming slots of dead processes. One per instance. */
#include "base/logger.h"
#include "base/program.h"
#include "base/run_file.h"
#include "base/signals.h"
#include "base/table.h"
#include "keeper/blocks.h"
#include "keeper/dedup.h"
#include "keeper/deletions.h"
#include "keeper/front.h"
#include "keeper/headroom.h"
#include "keeper/hints.h"
#include "keeper/keeper.h"
#include "keeper/maintenance.h"
#include "keeper/metrics.h"
#include "keeper/outbox.h"
#include "keeper/peers.h"
#include "keeper/readers.h"
#include "keeper/reclaim.h"
#include "keeper/spool.h"
#include "keeper/stuck.h"
#include "keeper/surplus.h"
#include "keeper/tenancy.h"
#include "keeper/timers.h"
#include "keeper/upkeep.h"
#include "pg/session.h"
#include "pg/supply.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum {
    SWEEP_MS = 5000,
    CONNECTIONS = 3, /* neither a step of upkeep nor a look at the queues may hold up a hint */
};

static void keeper_heartbeat(struct loop_timer *timer)
{
    struct keeper *k = TABLE_OWNER(timer, struct keeper, heartbeat_timer);
    slot_heartbeat(&k->slot);
    supply_tend(&k->slot);
    front_count_refusals(k);
    atomic_store_explicit(&k->slot.counters->database_reconnects, pg_lane_lost(k->lane),
                          memory_order_relaxed);
    loop_timer_set(k->loop, timer, loop_now_ms(k->loop) + SLOT_HEARTBEAT_MS);
}

static void keeper_sweep(struct loop_timer *timer)
{
    struct keeper *k = TABLE_OWNER(timer, struct keeper, sweep_timer);
    size_t freed = slot_sweep(k->shm);
    if (freed > 0)
        logger_info("keeper", "freed %zu slots of processes that died", freed);
    loop_timer_set(k->loop, timer, loop_now_ms(k->loop) + SWEEP_MS);
}

static void keeper_signal(struct loop_io *io, uint32_t)
{
    struct keeper *k = TABLE_OWNER(io, struct keeper, signals);
    struct signalfd_siginfo info;
    if (read(io->fd, &info, sizeof info) != (ssize_t)sizeof info ||
        !signal_asks_stop("keeper", info.ssi_signo))
        return;
    logger_info("keeper", "stopping on signal %u", info.ssi_signo);
    k->stopping = true;
    loop_stop(k->loop);
}

static bool keeper_watch_signals(struct keeper *k, struct err *err)
{
    int fd = signals_open(0);
    if (fd < 0)
        return err_set(err, "signalfd: %s", strerror(errno));
    return loop_watch(k->loop, &k->signals, fd, EPOLLIN, keeper_signal, err);
}

static bool keeper_start(struct keeper *k, struct err *err)
{
    if (!logger_load_settings(&k->settings, err))
        return false;
    session_use_stored_defaults(&k->settings);
    if (*k->settings.encryption_key != '\0') {
        k->cipher = cipher_new(&k->settings, err);
        if (k->cipher == NULL)
            return false;
    }
    k->loop = loop_new();
    if (!keeper_watch_signals(k, err) || !shm_attach(&k->settings, &k->shm, err) ||
        !slot_claim(k->shm, SLOT_KEEPER, &k->slot, err))
        return false;
    struct pg_lane_config lane = {.name = "keeper",
                                  .conninfo = k->settings.database_url,
                                  .connections = k->settings.share_connections ? 1 : CONNECTIONS,
                                  .channel = OUTBOX_CHANNEL,
                                  .notified = outbox_notified,
                                  .owner = k,
                                  .statement_timeout_ms =
                                      (uint64_t)k->settings.statement_timeout_ms};
    k->lane = pg_lane_new(k->loop, &lane);
    k->store = (struct store){.index = k->settings.dedup_cache ? k->shm : NULL,
                              .counters = k->slot.counters,
                              .packer = segment_packer_new((int)k->settings.zstd_level),
                              .hashes = &k->hashes,
                              .suspects = &k->suspects};
    k->heartbeat_timer.fire = keeper_heartbeat;
    k->sweep_timer.fire = keeper_sweep;
    keeper_heartbeat(&k->heartbeat_timer);
    keeper_sweep(&k->sweep_timer);
    return true;
}

static void keeper_ready(const struct keeper *k)
{
    struct err err;
    if (!run_file_write(&k->settings, RUN_FILE_KEEPER_READY, "", &err))
        logger_warn("keeper", "cannot note that it is ready: %s", err.text);
    logger_info("keeper", "ready");
    program_ready();
}

int main(int argc, char **argv)
{
    static struct keeper k;
    struct err err;
    program_start(argc, argv, "queen-keeper",
                  "Runs the background work of an instance: timers, retention, spool and metrics.");
    logger_init("queen-keeper", LOGGER_INFO);
    if (!keeper_start(&k, &err)) {
        logger_error("keeper", "cannot start: %s", err.text);
        return EXIT_FAILURE;
    }
    struct hints *hints = hints_new(&k, &err);
    if (hints == NULL) {
        logger_error("keeper", "cannot start: %s", err.text);
        return EXIT_FAILURE;
    }
    struct tenancy_note *tenancy = tenancy_note_new(&k);
    k.outbox = outbox_new(&k, hints);
    k.readers = readers_new(&k, hints);
    k.upkeep = upkeep_new(&k);
    struct surplus *surplus = surplus_new(&k);
    struct deletions *deletions = deletions_new(&k);
    struct stuck *stuck = stuck_new(&k, hints_hosts_lane(hints));
    struct headroom *headroom = headroom_new(&k);
    struct reclaim *reclaim = reclaim_new(&k);
    struct metrics *metrics = metrics_new(&k);
    struct peers *peers = peers_new(&k, metrics, keeper_ready);
    struct blocks *blocks = blocks_new(&k, metrics);
    struct timers *timers = timers_new(&k, hints, &err);
    struct maintenance *maintenance = maintenance_new(&k, hints);
    struct spool *spool = timers == NULL ? NULL : spool_new(&k, hints, maintenance, &err);
    if (spool == NULL) {
        logger_error("keeper", "cannot start: %s", err.text);
        return EXIT_FAILURE;
    }
    struct dedup_reader *dedup = k.settings.dedup_cache ? dedup_reader_new(&k) : NULL;
    loop_limit_rounds(LOOP_ROUND_MAX_S);
    loop_run(k.loop);
    if (dedup != NULL)
        dedup_reader_free(dedup);
    spool_free(spool);
    timers_free(timers);
    metrics_finish(metrics);
    pg_lane_free(k.lane);
    outbox_free(k.outbox);
    readers_free(k.readers);
    maintenance_free(maintenance);
    peers_free(peers);
    blocks_free(blocks);
    metrics_free(metrics);
    upkeep_free(k.upkeep);
    surplus_free(surplus);
    deletions_free(deletions);
    tenancy_note_free(tenancy);
    reclaim_free(reclaim);
    headroom_free(headroom);
    hints_free(hints);
    stuck_free(stuck);
    segment_packer_free(k.store.packer);
    cipher_free(k.cipher);
    buf_free(&k.hashes);
    free(k.suspects.at);
    slot_release(&k.slot);
    shm_detach(k.shm);
    loop_free(k.loop);
    return EXIT_SUCCESS;
}
