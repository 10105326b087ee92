/* The worker's requests to the broker. The slots share a consumer, and each brings its client. */
#ifndef CTL_WORK_CONSUMER_H
#define CTL_WORK_CONSUMER_H

#include "ctl/remote/client.h"
#include "ctl/work/job.h"
#include "ctl/work/outage.h"

struct consumer {
    const char *queue, *group;
    struct outage outage;
    _Atomic int64_t lease_s;       /* the queue's leaseTime, as far as it is known */
    _Atomic uint64_t lease_due_ms; /* when to read it again */
};

enum consumer_result {
    CONSUMER_DONE,
    CONSUMER_EMPTY,       /* the pop found no job */
    CONSUMER_UNAVAILABLE, /* reported as an outage; the request may be repeated */
    CONSUMER_REFUSED,     /* client->error says why; a repeat would be refused too */
};

/* Reads the queue's leaseTime, if the broker is available. */
void consumer_open(struct consumer *consumer, struct client *client, const char *queue,
                   const char *group);

/* Waits a few seconds for one message. `job` starts zeroed. */
MUST_CHECK enum consumer_result consumer_pop(struct consumer *consumer, struct client *client,
                                             struct job *job);

/* Sets job->lease_lost if the broker says so. False unless the lease was renewed. */
MUST_CHECK bool consumer_renew(struct consumer *consumer, struct client *client, struct job *job);

/* Sends the job's outcome. *dead tells whether it became a dead letter. */
MUST_CHECK enum consumer_result consumer_ack(struct consumer *consumer, struct client *client,
                                             const struct job *job, bool *dead);

#endif
