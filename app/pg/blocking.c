/* Tries the servers in turn, and waits for each. */
#include "pg/blocking.h"

#include "base/clock.h"
#include "pg/cancel.h"
#include "pg/conninfo.h"
#include "pg/limit.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

enum {
    CONNECT_MS = 5000,  /* unless connect_timeout is set */
    RESOLVE_MS = 15000, /* lets the resolver pass over two silent name servers */
    QUEUED_MAX = 16,    /* servers */
    FULL_MS = 15000,    /* longer than a running host keeps a connection that it does not use */
    FULL_PAUSE_MS = 200,
    CANCEL_MS = 2000, /* for a cancelled statement to end */
};

/* By server: an attempt that was given up, but that a pooler still counts (see backlog.h). No other
 * is made until the pooler has closed it. */
static PGconn *queued[QUEUED_MAX];

static bool socket_wait(const PGconn *pg, short events, uint64_t deadline_ms)
{
    struct pollfd fd = {.fd = PQsocket(pg), .events = events};
    int ready;
    do {
        uint64_t now = clock_mono_ms(), left = deadline_ms > now ? deadline_ms - now : 0;
        ready = poll(&fd, 1, left > INT32_MAX ? -1 : (int)left);
    } while (ready < 0 && errno == EINTR);
    return ready > 0;
}

static uint64_t deadline_of(PGconn *pg)
{
    uint64_t now = clock_mono_ms(), deadline_ms = now + CONNECT_MS;
    PQconninfoOption *options = PQconninfo(pg);
    for (const PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++) {
        if (o->val == NULL || strcmp(o->keyword, "connect_timeout") != 0)
            continue;
        long seconds = strtol(o->val, NULL, 10);
        deadline_ms = seconds > 0 ? now + (uint64_t)seconds * 1000 : UINT64_MAX;
    }
    PQconninfoFree(options);
    return deadline_ms;
}

static PGconn *attempt_start(const char *conninfo, unsigned host, struct err *err)
{
    uint64_t deadline_ms = clock_mono_ms() + RESOLVE_MS;
    for (;;) {
        bool resolving;
        PGconn *pg = pg_connect_start(conninfo, "queenctl", host, true, &resolving, err);
        if (!resolving || clock_mono_ms() >= deadline_ms)
            return pg;
        (void)poll(NULL, 0, PG_RESOLVE_TICK_MS);
    }
}

static bool attempt_log_in(PGconn *pg, struct err *err)
{
    uint64_t deadline_ms = deadline_of(pg);
    PostgresPollingStatusType step = PGRES_POLLING_WRITING;
    while (PQstatus(pg) != CONNECTION_BAD && step != PGRES_POLLING_OK) {
        if (!socket_wait(pg, step == PGRES_POLLING_READING ? POLLIN : POLLOUT, deadline_ms))
            return err_set(err, "connection to server at \"%s\", port %s failed: timeout expired\n",
                           PQhost(pg), PQport(pg));
        step = PQconnectPoll(pg);
    }
    return PQstatus(pg) == CONNECTION_OK || err_set(err, "%s", PQerrorMessage(pg));
}

/* A pooler logs its clients in even when it has no session for them. */
static bool attempt_ask(PGconn *pg, bool patient, struct err *err)
{
    if (PQsendQuery(pg, "select") != 1)
        return err_set(err, "%s", PQerrorMessage(pg));
    if (!socket_wait(pg, POLLIN, patient ? UINT64_MAX : deadline_of(pg)))
        return err_set(err, PG_POOL_IS_FULL "\n");
    bool answered = true;
    PGresult *r;
    while ((r = PQgetResult(pg)) != NULL) {
        if (answered && PQresultStatus(r) != PGRES_TUPLES_OK)
            answered = err_set(err, "%s", PQresultErrorMessage(r));
        PQclear(r);
    }
    return answered;
}

static PGconn *attempt_run(const char *conninfo, unsigned host, PGVerbosity verbosity, bool patient,
                           struct err *err)
{
    PGconn **earlier = &queued[host % QUEUED_MAX];
    if (*earlier != NULL && !socket_wait(*earlier, POLLIN, 0)) {
        (void)err_set(err, PG_POOL_IS_FULL "\n");
        return NULL;
    }
    PQfinish(*earlier);
    *earlier = NULL;
    PGconn *pg = attempt_start(conninfo, host, err);
    if (pg == NULL)
        return NULL;
    (void)PQsetErrorVerbosity(pg, verbosity);
    if (attempt_log_in(pg, err) && attempt_ask(pg, patient, err))
        return pg;
    if (PQtransactionStatus(pg) == PQTRANS_ACTIVE && shutdown(PQsocket(pg), SHUT_WR) == 0)
        *earlier = pg;
    else
        PQfinish(pg);
    return NULL;
}

static PGconn *connect_any(const char *conninfo, PGVerbosity verbosity, bool patient,
                           struct err *err)
{
    struct err all = {""};
    for (unsigned host = 0; host < pg_host_count(conninfo); host++) {
        struct err one, before = all;
        PGconn *pg = attempt_run(conninfo, host, verbosity, patient, &one);
        if (pg != NULL)
            return pg;
        /* The text may be cut, and a lack of connections must survive that. */
        bool leads = host == 0 || pg_limit_reached(one.text);
        const char *first = leads ? one.text : before.text;
        const char *second = leads ? before.text : one.text;
        size_t length = strlen(first);
        bool joined = *second != '\0' && length > 0 && first[length - 1] != '\n';
        (void)err_set(&all, "%s%s%s", first, joined ? "\n" : "", second);
    }
    (void)err_set(err, "%s", all.text);
    return NULL;
}

/* Removes what PQERRORS_VERBOSE has added: the SQLSTATE after each severity, and the location. */
static void message_shorten(char *text)
{
    enum { SQLSTATE_BYTES = 5 };
    for (char *p; (p = strstr(text, "LOCATION:  ")) != NULL;) {
        const char *next = p + strcspn(p, "\n");
        next += *next == '\n';
        memmove(p, next, strlen(next) + 1);
    }
    for (char *p = text; (p = strstr(p, ":  ")) != NULL;) {
        p += strlen(":  ");
        const char *end = p + strspn(p, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ");
        if (end == p + SQLSTATE_BYTES && strncmp(end, ": ", 2) == 0)
            memmove(p, end + 2, strlen(end + 2) + 1);
    }
}

PGconn *pg_connect_blocking(const char *conninfo, PGVerbosity verbosity, bool patient,
                            struct err *err)
{
    if (!patient)
        return connect_any(conninfo, verbosity, false, err);
    uint64_t deadline_ms = clock_mono_ms() + FULL_MS;
    struct err why;
    PGconn *pg;
    while ((pg = connect_any(conninfo, PQERRORS_VERBOSE, true, &why)) == NULL &&
           pg_limit_reached(why.text) && clock_mono_ms() < deadline_ms)
        (void)poll(NULL, 0, FULL_PAUSE_MS);
    if (pg != NULL) {
        (void)PQsetErrorVerbosity(pg, verbosity);
        return pg;
    }
    if (verbosity != PQERRORS_VERBOSE)
        message_shorten(why.text);
    (void)err_set(err, "%s", why.text);
    return NULL;
}

/* Reads results until the connection is idle, and keeps the last one. False at the deadline. */
static bool results_await(PGconn *pg, unsigned limit_ms, PGresult **last)
{
    uint64_t deadline_ms = clock_mono_ms() + limit_ms;
    for (;;) {
        while (PQisBusy(pg)) {
            if (!socket_wait(pg, POLLIN, deadline_ms))
                return false;
            if (PQconsumeInput(pg) != 1)
                break; /* the next result has the error */
        }
        PGresult *r = PQgetResult(pg);
        if (r == NULL)
            return true;
        PQclear(*last);
        *last = r;
    }
}

PGresult *pg_exec_within(PGconn *pg, const char *sql, unsigned limit_ms, struct err *err)
{
    PGresult *last = NULL;
    if (PQsendQuery(pg, sql) != 1) {
        (void)err_set(err, "%s", PQerrorMessage(pg));
        return NULL;
    }
    if (results_await(pg, limit_ms, &last))
        return last;
    /* A thread sends the cancellation, so the program must not end at once. */
    cancel_send(pg);
    (void)results_await(pg, CANCEL_MS, &last);
    PQclear(last);
    (void)err_set(err, "no answer within %u ms", limit_ms);
    return NULL;
}
