/* A lane: a few database connections for one kind of work, driven by the event loop, so that one
 * kind cannot starve another (design, section 2). One statement at a time per connection, each in
 * its own transaction; several connections overlap. */
#ifndef PG_LANE_H
#define PG_LANE_H

#include "base/err.h"
#include "base/loop.h"
#include "pg/params.h"

#include <libpq-fe.h>

/* A prepared statement; prepared once per connection, on first use. Static objects. Results come
 * in binary. */
struct pg_statement {
    const char *name;
    const char *sql;
    int param_count;
    enum pg_oid types[PG_MAX_PARAMS];
};

/* Defines a statement for one file. The arguments after the SQL are the types of its parameters. */
#define PG_STATEMENT(variable, name, sql, ...)                                                     \
    static const struct pg_statement variable = {                                                  \
        name, sql, sizeof((int[]){0, __VA_ARGS__}) / sizeof(int) - 1, {__VA_ARGS__}}

enum pg_status {
    PG_DONE,     /* committed; result holds the rows */
    PG_REFUSED,  /* the server raised an error: rolled back, nothing happened */
    PG_NOT_SENT, /* no connection within the deadline, or the lane is shutting down: nothing
                    happened */
    PG_UNKNOWN,  /* sent, then the connection broke or the deadline passed: it may have committed */
};

struct pg_outcome {
    enum pg_status status;
    const PGresult *result; /* PG_DONE only; valid during done() only */
    char sqlstate[6];       /* PG_REFUSED, else "" */
    const char *text;       /* why not PG_DONE: one line, no statement text; valid during done() */
};

struct pg_lane;

/* The lines of a lane, which share its time equally (turns.h). */
enum pg_line {
    PG_LINE_COMMON,
    /* Renewals, which are of no use when they are late. While one of them is blocked, the others
     * wait only 10 ms for a lock on their first try, so many blocked ones do not fill the line. */
    PG_LINE_RENEWALS,
    PG_LINE_LARGE, /* parts of a large request; they leave one connection to the other lines */
    PG_LINES,
};

/* A condition for the start of a job. Nothing signals a change, so the lane asks again and again.
 * Meanwhile the job counts as queued, and others pass it. */
struct pg_gate {
    bool (*is_open)(void *context); /* NULL = always */
    void *context;
};

/* One statement to run. Embedded in its owner, which must live until done() ran.
 * done() may submit again and may free the job. */
struct pg_job {
    const struct pg_statement *statement;
    /* Called when a connection takes the job: append the parameters. Called again when that
     * connection broke before the whole statement was sent: nothing has happened then. */
    void (*build)(struct pg_job *job, struct pg_params *params);
    void (*done)(struct pg_job *job, const struct pg_outcome *outcome);
    /* Gets each notice that the server sends while the statement runs; may be NULL. */
    void (*noticed)(struct pg_job *job, const PGresult *notice);
    /* clock_mono_ms(); 0 = now + the lane's statement timeout. Once it runs, the statement
     * timeout bounds it too. */
    uint64_t deadline_ms;
    /* Unless empty, the value of the setting queen.scope during the statement's transaction. */
    struct slice scope;
    enum pg_line line;
    struct pg_gate gate;
    /* Refused with 55P03 after waiting 100 ms for a lock: it serves requests that need not wait. */
    bool impatient;
    /* Refused with 57014 after running for 500 ms. */
    bool brief;
    /* Done before its commit is durable, unless it calls commit_durably_v1. */
    bool relaxed;
    /* Its last try ran into the lock timeout. Such jobs of a line run one at a time. If one is
     * refused again and has kept other jobs waiting, they pause for twice as long as it took. */
    bool blocked;
    bool withdrawn; /* see pg_job_withdraw() */

    /* Private; all zero at first. */
    TAILQ_ENTRY(pg_job) link;
    enum {
        PG_JOB_IDLE,
        PG_JOB_DEFERRED,
        PG_JOB_QUEUED,
        PG_JOB_GATED,
        PG_JOB_RUNNING,
        PG_JOB_DROPPED
    } state;
    bool hasty;  /* this try waits 10 ms for a lock */
    int replans; /* how often it has met an outdated prepared statement */
    struct pg_lane *lane;
    struct loop_timer timer; /* while deferred, queued or running */
    uint64_t until_ms;       /* the deadline that applies */
    uint64_t started_ms;
    uint64_t lock_wait_end_ms; /* one lock timeout after its first try began */
};

/* When a lane has its first connection. Further ones are open only while jobs need them. */
enum pg_lane_kind {
    PG_LANE_STANDING,  /* always */
    PG_LANE_ON_DEMAND, /* while it has jobs */
    PG_LANE_OPTIONAL,  /* the same, and being without one is no shortage: its work can wait */
};

struct pg_lane_config {
    const char *name;     /* for the log and application_name, e.g. "push" */
    const char *conninfo; /* stays valid as long as the lane; "" means libpq's own defaults */
    int connections;      /* at most */
    enum pg_lane_kind kind;
    uint64_t statement_timeout_ms;
    /* A statement that waits for a lock for longer is refused with 55P03; 0 = no limit. */
    unsigned lock_timeout_ms;
    /* Called (from the loop) whenever a connection has become free and no job is queued: a fuser
     * submits its next batch here. May be NULL. */
    void (*idle)(void *owner);
    /* Each connection LISTENs on this channel, an SQL identifier; NULL = none. notified is called
     * (from the loop) with what other sessions send there; the payload is valid during the call,
     * and anybody may have written it. */
    const char *channel;
    void (*notified)(void *owner, const char *payload);
    void *owner;
};

/* Starts connecting; never blocks, never fails: the first connection is retried for ever, 50 ms to
 * 1 s apart with jitter. Each session runs with timezone=UTC and client_encoding=UTF8, and is
 * checked to be writable (target_session_attrs of the conninfo is the operator's). */
struct pg_lane *pg_lane_new(struct loop *loop, const struct pg_lane_config *config);

/* Makes a new lane warm up its connections (warmup.h). warm_session_v1 must know its name. */
void pg_lane_warm(struct pg_lane *lane);

/* Returns the lane for one more owner. Each owner calls pg_lane_free(), and the first such call
 * ends the jobs of all. */
struct pg_lane *pg_lane_share(struct pg_lane *lane);

/* Queued and running jobs get PG_NOT_SENT or PG_UNKNOWN. */
void pg_lane_free(struct pg_lane *lane);

/* FIFO in its line; taken at the end of the current round when a connection is free. done() is
 * never called from in here, except when the lane is being freed (PG_NOT_SENT). */
void pg_lane_submit(struct pg_lane *lane, struct pg_job *job);

/* Nobody needs the outcome. A job that is queued, or submitted later, gets PG_NOT_SENT; one that
 * runs is cancelled unless it ends soon. done() is never called from in here. */
void pg_job_withdraw(struct pg_job *job);

/* Sends what is queued now, not at the end of the round. */
void pg_lane_dispatch(struct pg_lane *lane);

/* More connections are free, or may be opened, than jobs could take: a job submitted now does not
 * wait for another. */
bool pg_lane_has_idle(const struct pg_lane *lane);
/* The queued jobs of a line and `more` others would all start within some tens of milliseconds. */
bool pg_lane_keeps_up(const struct pg_lane *lane, enum pg_line line, size_t more);
/* About so many jobs are about to be submitted, which pg_lane_keeps_up() counts as queued. */
void pg_lane_expect(struct pg_lane *lane, size_t jobs);
/* No connection is up, and opening one has failed or takes long. */
bool pg_lane_in_outage(const struct pg_lane *lane);
/* A statement has lately given up waiting for a lock. */
bool pg_lane_meets_locks(const struct pg_lane *lane);
/* pg_lane_free() is ending its jobs. */
bool pg_lane_closing(const struct pg_lane *lane);
/* At least one connection is up. */
bool pg_lane_connected(const struct pg_lane *lane);
/* None has been up for so long. */
bool pg_lane_down_for(const struct pg_lane *lane, int64_t ms);
/* Its first connection was last made through a pooler. */
bool pg_lane_is_pooled(const struct pg_lane *lane);
size_t pg_lane_queued(const struct pg_lane *lane);
/* Connections that are up, and those of them that run nothing. */
size_t pg_lane_up(const struct pg_lane *lane);
size_t pg_lane_idle(const struct pg_lane *lane);
/* Connections that were up and were lost, since the lane began. */
uint64_t pg_lane_lost(const struct pg_lane *lane);

/* The server has stopped answering this process without closing its connections (primary.h). */
bool pg_lanes_are_cut_off(void);

/* Lanes of this process that need a connection and have failed to get any. */
struct pg_shortage {
    uint64_t at_limit; /* the server has none left */
    uint64_t other;
};
struct pg_shortage pg_lanes_shortage(void);

/* Closes this process's connections that have not been needed for 10 s. Call it about once a
 * second. With `yield`, and until a call without it, each lane makes do with one connection,
 * and an optional one with none. */
void pg_lanes_trim(bool yield);

#endif
