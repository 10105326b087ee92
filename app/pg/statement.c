/* Sends a job's statement, and decides what the server's answer means for the job. */
#include "pg/statement.h"

#include "base/err.h"
#include "pg/pooler.h"

#include <string.h>

enum { PARAMS_KEEP = 1024 * 1024 }; /* bytes of scratch that a connection keeps */

void statement_text_copy(char out[256], const char *text)
{
    size_t n = 0;
    for (; *text != '\0' && n < 255; text++) {
        bool space = *text == '\n' || *text == '\t' || *text == '\r';
        if (!space || (n > 0 && out[n - 1] != ' '))
            out[n++] = (char)(space ? ' ' : *text);
    }
    /* PostgreSQL would refuse the text as a parameter if it ended within a UTF-8 character. */
    for (; n > 0 && ((unsigned char)*text & 0xc0) == 0x80; text--)
        n--;
    while (n > 0 && out[n - 1] == ' ')
        n--;
    out[n] = '\0';
}

/* "function f(arguments) does not exist": with named arguments, the cut would remove the reason. */
static void text_drop_arguments(char out[256], const char *text)
{
    const char *open = strchr(text, '('), *close = strrchr(text, ')');
    if (strlen(text) > 255 && open != NULL && close != NULL) {
        struct err shorter;
        (void)err_set(&shorter, "%.*s(...%s", (int)(open - text), text, close);
        statement_text_copy(out, shorter.text);
    }
}

void statement_forget(struct connection *c)
{
    PQclear(c->rows);
    c->rows = NULL;
    c->refused = c->broken = c->uncertain = c->replan = c->unsent = false;
    c->sqlstate[0] = c->text[0] = '\0';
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
#define SET_RELAXED                                                                                \
    ", set_config('queen.commit_level', current_setting('synchronous_commit'), true),"             \
    " set_config('synchronous_commit', 'off', true)"
    const char *sql = c->job->hasty       ? SET_SCOPE ", set_config('lock_timeout', '10ms', true)"
                      : c->job->impatient ? SET_SCOPE ", set_config('lock_timeout', '100ms', true)"
                      : c->job->brief ? SET_SCOPE ", set_config('statement_timeout', '500ms', true)"
                      : c->job->relaxed ? SET_SCOPE SET_RELAXED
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
    bool pooled = c->session.pooled, scoped = c->job->scope.n > 0 || c->job->hasty ||
                                              c->job->impatient || c->job->brief || c->job->relaxed;
    Oid types[PG_MAX_PARAMS];
    statement_types(s, types);
    c->setup_pending = pooled;
    c->scope_pending = false;
    if ((pooled &&
         !session_send_pooled(c->pg, c->lock_timeout_ms, c->channel, pooler_listening())) ||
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

void statement_start(struct connection *c)
{
    if (c->session.pooled || statement_is_prepared(c, c->job->statement))
        statement_execute(c);
    else
        statement_prepare(c);
}

/* Whether the error is about the prepared statement: it is gone, its result has another type now,
 * or a parameter's type was dropped and made again, as by a restore. The server keeps the ids of
 * those types for the statement's life, and does not translate the text of an internal error. */
static bool statement_is_outdated(const char *state, const char *function, const char *text)
{
    if (strcmp(state, "0A000") == 0)
        return function != NULL && strcmp(function, "RevalidateCachedQuery") == 0;
    if (strcmp(state, "XX000") == 0)
        return strstr(text, "cache lookup failed") != NULL;
    return strcmp(state, "26000") == 0;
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
        statement_text_copy(c->text, text != NULL ? text : "no text");
        if (text != NULL && strcmp(state, "42883") == 0)
            text_drop_arguments(c->text, text);
        /* A PANIC can strike after the commit was written; a FATAL behind the rows says nothing
         * about the commit; 08 comes from poolers that lost the server, 40003 says it itself. */
        c->uncertain |= severity == NULL || strcmp(severity, "PANIC") == 0 ||
                        (strcmp(severity, "FATAL") == 0 && c->rows != NULL) ||
                        memcmp(state, "08", 2) == 0 || strcmp(state, "40003") == 0;
        c->replan = statement_is_outdated(state, function, c->text);
    }
    PQclear(r);
}

/* The server is ready for the next statement: the job's outcome is certain. */
static void statement_over(struct connection *c)
{
    struct pg_job *job = c->job;
    connection_hear(c); /* libpq shows what came behind a result only after that is taken */
    if (c->replan && lane_may_replan(c->lane, job)) {
        job->replans++;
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
            statement_text_copy(text, "the wait for synchronous standbys was cancelled");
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
    c->prepared =
        mem_realloc(c->prepared, (c->prepared_count + 1) * sizeof(const struct pg_statement *));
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
        struct session session = session_read_pooled(r);
        pooler_note_transaction(c, session.backend);
        c->session.server = session.server; /* a pooler outlives its server */
        c->setup_pending = false;
        return true;
    }
    bool of_scope = c->scope_pending && status == PGRES_TUPLES_OK;
    c->scope_pending = false;
    return of_scope || status == PGRES_PIPELINE_ABORTED;
}

static const char *loss_reason(const struct connection *c)
{
    return c->text[0] != '\0' ? c->text : PQerrorMessage(c->pg);
}

bool statement_read(struct connection *c)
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
        connection_lost(c, loss_reason(c));
        return false;
    }
    if (!settled)
        return false;
    if (c->state == CONN_SESSION)
        return true;
    if (c->state == CONN_PREPARING)
        statement_prepared(c);
    else if (c->state == CONN_EXECUTING)
        statement_over(c);
    else if (PQstatus(c->pg) == CONNECTION_BAD)
        connection_lost(c, loss_reason(c));
    return false;
}
