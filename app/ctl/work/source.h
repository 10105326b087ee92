/* A queue that the worker serves, and what the worker knows about it. */
#ifndef CTL_WORK_SOURCE_H
#define CTL_WORK_SOURCE_H

#include "ctl/remote/client.h"

struct source {
    const char *name;
    int64_t lease_s;      /* a pop does not tell its lease's length, so the worker names it */
    int64_t delay_max_s;  /* retryDelayMax */
    bool leases_jobs;     /* each message for Default has a lease of its own */
    bool rate_limited;    /* a pop may be empty although jobs are ready */
    bool asked;           /* a request for the options has ended, with any result */
    bool missing, known;  /* by the last answer, and by any */
    uint64_t read_due_ms; /* when to read the options again; NEVER during the request */
    uint64_t poll_due_ms; /* the earliest start of a long poll; NEVER during one */
    uint64_t ordered_ms;  /* until when ordered messages are expected; NEVER before any message */
};

void source_open(struct source *source, const char *name);

/* Takes the options from the client's last answer, which may be a failure. */
void source_learn(struct source *source, const struct client *client, uint64_t start_ms);

/* The broker was unavailable. Unknown options are read at this time, before the next pop. */
void source_ask_again(struct source *source, uint64_t at_ms);

/* Notes a delivered message, and tells whether its partition is ordered. `follows`: the same pop
 * delivered an earlier message of that partition. */
bool source_note_message(struct source *source, struct json_value message, bool follows);

/* Whether a pop may ask for several jobs. An ordered partition would fill such a batch with
 * messages of which only the first can start. */
bool source_allows_batches(const struct source *source);

#endif
