/* The server settings that our statements rely on, whatever the database's defaults are.
 *
 * A direct connection sets them once. A pooler may run each transaction in another server session
 * and share that session with other clients, so there they are set in every transaction. */
#ifndef PG_SESSION_H
#define PG_SESSION_H

#include "base/buf.h"
#include "base/settings.h"

#include <libpq-fe.h>
#include <stdint.h>

struct session {
    /* Identifies the running server by its start time, in microseconds. */
    int64_t server;
    int backend; /* the id of the server process */
    int served;  /* the oldest revision that the schema serves; see revision.h */
    bool pooled;
    bool read_only;
    bool crowded; /* an extra connection has taken one of the spare ones; see sizing.h */
};

/* Makes this process's sessions carry the host's defaults of queue options, for host_default_v1.
 * Call it before the first connection; the settings must stay valid. */
void session_use_queue_defaults(const struct settings *settings);
/* The same for those alone that are stored in a new queue: its profile and retryDelay. */
void session_use_stored_defaults(const struct settings *settings);

/* Sends the set-up of a new connection; a direct one listens on channel, if any. Returns as
 * PQsendQuery() does. Only an extra one is checked for `crowded`.
 * The last result is for session_read(). */
int session_send(PGconn *pg, unsigned lock_timeout_ms, const char *channel, bool extra);

/* What a pooled transaction does about notifications; pooler.h decides. */
enum session_listening {
    SESSION_SILENT,
    SESSION_LISTEN,
    SESSION_UNLISTEN, /* the pool has begun to share sessions after this process listened */
};

/* Starts a pipeline with the set-up of one transaction. The caller adds its statement and a sync.
 * The first result with rows is for session_read_pooled(). */
bool session_send_pooled(PGconn *pg, unsigned lock_timeout_ms, const char *channel,
                         enum session_listening listening);

struct session session_read(const PGresult *rows);
struct session session_read_pooled(const PGresult *rows);

/* Appends a list of set_config() calls for the settings that decide how the server reads SQL and
 * writes values. local: the SQL for whether they end with the transaction. */
void session_sql_formats(struct buf *sql, const char *local);

/* Whether the connection string's `options` choose synchronous_commit. We then leave it alone. */
bool session_commit_level_is_explicit(const PGconn *pg);

#endif
