/* One connection of a lane: its states, and what an answer of the server means for a job. */
#include "pg/connection.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/table.h"
#include "pg/cancel.h"
#include "pg/conninfo.h"
#include "pg/primary.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

enum {
    OPEN_TIMEOUT_MS = 5000,  /* connecting and session set-up together */
    PROBE_TIMEOUT_MS = 2000, /* the same for a probe */
    BACKOFF_MIN_MS = 50,
    BACKOFF_MAX_MS = 1000,
    SILENT_MS = 2000,          /* without an answer: the server may be dead */
    SETTLED_MS = 1000,         /* up this long: the next loss is a new event, tried again at once */
    PARAMS_KEEP = 1024 * 1024, /* bytes of scratch that a connection keeps */
    BLOAT_BYTES = 4 * 1024 * 1024,
    BLOAT_KEEP_MS = 3000, /* after the last message of that size */
    OLDEST_SERVER = 140000,
};

/* A statement that was sent then got no answer until its deadline. All connections of this process
 * lead to the same server: what has been silent since may be as dead, and is opened anew before it
 * keeps another statement waiting for as long. */
static uint64_t silent_since_ms;

/* One line, cut to size; libpq's texts end in newlines and have several. */
static void text_copy(char out[256], const char *text)
{
    size_t n = 0;
    for (; *text != '\0' && n < 255; text++) {
        bool space = *text == '\n' || *text == '\t' || *text == '\r';
        if (!space || (n > 0 && out[n - 1] != ' '))
            out[n++] = space ? ' ' : *text;
    }
    while (n > 0 && out[n - 1] == ' ')
        n--;
    out[n] = '\0';
}

/* "function f(arguments) does not exist": with named arguments, the cut would remove the reason. */
static void text_drop_arguments(char out[256], const char *text)
{
    const char *open = strchr(text, '('), *close = strrchr(text, ')');
    if (strlen(text) > 255 && open != NULL && close != NULL)
        (void)snprintf(out, 256, "%.*s(...%s", (int)(open - text), text, close);
}

static uint64_t backoff_ms(unsigned failures)
{
    if (failures == 0)
        return 0;
    uint64_t ms = failures > 5 ? BACKOFF_MAX_MS : (uint64_t)BACKOFF_MIN_MS << (failures - 1);
    if (ms > BACKOFF_MAX_MS)
        ms = BACKOFF_MAX_MS;
    uint32_t random = 0;
    if (getrandom(&random, sizeof random, 0) != (ssize_t)sizeof random)
        return ms;
    return ms / 2 + random % (ms / 2 + 1);
}

static bool connection_is_up(const struct connection *c)
{
    return c->state >= CONN_IDLE;
}

static void statement_forget(struct connection *c)
{
    PQclear(c->rows);
    c->rows = NULL;
    c->refused = c->broken = c->uncertain = c->replan = c->unsent = false;
    c->sqlstate[0] = c->text[0] = '\0';
}

static void connection_shut(struct connection *c)
{
    loop_unwatch(c->loop, &c->io);
    PQfinish(c->pg);
    c->pg = NULL;
    c->state = CONN_DOWN;
    c->job = NULL;
    c->prepared_count = 0;
    c->bloated = false;
}

/* Closes and plans the next attempt. */
static void connection_restart(struct connection *c)
{
    uint64_t now = loop_now_ms(c->loop);
    if (connection_is_up(c) && now - c->up_since_ms >= SETTLED_MS)
        c->failures = 0;
    if (!connection_is_up(c))
        c->host++;
    connection_shut(c);
    /* The hosts of a list are tried without a pause; the backoff lies between rounds. */
    unsigned rounds = c->failures % c->host_count == 0 ? c->failures / c->host_count : 0;
    loop_timer_set(c->loop, &c->timer, now + backoff_ms(rounds));
    c->failures++;
}

/* The connection is of no use any more: its job gets an outcome or goes back to the queue. */
static void connection_lost(struct connection *c, const char *why)
{
    char text[256];
    text_copy(text, why);
    struct pg_job *job = c->job;
    bool was_up = connection_is_up(c) || c->renewing;
    c->renewing = false;
    bool nothing_happened = c->state == CONN_PREPARING || c->unsent || c->replan;
    struct pg_outcome outcome = {.status = PG_UNKNOWN, .text = text};
    char refusal[256];
    if (c->refused && !c->uncertain) {
        outcome.status = PG_REFUSED;
        memcpy(outcome.sqlstate, c->sqlstate, sizeof outcome.sqlstate);
        memcpy(refusal, c->text, sizeof refusal);
        outcome.text = refusal;
    }
    statement_forget(c);
    connection_restart(c);
    if (c->lane != NULL)
        lane_connection_down(c->lane, was_up, text);
    if (job == NULL)
        return;
    if (nothing_happened)
        lane_job_again(c->lane, job);
    else
        lane_job_over(c->lane, job, &outcome);
}

static void connection_ready(struct loop_io *io, uint32_t events);

static void connection_watch(struct connection *c, uint32_t events)
{
    struct err err;
    if (!loop_watch(c->loop, &c->io, PQsocket(c->pg), events, connection_ready, &err))
        die("cannot watch a database connection: %s", err.text);
}

/* Sends what libpq holds back; a message that the socket does not take yet waits for it. */
static bool connection_flush(struct connection *c)
{
    int left = PQflush(c->pg);
    if (left < 0)
        return false;
    if (c->unsent != (left > 0)) {
        c->unsent = left > 0;
        loop_rewatch(c->loop, &c->io, c->unsent ? EPOLLIN | EPOLLOUT : EPOLLIN);
    }
    return true;
}

/* A message was given to libpq. */
static void connection_sent(struct connection *c, int accepted)
{
    c->asked_ms = clock_mono_ms(); /* the round may have begun long ago */
    c->unsent = false;
    if (accepted == 1 && connection_flush(c))
        return;
    c->unsent = true; /* not all of it has left: nothing can have happened */
    connection_lost(c, PQerrorMessage(c->pg));
}

static void session_begin(struct connection *c)
{
    if (PQserverVersion(c->pg) < OLDEST_SERVER) {
        connection_lost(c, "the server is older than PostgreSQL 14");
        return;
    }
    if (PQsetnonblocking(c->pg, 1) != 0) {
        connection_lost(c, PQerrorMessage(c->pg));
        return;
    }
    c->state = CONN_SESSION;
    connection_watch(c, EPOLLIN);
    connection_sent(c, session_send(c->pg, c->lock_timeout_ms, c->channel));
}

static void session_end(struct connection *c)
{
    if (c->refused || c->rows == NULL) {
        char text[256];
        memcpy(text, c->text, sizeof text);
        connection_lost(c, text);
        return;
    }
    struct session session = session_read(c->rows);
    if (session.read_only) {
        connection_lost(c, "the server is read-only (a standby, or default_transaction_read_only)");
        return;
    }
    statement_forget(c);
    loop_timer_cancel(c->loop, &c->timer);
    c->state = CONN_IDLE;
    c->up_since_ms = loop_now_ms(c->loop);
    c->session = session;
    primary_reached(c);
    if (c->renewing)
        lane_connection_renewed(c->lane);
    else if (c->lane != NULL)
        lane_connection_up(c->lane);
    c->renewing = false;
}

/* Goes on connecting. libpq may have replaced the socket by another, even of the same number. */
static void opening_poll(struct connection *c)
{
    loop_unwatch(c->loop, &c->io);
    switch (PQconnectPoll(c->pg)) {
    case PGRES_POLLING_READING:
        connection_watch(c, EPOLLIN);
        break;
    case PGRES_POLLING_WRITING:
        connection_watch(c, EPOLLOUT);
        break;
    case PGRES_POLLING_OK:
        session_begin(c);
        break;
    default:
        connection_lost(c, PQerrorMessage(c->pg));
    }
}

static void connection_notice(void *owner, const PGresult *r)
{
    struct connection *c = owner;
    const char *function = PQresultErrorField(r, PG_DIAG_SOURCE_FUNCTION);
    const char *text = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    /* The server gave up waiting for its synchronous standbys: it reports success, but a failover
     * may lose this commit. There is no code for it, and the text is translated. */
    if (function != NULL && strcmp(function, "SyncRepWaitForLSN") == 0)
        c->uncertain = true;
    logger_debug(c->application_name, "server: %s", text != NULL ? text : "(no text)");
}

static void opening_begin(struct connection *c)
{
    struct err err;
    c->pg = pg_connect_start(c->conninfo, c->application_name, c->host, &err);
    c->state = CONN_OPENING;
    if (c->pg == NULL) {
        connection_lost(c, err.text);
        return;
    }
    PQsetNoticeReceiver(c->pg, connection_notice, c);
    if (PQstatus(c->pg) == CONNECTION_BAD) {
        connection_lost(c, PQerrorMessage(c->pg));
        return;
    }
    uint64_t timeout_ms = c->lane != NULL ? OPEN_TIMEOUT_MS : PROBE_TIMEOUT_MS;
    loop_timer_set(c->loop, &c->timer, loop_now_ms(c->loop) + timeout_ms);
    connection_watch(c, EPOLLOUT);
}

static void connection_note_size(struct connection *c, size_t bytes)
{
    if (bytes < BLOAT_BYTES || c->channel != NULL) /* a listener would miss notifications */
        return;
    c->bloated = true;
    loop_timer_set(c->loop, &c->timer, loop_now_ms(c->loop) + BLOAT_KEEP_MS);
}

/* libpq never shrinks its buffers: only a new connection gives their memory back. */
static void connection_renew_if_due(struct connection *c)
{
    if (!c->bloated || c->state != CONN_IDLE || loop_timer_armed(&c->timer))
        return;
    connection_shut(c);
    c->renewing = true;
    opening_begin(c);
}

static void connection_timer(struct loop_timer *timer)
{
    struct connection *c = TABLE_OWNER(timer, struct connection, timer);
    if (c->state == CONN_DOWN)
        opening_begin(c);
    else if (connection_is_up(c))
        connection_renew_if_due(c);
    else
        connection_lost(c, "no session within 5 s");
}

static bool statement_is_prepared(const struct connection *c, const struct pg_statement *statement)
{
    for (size_t i = 0; i < c->prepared_count; i++)
        if (c->prepared[i] == statement)
            return true;
    return false;
}

static void statement_types(const struct pg_statement *s, Oid types[PG_MAX_PARAMS])
{
    for (int i = 0; i < s->param_count; i++)
        types[i] = (Oid)s->types[i];
}

static void statement_prepare(struct connection *c)
{
    const struct pg_statement *s = c->job->statement;
    Oid types[PG_MAX_PARAMS];
    statement_types(s, types);
    c->state = CONN_PREPARING;
    connection_sent(c, PQsendPrepare(c->pg, s->name, s->sql, s->param_count, types));
}

/* Opens a pipeline with the job's scope and timeout. A pipeline is one transaction and one
 * round trip, so the setting cannot outlast the statement that follows, even behind a pooler. */
static bool statement_send_scope(struct connection *c)
{
    const int length = (int)c->job->scope.n, binary = 1;
#define SET_SCOPE "select set_config('queen.scope', $1, true)"
    const char *sql = c->job->impatient ? SET_SCOPE ", set_config('lock_timeout', '100ms', true)"
                      : c->job->brief ? SET_SCOPE ", set_config('statement_timeout', '500ms', true)"
                                      : SET_SCOPE;
    c->scope_pending = true;
    return PQenterPipelineMode(c->pg) == 1 &&
           PQsendQueryParams(c->pg, sql, 1, NULL, &c->job->scope.p, &length, &binary, 1) == 1;
}

/* Behind a pooler nothing may outlive the transaction: the statement is unnamed and travels in one
 * pipeline with its settings. */
static bool statement_send(struct connection *c, const char *const *values, const int *formats)
{
    const struct pg_statement *s = c->job->statement;
    const struct pg_params *p = &c->params;
    bool pooled = c->session.pooled,
         scoped = c->job->scope.n > 0 || c->job->impatient || c->job->brief;
    Oid types[PG_MAX_PARAMS];
    statement_types(s, types);
    c->setup_pending = pooled;
    c->scope_pending = false;
    if ((pooled && !session_send_pooled(c->pg, c->lock_timeout_ms)) ||
        (scoped && !statement_send_scope(c)))
        return false;
    int accepted =
        pooled ? PQsendQueryParams(c->pg, s->sql, p->count, types, values, p->length, formats, 1)
               : PQsendQueryPrepared(c->pg, s->name, p->count, values, p->length, formats, 1);
    return accepted == 1 && (!(pooled || scoped) || PQpipelineSync(c->pg) == 1);
}

static void statement_execute(struct connection *c)
{
    const struct pg_statement *s = c->job->statement;
    struct pg_params *p = &c->params;
    const char *values[PG_MAX_PARAMS];
    int formats[PG_MAX_PARAMS];
    pg_params_clear(p);
    if (c->job->build != NULL)
        c->job->build(c->job, p);
    if (p->count != s->param_count)
        die("statement %s: %d parameters, not %d", s->name, p->count, s->param_count);
    for (int i = 0; i < p->count; i++) {
        formats[i] = 1;
        values[i] = p->length[i] < 0 ? NULL : p->length[i] == 0 ? "" : p->bytes.p + p->offset[i];
    }
    c->state = CONN_EXECUTING;
    bool accepted = statement_send(c, values, formats);
    connection_note_size(c, p->bytes.n);
    if (p->bytes.cap > PARAMS_KEEP)
        pg_params_free(p);
    connection_sent(c, accepted);
}

void connection_run(struct connection *c, struct pg_job *job)
{
    c->job = job;
    primary_watch();
    if (c->heard_ms < silent_since_ms) {
        c->unsent = true;
        connection_lost(c, "the server may have stopped answering");
    } else if (c->session.pooled || statement_is_prepared(c, job->statement))
        statement_execute(c);
    else
        statement_prepare(c);
}

/* Reads one result of the current statement. */
static void statement_note(struct connection *c, PGresult *r)
{
    ExecStatusType status = PQresultStatus(r);
    if (status == PGRES_TUPLES_OK || status == PGRES_COMMAND_OK) {
        PQclear(c->rows);
        c->rows = r;
        connection_note_size(c, PQresultMemorySize(r));
        return;
    }
    const char *state = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    const char *severity = PQresultErrorField(r, PG_DIAG_SEVERITY_NONLOCALIZED);
    const char *text = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    const char *function = PQresultErrorField(r, PG_DIAG_SOURCE_FUNCTION);
    if (state == NULL || strlen(state) != 5) {
        c->broken = true; /* libpq speaks, not the server */
    } else if (!c->refused) {
        c->refused = true;
        memcpy(c->sqlstate, state, sizeof c->sqlstate);
        text_copy(c->text, text != NULL ? text : "no text");
        if (text != NULL && strcmp(state, "42883") == 0)
            text_drop_arguments(c->text, text);
        /* A PANIC can strike after the commit was written; a FATAL behind the rows says nothing
         * about the commit; 08 comes from poolers that lost the server, 40003 says it itself. */
        c->uncertain |= severity == NULL || strcmp(severity, "PANIC") == 0 ||
                        (strcmp(severity, "FATAL") == 0 && c->rows != NULL) ||
                        memcmp(state, "08", 2) == 0 || strcmp(state, "40003") == 0;
        /* "cached plan must not change result type", or a prepared statement that is gone. */
        c->replan =
            strcmp(state, "26000") == 0 || (strcmp(state, "0A000") == 0 && function != NULL &&
                                            strcmp(function, "RevalidateCachedQuery") == 0);
    }
    PQclear(r);
}

/* The server is ready for the next statement: the job's outcome is certain. */
static void statement_over(struct connection *c)
{
    struct pg_job *job = c->job;
    if (c->replan && !job->replanned) {
        job->replanned = true;
        connection_lost(c, "a statement has to be prepared anew");
        return;
    }
    struct pg_outcome outcome = {.status = PG_DONE, .result = c->rows, .text = ""};
    PGresult *rows = c->rows;
    char text[256];
    memcpy(text, c->text, sizeof text);
    if (c->refused && !c->uncertain) {
        outcome.status = PG_REFUSED;
        memcpy(outcome.sqlstate, c->sqlstate, sizeof outcome.sqlstate);
    } else if (c->uncertain) {
        outcome.status = PG_UNKNOWN;
        if (text[0] == '\0')
            text_copy(text, "the wait for synchronous standbys was cancelled");
    }
    if (outcome.status != PG_DONE) {
        outcome.result = NULL;
        outcome.text = text;
    }
    bool read_only = c->refused && strcmp(c->sqlstate, "25006") == 0;
    bool stale = c->replan;
    c->rows = NULL;
    statement_forget(c);
    c->job = NULL;
    c->state = CONN_IDLE;
    if (read_only) {
        c->host++;
        connection_lost(c, "the server has become read-only");
    } else if (stale) {
        connection_lost(c, "a statement has to be prepared anew");
    }
    connection_renew_if_due(c);
    lane_job_over(c->lane, job, &outcome);
    PQclear(rows);
}

static void statement_prepared(struct connection *c)
{
    if (c->refused) {
        statement_over(c);
        return;
    }
    if (c->prepared_count == CONN_STATEMENTS)
        die("more than %d statements on one lane", CONN_STATEMENTS);
    c->prepared[c->prepared_count++] = c->job->statement;
    statement_forget(c);
    statement_execute(c);
}

/* True for the results of a pipeline that are not the statement's own. */
static bool pipeline_note(struct connection *c, const PGresult *r)
{
    ExecStatusType status = PQresultStatus(r);
    if (status == PGRES_PIPELINE_SYNC) {
        c->broken |= PQexitPipelineMode(c->pg) != 1;
        return true;
    }
    if (c->setup_pending && status == PGRES_COMMAND_OK)
        return true;
    if (c->setup_pending && status == PGRES_TUPLES_OK) {
        c->session.server = session_read(r).server; /* a pooler outlives its server */
        c->setup_pending = false;
        return true;
    }
    bool of_scope = c->scope_pending && status == PGRES_TUPLES_OK;
    c->scope_pending = false;
    return of_scope || status == PGRES_PIPELINE_ABORTED;
}

/* Takes the results that are complete; acts when the last one is. */
static void connection_results(struct connection *c)
{
    bool over = false;
    while (!over && !PQisBusy(c->pg)) {
        PGresult *r = PQgetResult(c->pg);
        if (r == NULL && PQpipelineStatus(c->pg) != PQ_PIPELINE_OFF)
            over = c->broken = c->broken || PQstatus(c->pg) == CONNECTION_BAD;
        else if (r == NULL)
            over = true;
        else if (PQpipelineStatus(c->pg) != PQ_PIPELINE_OFF && pipeline_note(c, r))
            PQclear(r);
        else if (PQresultStatus(r) == PGRES_COPY_IN || PQresultStatus(r) == PGRES_COPY_OUT)
            die("a statement of a lane must not be COPY");
        else
            statement_note(c, r);
    }
    bool settled = over && !c->broken;
    if (!settled && (c->broken || PQstatus(c->pg) == CONNECTION_BAD)) {
        connection_lost(c, PQerrorMessage(c->pg));
        return;
    }
    if (!settled)
        return;
    if (c->state == CONN_SESSION)
        session_end(c);
    else if (c->state == CONN_PREPARING)
        statement_prepared(c);
    else if (c->state == CONN_EXECUTING)
        statement_over(c);
    else if (PQstatus(c->pg) == CONNECTION_BAD)
        connection_lost(c, PQerrorMessage(c->pg));
}

/* Also where nobody listens: behind a pooler, the server's session may be one that somebody else
 * made listen, and libpq keeps what is not taken. */
static void connection_hear(struct connection *c)
{
    PGnotify *heard;
    while ((heard = PQnotifies(c->pg)) != NULL) {
        if (c->lane != NULL && heard->be_pid != PQbackendPID(c->pg))
            lane_notified(c->lane, heard->extra);
        PQfreemem(heard);
    }
}

static void connection_ready(struct loop_io *io, uint32_t events)
{
    struct connection *c = TABLE_OWNER(io, struct connection, io);
    if (c->state == CONN_OPENING) {
        opening_poll(c);
        return;
    }
    c->heard_ms = loop_now_ms(c->loop);
    /* When reading fails, what was read before may still hold the answer, or a last word. */
    if (events & ~(uint32_t)EPOLLOUT)
        (void)PQconsumeInput(c->pg);
    connection_hear(c);
    if (PQstatus(c->pg) != CONNECTION_BAD && !connection_flush(c)) {
        connection_lost(c, PQerrorMessage(c->pg));
        return;
    }
    connection_results(c);
}

bool connection_abandon(struct connection *c)
{
    bool may_happen = c->state == CONN_EXECUTING && !c->unsent;
    /* A statement that waited for a connection until its deadline was near tells nothing. */
    if (c->heard_ms <= c->asked_ms && c->asked_ms > silent_since_ms &&
        loop_now_ms(c->loop) >= c->asked_ms + SILENT_MS)
        silent_since_ms = c->asked_ms;
    cancel_send(c->pg);
    statement_forget(c);
    c->failures = 0;
    connection_restart(c);
    lane_connection_down(c->lane, true, "a statement passed its deadline");
    return may_happen;
}

void connection_cancel(struct connection *c)
{
    cancel_send(c->pg);
    statement_forget(c);
    connection_shut(c);
    c->renewing = true;
    loop_timer_set(c->loop, &c->timer, loop_now_ms(c->loop));
}

void connection_move(struct connection *c, unsigned host)
{
    if (connection_is_up(c)) {
        connection_lost(c, "another server has become the primary");
    } else {
        statement_forget(c);
        connection_shut(c);
    }
    c->host = host;
    c->failures = 0;
    loop_timer_set(c->loop, &c->timer, loop_now_ms(c->loop));
}

void connection_open(struct connection *c, struct pg_lane *lane, struct loop *loop,
                     const struct pg_lane_config *config)
{
    c->lane = lane;
    c->loop = loop;
    c->conninfo = config->conninfo;
    c->channel = config->channel;
    c->lock_timeout_ms = config->lock_timeout_ms;
    (void)snprintf(c->application_name, sizeof c->application_name, "queen-%s", config->name);
    c->io.slot = -1;
    c->timer.fire = connection_timer;
    c->host_count = pg_host_count(c->conninfo);
    if (lane != NULL)
        primary_follow(c);
    opening_begin(c);
}

void connection_close(struct connection *c)
{
    statement_forget(c);
    loop_timer_cancel(c->loop, &c->timer);
    connection_shut(c);
    pg_params_free(&c->params);
    if (c->lane != NULL)
        primary_unfollow(c);
}
