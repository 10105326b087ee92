/* A queue that the worker serves, and what the worker knows about it. */
#ifndef CTL_WORK_SOURCE_H
#define CTL_WORK_SOURCE_H

#include "ctl/remote/client.h"
#include "ctl/work/outage.h"
#include "ctl/work/pace.h"

enum { SOURCE_READ_MS = 10000 }; /* the least time between reads of the options */

struct source {
    const char *name;
    const char *group; /* NULL until it is chosen */
    struct arena arena;
    struct pace pace;
    struct outage outage, throttle;
    size_t requests, polls; /* under way with this queue in their list; a poll counts as both */
    int64_t priority, max_deliveries;
    int64_t lease_s;     /* a pop does not tell its lease's length, so the worker names it */
    int64_t delay_max_s; /* retryDelayMax */
    bool leases_jobs;    /* each message for Default has a lease of its own */
    bool rate_limited;   /* a pop may be empty although jobs are ready */
    bool paused;
    bool has_group_options; /* some group of the queue has options of its own */
    bool asked;             /* it has a group, and a read of its options has ended in any way */
    bool missing, known;    /* by the last answer, and by any */
    uint64_t read_due_ms;   /* the earliest time to read the options; NEVER during the request */
    bool troubled;          /* a job has failed or returned since the last read */
    uint64_t poll_due_ms;   /* the earliest start of a long poll */
    uint64_t ordered_ms;    /* until when ordered messages are expected; NEVER before any message */
};

/* `group` may be NULL. `several`: the worker has other queues too. */
void source_open(struct source *source, const char *name, const char *group, bool several);
/* Warns if the name of a queue that does not exist looks like a list or another mistake. */
void source_doubt_name(const struct source *source);

void source_close(struct source *source);

/* Says so if the queue has been slowed, or is no longer. */
void source_report_pace(struct source *source, bool throttled);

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
