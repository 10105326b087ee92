/* One connection of a lane: opening it, losing it and opening it again. */
#include "pg/connection.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/table.h"
#include "pg/backlog.h"
#include "pg/cancel.h"
#include "pg/conninfo.h"
#include "pg/limit.h"
#include "pg/pooler.h"
#include "pg/primary.h"
#include "pg/revision.h"
#include "pg/statement.h"

#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

enum {
    OPEN_TIMEOUT_MS = 5000,  /* connecting and session set-up together */
    PROBE_TIMEOUT_MS = 2000, /* the same for a probe */
    BACKOFF_MIN_MS = 50,
    BACKOFF_MAX_MS = 1000,
    SILENT_MS = 2000,  /* without an answer: the server may be dead */
    SETTLED_MS = 1000, /* up this long: the next loss is a new event, tried again at once */
    BLOAT_BYTES = 4 * 1024 * 1024,
    BLOAT_KEEP_MS = 3000, /* after the last message of that size */
    OLDEST_SERVER = 140000,
};

/* A statement that was sent then got no answer until its deadline. All connections of this process
 * lead to the same server: what has been silent since may be as dead, and is opened anew before it
 * keeps another statement waiting for as long. */
static uint64_t silent_since_ms;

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

static void connection_shut(struct connection *c)
{
    loop_unwatch(c->loop, &c->io);
    if (c->state == CONN_SESSION && PQtransactionStatus(c->pg) == PQTRANS_ACTIVE)
        backlog_keep(c->loop, c->name, c->host % c->host_count,
                     (struct attempt){c->pg, c->login_ms});
    else
        PQfinish(c->pg);
    c->pg = NULL;
    c->state = CONN_DOWN;
    c->job = NULL;
    free(c->prepared);
    c->prepared = NULL;
    c->prepared_count = 0;
    c->bloated = false;
}

void connection_release(struct connection *c)
{
    loop_timer_cancel(c->loop, &c->timer);
    connection_shut(c);
    c->state = CONN_UNUSED;
}

/* Closes and plans the next attempt. */
static void connection_restart(struct connection *c)
{
    uint64_t now = loop_now_ms(c->loop);
    if (c->extra) {
        connection_release(c);
        return;
    }
    if (connection_is_up(c) && now - c->up_since_ms >= SETTLED_MS)
        c->failures = 0;
    bool was_up = connection_is_up(c);
    connection_shut(c);
    if (!was_up)
        c->host++;
    /* The hosts of a list are tried without a pause; the backoff lies between rounds. */
    unsigned rounds = c->failures % c->host_count == 0 ? c->failures / c->host_count : 0;
    loop_timer_set(c->loop, &c->timer, now + backoff_ms(rounds));
    c->failures++;
}

void connection_lost(struct connection *c, const char *why)
{
    char text[256];
    statement_text_copy(text, why);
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
    if (c->lane != NULL && was_up)
        lane_connection_lost(c->lane, text);
    else if (c->lane != NULL && (c->extra || c->failures >= c->host_count)) /* all were tried */
        lane_connection_failed(c->lane, c->extra, text);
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

void connection_sent(struct connection *c, int accepted)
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
    (void)PQsetErrorVerbosity(c->pg, PQERRORS_DEFAULT);
    c->state = CONN_SESSION;
    c->login_ms = loop_now_ms(c->loop);
    connection_watch(c, EPOLLIN);
    connection_sent(c,
                    session_send(c->pg, c->lock_timeout_ms, c->channel, c->extra && !c->renewing));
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
    struct err err;
    if (!revision_check(session.served, &err)) {
        connection_lost(c, err.text);
        return;
    }
    if (session.crowded) {
        connection_lost(c, "PostgreSQL has too few free connections");
        return;
    }
    statement_forget(c);
    loop_timer_cancel(c->loop, &c->timer);
    c->state = CONN_IDLE;
    c->up_since_ms = loop_now_ms(c->loop);
    c->session = session;
    if (session.pooled)
        pooler_note_connection(c);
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
    /* The last word to an idle session. libpq's own message would suggest a crash. */
    const char *severity = PQresultErrorField(r, PG_DIAG_SEVERITY_NONLOCALIZED);
    if (text != NULL && severity != NULL && strcmp(severity, "FATAL") == 0)
        statement_text_copy(c->text, text);
    if (c->job != NULL && c->job->noticed != NULL)
        c->job->noticed(c->job, r);
    logger_debug(c->name, "server: %s", text != NULL ? text : "(no text)");
}

static uint64_t opening_timeout_ms(const struct connection *c)
{
    return c->lane != NULL ? OPEN_TIMEOUT_MS : PROBE_TIMEOUT_MS;
}

static void opening_start(struct connection *c)
{
    struct err err;
    bool resolving;
    c->state = CONN_RESOLVING;
    c->pg = pg_connect_start(c->conninfo, c->application_name, c->host, false, &resolving, &err);
    uint64_t now = loop_now_ms(c->loop), waited_ms = now - c->begun_ms;
    if (resolving && waited_ms < opening_timeout_ms(c)) {
        loop_timer_set(c->loop, &c->timer, now + PG_RESOLVE_TICK_MS + waited_ms / 8);
        return;
    }
    c->host_count = pg_host_count(c->conninfo);
    if (c->pg == NULL) {
        connection_lost(c, err.text);
        return;
    }
    c->state = CONN_OPENING;
    PQsetNoticeReceiver(c->pg, connection_notice, c);
    if (PQstatus(c->pg) == CONNECTION_BAD) {
        connection_lost(c, PQerrorMessage(c->pg));
        return;
    }
    loop_timer_set(c->loop, &c->timer, now + opening_timeout_ms(c));
    connection_watch(c, EPOLLOUT);
}

static void opening_begin(struct connection *c)
{
    struct attempt earlier = backlog_take(c->name, c->host % c->host_count);
    if (earlier.pg == NULL) {
        c->begun_ms = loop_now_ms(c->loop);
        opening_start(c);
        return;
    }
    c->pg = earlier.pg;
    c->login_ms = earlier.since_ms;
    c->state = CONN_SESSION;
    PQsetNoticeReceiver(c->pg, connection_notice, c);
    loop_timer_set(c->loop, &c->timer, loop_now_ms(c->loop) + opening_timeout_ms(c));
    connection_watch(c, EPOLLIN);
}

void connection_note_size(struct connection *c, size_t bytes)
{
    if (bytes < BLOAT_BYTES || c->channel != NULL) /* a listener would miss notifications */
        return;
    c->bloated = true;
    loop_timer_set(c->loop, &c->timer, loop_now_ms(c->loop) + BLOAT_KEEP_MS);
}

/* libpq never shrinks its buffers: only a new connection gives their memory back. */
void connection_renew_if_due(struct connection *c)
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
    else if (c->state == CONN_RESOLVING)
        opening_start(c);
    else if (connection_is_up(c))
        connection_renew_if_due(c);
    else
        connection_lost(c, c->state == CONN_SESSION ? PG_POOL_IS_FULL : "no session within 5 s");
}

void connection_run(struct connection *c, struct pg_job *job)
{
    c->job = job;
    primary_watch();
    if (c->heard_ms < silent_since_ms) {
        c->unsent = true;
        connection_lost(c, "the server may have stopped answering");
    } else {
        statement_start(c);
    }
}

/* Also where nobody listens: behind a pooler, the server's session may be one that somebody else
 * made listen, and libpq keeps what is not taken. */
void connection_hear(struct connection *c)
{
    PGnotify *heard;
    while ((heard = PQnotifies(c->pg)) != NULL) {
        if (c->lane != NULL && heard->be_pid != c->session.backend)
            lane_notified(c->lane, heard->extra);
        PQfreemem(heard);
    }
}

/* libpq may read only a part of a TLS record. The rest then waits in OpenSSL, where epoll does not
 * see it. Sending reads too. */
static void connection_drain(struct connection *c)
{
    const SSL *ssl;
    while ((ssl = PQsslStruct(c->pg, "OpenSSL")) != NULL && SSL_pending(ssl) > 0)
        if (PQconsumeInput(c->pg) != 1)
            return;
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
    bool flushed = PQstatus(c->pg) == CONNECTION_BAD || connection_flush(c);
    connection_drain(c);
    connection_hear(c);
    if (!flushed) {
        connection_lost(c, PQerrorMessage(c->pg));
        return;
    }
    if (statement_read(c))
        session_end(c);
}

bool connection_abandon(struct connection *c, bool renew)
{
    bool may_happen = c->state == CONN_EXECUTING && !c->unsent;
    /* A statement that waited for a connection until its deadline was near tells nothing. */
    bool silent = c->heard_ms <= c->asked_ms && loop_now_ms(c->loop) >= c->asked_ms + SILENT_MS;
    if (silent && c->asked_ms > silent_since_ms)
        silent_since_ms = c->asked_ms;
    if (renew && !silent) {
        logger_warn(c->name, "a statement passed its deadline and is cancelled");
        connection_cancel(c);
        return may_happen;
    }
    cancel_send(c->pg);
    statement_forget(c);
    c->failures = 0;
    connection_restart(c);
    lane_connection_lost(c->lane, "a statement passed its deadline");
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
    if (connection_is_up(c))
        connection_lost(c, "another server has become the primary");
    if (c->state == CONN_UNUSED)
        return;
    if (c->state != CONN_DOWN) {
        statement_forget(c);
        connection_shut(c);
    }
    c->host = host;
    c->failures = 0;
    loop_timer_set(c->loop, &c->timer, loop_now_ms(c->loop));
}

void connection_init(struct connection *c, struct pg_lane *lane, struct loop *loop,
                     const struct pg_lane_config *config)
{
    c->lane = lane;
    c->loop = loop;
    c->conninfo = config->conninfo;
    c->channel = config->channel;
    c->lock_timeout_ms = config->lock_timeout_ms;
    (void)snprintf(c->name, sizeof c->name, "queen-%s", config->name);
    revision_name_session(c->application_name, config->name);
    c->io.slot = -1;
    c->timer.fire = connection_timer;
    c->host_count = pg_host_count(c->conninfo);
    if (lane != NULL)
        primary_follow(c);
}

void connection_open(struct connection *c, unsigned host)
{
    c->host = host;
    c->failures = 0;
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
