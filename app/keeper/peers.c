/* Notes whether this host has peers. */
#include "keeper/peers.h"

#include "base/logger.h"
#include "base/named_timer.h"
#include "base/table.h"
#include "log/spool.h"
#include "pg/periodic.h"
#include "pg/result.h"

#include <stdlib.h>

enum {
    LOOK_MS = 2000,
    /* A peer still counts after it has gone, because it may be restarting. Only time in which this
     * host has its database counts, since no host can report during an outage. */
    GRACE_MS = 300000,
};

struct peers {
    struct keeper *keeper;
    const struct metrics *metrics;
    struct pg_periodic periodic;
    uint64_t started_ms;
    uint64_t doubted_ms; /* when a look last found a peer, or failed */
    bool cannot_note;    /* that was logged */
};

PG_STATEMENT(look_statement, "host_has_peers", "select queen.host_has_peers_v1($1, $2, $3)",
             PG_TEXT, PG_TEXT, PG_INT8);

static void look_build(struct pg_job *job, struct pg_params *params)
{
    const struct peers *peers = TABLE_OWNER(job, struct peers, periodic.job);
    metrics_bind_host(peers->metrics, params);
    pg_param_int8(params, (int64_t)(loop_now_ms(peers->keeper->loop) - peers->started_ms));
}

static void peers_note(struct peers *peers, bool has_peers)
{
    const struct settings *settings = &peers->keeper->settings;
    if (!settings->spool || spool_has_note(settings, SPOOL_HAS_PEERS) == has_peers)
        return;
    struct err err;
    bool is_noted = spool_set_note(settings, SPOOL_HAS_PEERS, has_peers, &err);
    if (is_noted)
        logger_info("spool", has_peers ? "this host has peers, so it spools fewer pushes"
                                       : "this host no longer has peers");
    else if (!peers->cannot_note)
        logger_error("spool", "cannot note whether this host has peers: %s", err.text);
    peers->cannot_note = !is_noted;
}

static uint64_t look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct peers *peers = TABLE_OWNER(job, struct peers, periodic.job);
    uint64_t now = loop_now_ms(peers->keeper->loop);
    if (outcome->status != PG_DONE) {
        peers->doubted_ms = now;
    } else if (pg_get_bool(outcome->result, 0, 0)) {
        peers->doubted_ms = now;
        peers_note(peers, true);
    } else if (now - peers->doubted_ms >= named_timer_ms("peer-grace", GRACE_MS)) {
        peers_note(peers, false);
    }
    return LOOK_MS;
}

struct peers *peers_new(struct keeper *keeper, const struct metrics *metrics)
{
    static const struct pg_step step = {&look_statement, look_build, look_done,
                                        "cannot look for other hosts"};
    struct peers *peers = mem_zalloc(sizeof *peers);
    peers->keeper = keeper;
    peers->metrics = metrics;
    peers->started_ms = peers->doubted_ms = loop_now_ms(keeper->loop);
    peers->periodic = (struct pg_periodic){.first = &step, .component = "spool"};
    pg_periodic_start(&peers->periodic, keeper->loop, keeper->lane);
    return peers;
}

void peers_free(struct peers *peers)
{
    pg_periodic_stop(&peers->periodic);
    free(peers);
}
