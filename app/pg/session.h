/* The server settings that our statements rely on, whatever the database's defaults are.
 *
 * A direct connection sets them once. A pooler may run each transaction in another server session
 * and share that session with other clients, so there they are set in every transaction. */
#ifndef PG_SESSION_H
#define PG_SESSION_H

#include "base/settings.h"

#include <libpq-fe.h>
#include <stdbool.h>
#include <stdint.h>

struct session {
    /* Identifies the running server by its start time, in microseconds. */
    int64_t server;
    bool pooled;
    bool read_only;
    bool crowded; /* an extra connection has taken one of the spare ones; see sizing.h */
};

/* Makes this process's sessions carry the host's defaults of queue options, for host_default_v1.
 * Call it before the first connection; the settings must stay valid. */
void session_use_queue_defaults(const struct settings *settings);
/* The same for the profile alone, which applies when a queue is created. */
void session_use_default_profile(const struct settings *settings);

/* Sends the set-up of a new connection; channel is for LISTEN and may be NULL. Returns as
 * PQsendQuery() does. Only an extra one is checked for `crowded`.
 * The last result is for session_read(). */
int session_send(PGconn *pg, unsigned lock_timeout_ms, const char *channel, bool extra);

/* Starts a pipeline with the set-up of one transaction. The caller adds its statement and a sync.
 * The first result with rows is for session_read().
 *
 * A client cannot tell a pooler's mode, so it listens in any case. A server session that listens on
 * another channel of this process than `channel` has changed hands, and is told to stop. */
bool session_send_pooled(PGconn *pg, unsigned lock_timeout_ms, const char *channel);

struct session session_read(const PGresult *rows);

/* Whether the connection string's `options` choose synchronous_commit. We then leave it alone. */
bool session_commit_level_is_explicit(const PGconn *pg);

#endif
