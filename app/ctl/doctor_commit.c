/* Times a few durable commits, and says what helps if they are slow. */
#include "ctl/doctor_commit.h"

#include "pg/blocking.h"
#include "pg/sql.h"

#include <stdlib.h>

enum {
    SAMPLES = 5,
    LIMIT_MS = 5000, /* for one commit */
};

/* From here on, single messages mostly wait for commits. */
static constexpr int SLOW_MS = 2;

/* A broker needs this function only with synchronous standbys, so a role may lack it. */
static const char denied_sql[] =
    "select count(*) from pg_proc where proname = 'pg_logical_emit_message'"
    " and proargtypes[2] = 'text'::regtype and not has_function_privilege(oid, 'execute')";

/* A commit waits for the disk and the standbys only if its transaction has an id and wrote WAL. */
static const char write_sql[] = "select pg_logical_emit_message(true, 'queen', ''::text)";

/* Both statements travel in one message, and statement_timestamp() is when that arrived. So the
 * time has no round trip in it, and a pooler runs both in the same session. */
static const char commit_sql[] =
    "commit; select 1000 * extract(epoch from clock_timestamp() - statement_timestamp())";

/* The server warns when a wait for standbys is cancelled, and the finding already says so. */
static void notice_ignore(void *, const PGresult *) {}

static bool commit_is_measurable(struct findings *f, PGconn *pg)
{
    struct err err;
    int64_t denied;
    if (!sql_number(pg, denied_sql, &denied, &err)) {
        finding_unchecked(f, &err);
        return false;
    }
    if (denied > 0)
        finding(f, SEVERITY_OK,
                "not measured, because the role may not call pg_logical_emit_message()");
    return denied == 0;
}

/* Reports its own failure. */
static bool commit_measure(struct findings *f, PGconn *pg, double *ms)
{
    struct err err;
    if (!sql_begin(pg, &err) || !sql_run(pg, write_sql, 0, NULL, &err)) {
        finding_unchecked(f, &err);
        return false;
    }
    PGresult *r = pg_exec_within(pg, commit_sql, LIMIT_MS, &err);
    bool measured = PQresultStatus(r) == PGRES_TUPLES_OK;
    if (measured)
        *ms = strtod(PQgetvalue(r, 0, 0), NULL);
    else
        finding(f, SEVERITY_WARNING,
                "a commit did not finish: %s. Check the server's disk, and the standbys in "
                "pg_stat_replication.",
                r == NULL ? err.text : PQresultErrorMessage(r));
    PQclear(r);
    return measured;
}

static int ms_compare(const void *a, const void *b)
{
    double left = *(const double *)a, right = *(const double *)b;
    return (left > right) - (left < right);
}

/* A slow disk is no fault, so the advice is no warning. */
static void commit_report(struct findings *f, double ms, const struct settings *s)
{
    static const char fast_pops[] =
        " QUEEN_CONSUME_FAST=true also saves each pop its wait, but a crash or failover of"
        " PostgreSQL can then deliver leased messages again at once.";
    if (ms <= SLOW_MS)
        finding(f, SEVERITY_OK, "%.2f ms", ms);
    else
        finding(f, SEVERITY_OK,
                "%.2f ms, which is over %d ms. Push, pop and ack in batches, so that many messages "
                "share a commit.%s",
                ms, SLOW_MS, s->consume_fast ? "" : fast_pops);
}

void doctor_commit_time(struct findings *f, PGconn *pg, const struct settings *s)
{
    double ms[SAMPLES];
    f->check = "commit time";
    if (!commit_is_measurable(f, pg))
        return;
    (void)PQsetNoticeReceiver(pg, notice_ignore, NULL);
    for (int i = 0; i < SAMPLES; i++)
        if (!commit_measure(f, pg, &ms[i]))
            return;
    qsort(ms, SAMPLES, sizeof *ms, ms_compare);
    commit_report(f, ms[SAMPLES / 2], s);
}
