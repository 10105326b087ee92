/* The mode of a pooler: see pooler.h. */
#include "pg/pooler.h"

#include "base/clock.h"
#include "base/table.h"
#include "pg/connection.h"

enum { PROBE_TIMEOUT_MS = 5000 };

static enum { MODE_UNKNOWN, MODE_KEEPS, MODE_SHARES } mode;
static unsigned trial, finished_trial; /* a listener that connects again may find another mode */
static bool has_listened;
static const struct connection *last_connection; /* only compared */
static int last_backend;

PG_STATEMENT(probe_statement, "pooler_probe", "select");

void pooler_note_connection(const struct connection *c)
{
    if (c->channel != NULL && !c->extra) {
        mode = MODE_UNKNOWN;
        trial++;
    }
    last_connection = c;
    last_backend = c->session.backend;
}

void pooler_note_transaction(const struct connection *c, int backend)
{
    if (backend != c->session.backend || (backend == last_backend && c != last_connection))
        mode = MODE_SHARES;
    last_connection = c;
    last_backend = backend;
}

enum session_listening pooler_listening(void)
{
    if (mode == MODE_KEEPS)
        return SESSION_LISTEN;
    return mode == MODE_SHARES && has_listened ? SESSION_UNLISTEN : SESSION_SILENT;
}

static void probe_send(struct pooler_probe *probe)
{
    probe->job.deadline_ms = clock_mono_ms() + PROBE_TIMEOUT_MS;
    pg_lane_submit(probe->lanes[++probe->sent % POOLER_ROUND == 0], &probe->job);
}

/* The round after the verdict carries the LISTEN of each lane. */
static void probe_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pooler_probe *probe = TABLE_OWNER(job, struct pooler_probe, job);
    if (outcome->status != PG_DONE || probe->trial != trial || mode == MODE_SHARES)
        return;
    if (probe->sent == POOLER_PROBES) {
        mode = MODE_KEEPS;
        has_listened = true;
    }
    if (probe->sent < POOLER_PROBES + POOLER_ROUND)
        probe_send(probe);
    else
        finished_trial = trial;
}

void pooler_probe(struct pooler_probe *probe)
{
    if (finished_trial == trial || mode == MODE_SHARES || probe->job.state != PG_JOB_IDLE)
        return;
    probe->job = (struct pg_job){.statement = &probe_statement, .done = probe_done};
    probe->sent = 0;
    probe->trial = trial;
    probe_send(probe);
}
