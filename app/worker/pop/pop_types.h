/* What goes into a pop and what comes out, without HTTP. request/pop_call.h starts one. */
#ifndef WORKER_POP_TYPES_H
#define WORKER_POP_TYPES_H

#include "worker/core/payload.h"

#define POP_LEFT_OUT INT64_MIN

enum { POP_MAX_BATCH = 10000, POP_MAX_PARTITIONS = 1000, POP_MAX_QUEUES = 1000 };

/* An optional boolean parameter. */
enum pop_flag { POP_UNSET, POP_NO, POP_YES };

/* One queue of a pop, and how much to take from it. */
struct pop_queue_params {
    struct slice queue;        /* a stored name, from scope_queue() */
    struct slice group;        /* has passed name_check() */
    int64_t batch, partitions; /* from 1 to their maximum, or POP_LEFT_OUT */
    int64_t lease_seconds;     /* 0 = the queue's */
    bool batch_retries;        /* only with both batch and partitions */
    bool one_in_order;         /* batch counts jobs; ordered partitions give one message in all */
};

enum pop_kind {
    POP_OF_QUEUE,     /* one queue */
    POP_OF_PARTITION, /* one partition of one queue */
    POP_OF_LIST,      /* distinct pairs of queue and group; the first with work gives the answer */
    POP_OF_LABELS,    /* the queues of a namespace or task; queues[0] has all but their names */
};

struct pop_params {
    enum pop_kind kind;
    struct pop_queue_params *queues;
    size_t count; /* up to POP_MAX_QUEUES for a list, otherwise 1 */
    struct slice partition, namespace, task;
    bool wait;         /* the caller has counted the poll for its tenant (admission.h) */
    int64_t timeout;   /* of the wait, in ms */
    uint64_t stop_key; /* of the client whose stop ends the wait (pop_stop.h); 0 = none */
    bool of_ack;       /* the answer to an ack waits for it: pop_next.h */
    bool auto_ack, autopilot;
    bool frames;     /* the client reads the binary answer: request/pop_frames.h */
    bool must_exist; /* a missing queue is not created; not for POP_OF_LABELS */
    bool of_sqs;     /* an SQS receive, whose lease ids are UUIDv8 (lease_is_of_sqs_v1) */
    bool has_looked; /* for filtered groups, and waited for the keeper: request/pop_filter.h */
    enum pop_flag conflation;
    struct slice mode, from;  /* as log_group_register_v1 reads them; mode is static text */
    bool has_where;           /* only for one queue or partition: request/pop_filter.h */
    struct slice where;       /* in the text form; empty takes everything */
    struct slice consumer;    /* has passed holder_check() */
    struct slice acked_lease; /* of an ack's next: the lease id of the first ack, if it has one */
};

/* What consecutive messages have in common. */
struct pop_delivery {
    struct slice queue, partition, group; /* as the client knows them */
    struct slice lease;                   /* empty under autoAck */
    int32_t attempt;
    int64_t expiries;        /* of earlier leases that count for maxDeliveries */
    struct slice last_error; /* of a retry, or empty */
};

struct pop_message {
    const struct pop_delivery *delivery;
    bool first;        /* of its claim. A pop of several queues may give up a claim for another. */
    bool new_delivery; /* `delivery` may differ from the previous message's */
    struct uuid id, partition_id;
    struct slice transaction_id;
    const struct payload *payload; /* its content is JSON, decrypted */
    int64_t offset, created_us;
};

enum pop_outcome {
    POP_DELIVERED,
    POP_EMPTY,
    POP_PAUSED,        /* pop maintenance is on */
    POP_UNAVAILABLE,   /* the database did not answer; a pop that waits is POP_EMPTY instead */
    POP_OVERLOADED,    /* no memory for the call, or none in time for a large answer */
    POP_NO_QUEUE,      /* must_exist applies */
    POP_MOVED,         /* another queue serves a group: request/pop_filter.h */
    POP_DENIED,        /* it may not choose for the whole group: access/group_guard.h */
    POP_REFUSED,       /* its `where` cannot apply */
    POP_UNDECRYPTABLE, /* nothing was consumed */
};

struct pop_request;

struct pop_result {
    enum pop_outcome outcome;
    const char *error;                       /* of the last two outcomes */
    const char *code;                        /* of POP_REFUSED; a literal */
    const struct pop_request *request;       /* of POP_MOVED */
    bool filtered;                           /* the group has a condition */
    bool conflates;                          /* the group's stored policy */
    bool conflation_differs;                 /* the request asked for the other policy */
    size_t partitions;                       /* that were claimed; each job counts as one */
    int32_t chosen_partitions, chosen_batch; /* by autopilot, with what was given; else 0 */
    bool batch_in_vain; /* jobs were asked for with a batch, but without partitions */
    bool drained;       /* a poll's queues are not known to have more */
};

/* What a call has delivered, for a caller that holds its answer back. */
struct pop_receipt {
    struct pop_return *leases; /* NULL: nothing; otherwise the caller's, see pop_return.h */
    uint64_t stale_ms;         /* half of the lease is over then */
};

/* Embedded in an object of the request's arena. What the callbacks get is valid until they return.
 */
struct pop_caller {
    /* Gets the messages in order, borrowed from their segment. They count only if the outcome is
     * POP_DELIVERED, so it must not send or store them. */
    void (*message)(struct pop_caller *caller, const struct pop_message *message);
    /* Runs once, after the leases are recorded, and possibly before pop_call_start() returns. It
     * answers the request, or starts another call. */
    void (*done)(struct pop_caller *caller, const struct pop_result *result);
    /* The next two may be NULL. gone() runs instead of done() if the client leaves. */
    void (*gone)(struct pop_caller *caller);
    struct pop_receipt *receipt; /* is filled before done() */
};

#endif
