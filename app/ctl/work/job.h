/* One delivered message on its way through a handler, and what became of it. */
#ifndef CTL_WORK_JOB_H
#define CTL_WORK_JOB_H

#include "ctl/work/result.h"
#include "wire/json.h"

#include <stdatomic.h>

/* How much of the start of a handler's output becomes the job's error. */
enum { JOB_OUTPUT_BYTES = 1000 };

enum job_outcome {
    JOB_COMPLETED,
    JOB_FAILED,
    JOB_UNAVAILABLE, /* 502, 503, 504 or a broken connection: the job may not be the cause */
    JOB_DEAD,        /* failed, and not to be retried */
    JOB_POSTPONED,   /* for delay_s */
    JOB_UNSTARTED,   /* the handler never saw it */
    JOB_STOPPED,     /* the worker is stopping, or has lost the lease */
};

/* The kinds of JOB_UNAVAILABLE. */
enum job_fault {
    FAULT_HANGUP,  /* a broken connection */
    FAULT_CRASH,   /* 502 */
    FAULT_REFUSAL, /* 503 */
    FAULT_TIMEOUT, /* 504: the job may have run to its end */
};

struct job {
    struct arena arena;
    struct json_value message; /* as the pop gave it, in the arena */
    int64_t lease_s;

    /* The only members that change beside a running handler. */
    _Atomic uint64_t lease_end_ms; /* by the last pop or renewal that the broker confirmed */
    atomic_bool lease_lost;

    /* The handler's result. */
    enum job_outcome outcome;
    enum job_fault fault;
    bool was_sent;    /* with JOB_UNSTARTED: the handler may have crashed on it after all */
    struct buf error; /* any bytes; empty for a completed job */
    struct result result;
    int64_t delay_s;
    int64_t throttle_s; /* postponed, and its whole queue is asked to pause this long */
};

void job_free(struct job *job);

/* The payload's JSON, byte for byte. */
struct slice job_payload(const struct job *job);

/* Whether its handler should be ended. Sets lease_lost once lease_end_ms has passed. */
bool job_is_cancelled(struct job *job);

/* Sets the outcome, and begins the error. */
void job_end(struct job *job, enum job_outcome outcome, const char *format, ...) PRINTF_LIKE(3, 4);

/* The first JOB_OUTPUT_BYTES of a text, without a part of a character. */
struct slice job_text_start(struct slice text);

#endif
