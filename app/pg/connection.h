/* One connection of a lane: connecting, session set-up, running one statement. Private to app/pg.
 */
#ifndef PG_CONNECTION_H
#define PG_CONNECTION_H

#include "pg/lane.h"
#include "pg/revision.h"
#include "pg/session.h"

enum conn_state {
    CONN_UNUSED,    /* closed until its lane needs it */
    CONN_DOWN,      /* timer: when to try again */
    CONN_RESOLVING, /* the host's name is looked up; timer: when to ask again */
    CONN_OPENING,   /* libpq connects; timer: when to give up */
    CONN_SESSION,   /* the session is set up and checked; timer as before */
    CONN_IDLE,      /* up and free */
    CONN_PREPARING, /* a job waits for its statement to be prepared */
    CONN_EXECUTING, /* a job's statement runs */
};

struct connection {
    struct pg_lane *lane; /* NULL for the probe of primary.h */
    LIST_ENTRY(connection) follower;
    struct loop *loop;
    const char *conninfo;
    const char *channel; /* LISTEN; NULL = none */
    unsigned lock_timeout_ms;
    bool extra;    /* not the first of its lane: it becomes unused when it is lost or refused */
    char name[64]; /* in the log */
    char application_name[SESSION_NAME_SIZE];
    PGconn *pg; /* NULL when down */
    enum conn_state state;
    struct loop_io io;
    struct loop_timer timer;
    unsigned failures;           /* attempts since it last was up for a second */
    unsigned host, host_count;   /* see pg_connect_start() */
    struct session session;      /* as last reported */
    bool bloated;                /* a large message has grown the buffers of libpq */
    bool renewing;               /* being reopened to free them; its lane still counts it as up */
    uint64_t begun_ms, login_ms; /* of the current attempt */
    uint64_t up_since_ms;
    uint64_t heard_ms; /* the server said something */
    uint64_t asked_ms; /* it was told something */

    struct pg_job *job; /* PREPARING, EXECUTING */
    bool setup_pending; /* behind a pooler: the next results are those of the set-up */
    bool scope_pending; /* the next result of the pipeline answers the setting of the scope */
    bool unsent;        /* part of the current message is still in our buffer */
    /* What the server said about the current statement. It counts only once the server is ready
     * for the next one: a commit happens after the rows were sent, and can fail. */
    PGresult *rows;
    bool refused;   /* ERROR or FATAL: rolled back */
    bool broken;    /* libpq lost the connection before the server was ready again */
    bool uncertain; /* it may have committed, whatever else was said */
    bool replan;    /* the statement has to be prepared anew, on a fresh connection */
    char sqlstate[6];
    char text[256];

    struct pg_params params; /* scratch */

    const struct pg_statement **prepared; /* owned; at most all of the program's statements */
    size_t prepared_count;
};

/* Makes it an unused connection. */
void connection_init(struct connection *c, struct pg_lane *lane, struct loop *loop,
                     const struct pg_lane_config *config);

/* An unused connection starts connecting, to this host first. */
void connection_open(struct connection *c, unsigned host);

/* Closes a connection that has no job, and makes it unused; no callbacks. */
void connection_release(struct connection *c);

/* Takes a job; the connection is idle. Either the job runs now, or the connection is down and the
 * job came back by lane_job_again() or lane_job_over(). */
void connection_run(struct connection *c, struct pg_job *job);

/* The running job's time is up: the server is told, the connection closed and opened anew. Returns
 * whether anything of the job's statement may take effect. With `renew`, its lane counts it as up
 * meanwhile, unless the server has been silent for long. */
[[nodiscard]] bool connection_abandon(struct connection *c, bool renew);

/* Cancels the running job's statement and renews the connection, which a late cancel could
 * otherwise hit. The job gets no callback. */
void connection_cancel(struct connection *c);

/* The primary was replaced: gives up the running job and connects to this host at once. */
void connection_move(struct connection *c, unsigned host);

/* Closes for good; no callbacks. */
void connection_close(struct connection *c);

/* For statement.c. */
/* A message was given to libpq. */
void connection_sent(struct connection *c, int accepted);
/* Passes the notifications that have arrived to the lane. */
void connection_hear(struct connection *c);
/* The connection is of no use any more: its job gets an outcome or goes back to the queue. */
void connection_lost(struct connection *c, const char *why);
/* A large message makes a renewal due, once the connection has been idle for a while. */
void connection_note_size(struct connection *c, size_t bytes);
void connection_renew_if_due(struct connection *c);

/* What a connection tells its lane (lane.c). */
void lane_connection_up(struct pg_lane *lane);
void lane_connection_renewed(struct pg_lane *lane);
void lane_connection_lost(struct pg_lane *lane, const char *why);
/* An attempt to connect has failed. */
void lane_connection_failed(struct pg_lane *lane, bool extra, const char *why);
/* Another session's NOTIFY. */
void lane_notified(struct pg_lane *lane, const char *payload);
/* The connection is free again, or down, when it reports a job's outcome. */
void lane_job_over(struct pg_lane *lane, struct pg_job *job, const struct pg_outcome *outcome);
/* Nothing of the job has happened; it goes back to the head of the queue. */
void lane_job_again(struct pg_lane *lane, struct pg_job *job);
/* Each connection of the lane may have an outdated statement, so a job gets a try for each. */
bool lane_may_replan(const struct pg_lane *lane, const struct pg_job *job);

#endif
