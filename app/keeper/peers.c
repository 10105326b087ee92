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
    /* A running host answers this one's first report at its next look. */
    ANSWER_MS = 5 * LOOK_MS,
    FIRST_LOOK_MS = 2000, /* the start waits so long for it */
};

struct peers {
    struct keeper *keeper;
    const struct metrics *metrics;
    struct pg_periodic periodic;
    uint64_t started_ms;
    uint64_t doubted_ms; /* when a look last found a peer, or failed */
    uint64_t reached_ms; /* since when no look has failed */
    bool cannot_note;    /* that was logged */
    struct loop_timer first_look;
    void (*looked)(const struct keeper *keeper);
};

PG_STATEMENT(look_statement, "host_has_peers", "select queen.host_has_peers_v1($1, $2, $3)",
             PG_TEXT, PG_TEXT, PG_INT8);

static void look_build(struct pg_job *job, struct pg_params *params)
{
    const struct peers *peers = TABLE_OWNER(job, struct peers, periodic.job);
    metrics_bind_host(peers->metrics, params);
    pg_param_int8(params, (int64_t)(loop_now_ms(peers->keeper->loop) - peers->started_ms));
}

/* True: the note has changed. */
static bool peers_note(struct peers *peers, const char *note, bool holds)
{
    const struct settings *settings = &peers->keeper->settings;
    if (!settings->spool || spool_has_note(settings, note) == holds)
        return false;
    struct err err;
    bool is_noted = spool_set_note(settings, note, holds, &err);
    if (!is_noted && !peers->cannot_note)
        logger_error("spool", "cannot note whether this host has peers: %s", err.text);
    peers->cannot_note = !is_noted;
    return is_noted;
}

/* SPOOL_HAS_LOOKED is written last, so that no worker takes the host to be alone meanwhile. */
static void peers_conclude(struct peers *peers, const PGresult *r, uint64_t now)
{
    bool is_open = pg_is_null(r, 0, 0), has_peers = !is_open && pg_get_bool(r, 0, 0);
    atomic_store(&peers->keeper->slot.counters->has_peers, has_peers);
    if (has_peers) {
        peers->doubted_ms = now;
        if (peers_note(peers, SPOOL_HAS_PEERS, true))
            logger_info("spool", "this host has peers, so it spools fewer pushes");
    } else if (now - peers->doubted_ms >= named_timer_ms("peer-grace", GRACE_MS)) {
        if (peers_note(peers, SPOOL_HAS_PEERS, false))
            logger_info("spool", "this host no longer has peers");
    }
    bool awaits_answer =
        is_open && now - peers->reached_ms < named_timer_ms("peer-answer", ANSWER_MS);
    bool is_unnoted = has_peers && !spool_has_note(&peers->keeper->settings, SPOOL_HAS_PEERS);
    (void)peers_note(peers, SPOOL_HAS_LOOKED, !awaits_answer && !is_unnoted);
}

static void first_look_end(struct loop_timer *timer)
{
    const struct peers *peers = TABLE_OWNER(timer, struct peers, first_look);
    peers->looked(peers->keeper);
}

static uint64_t look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct peers *peers = TABLE_OWNER(job, struct peers, periodic.job);
    struct loop *loop = peers->keeper->loop;
    uint64_t now = loop_now_ms(loop);
    if (outcome->status == PG_DONE)
        peers_conclude(peers, outcome->result, now);
    else
        peers->doubted_ms = peers->reached_ms = now;
    if (loop_timer_armed(&peers->first_look))
        loop_timer_set(loop, &peers->first_look, now);
    return LOOK_MS;
}

struct peers *peers_new(struct keeper *keeper, const struct metrics *metrics,
                        void (*looked)(const struct keeper *keeper))
{
    static const struct pg_step step = {&look_statement, look_build, look_done,
                                        "cannot look for other hosts"};
    struct peers *peers = mem_zalloc(sizeof *peers);
    peers->keeper = keeper;
    peers->metrics = metrics;
    peers->started_ms = peers->doubted_ms = peers->reached_ms = loop_now_ms(keeper->loop);
    peers->looked = looked;
    peers->first_look.fire = first_look_end;
    loop_timer_set(keeper->loop, &peers->first_look, peers->started_ms + FIRST_LOOK_MS);
    peers->periodic = (struct pg_periodic){.first = &step, .component = "spool"};
    pg_periodic_start(&peers->periodic, keeper->loop, keeper->lane);
    return peers;
}

void peers_free(struct peers *peers)
{
    pg_periodic_stop(&peers->periodic);
    loop_timer_cancel(peers->keeper->loop, &peers->first_look);
    free(peers);
}
