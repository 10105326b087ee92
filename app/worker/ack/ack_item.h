/* One acknowledgement: what it asks for, and what became of it. Transactions use these too. */
#ifndef WORKER_ACK_ITEM_H
#define WORKER_ACK_ITEM_H

#include "log/txn_hash.h"
#include "worker/core/worker.h"

enum ack_status {
    ACK_COMPLETED, /* in an ordered partition, this also completes the messages before it */
    ACK_FAILED,    /* counts against retryLimit */
    ACK_RETRY,     /* delivers it again without counting a failure */
    ACK_DLQ,
};

/* Why an item was not applied. */
enum ack_error {
    ACK_NO_ERROR,
    /* A repeat would fail in the same way. */
    ACK_INVALID_LEASE, /* the lease has expired or ended, or never held the message */
    ACK_UNRESOLVABLE,  /* the partition has no such message, or its id is no longer on record */
    ACK_STALE,         /* a nack of a message that is completed already */
    ACK_NO_CONSUMER,   /* the caller sees no such partition, or the group has never read it */
    /* A repeat may succeed. Without one, the message is delivered again when its lease expires. */
    ACK_DLQ_REJECTED, /* its dead letter was not stored */
    ACK_FLUSH_FAILED,
    ACK_DATABASE_FAILED,
    ACK_DATABASE_AWAY,
    ACK_TIMED_OUT,           /* the database is up, but the deadline came first */
    ACK_UNKNOWN_AT_DEADLINE, /* the same, and it may have been applied */
};

/* Zero at first. Its slices must live as long as the request. */
struct ack_item {
    /* Set by the caller. The three ids are those that the pop has delivered. */
    struct slice transaction_id; /* p is not NULL */
    struct slice lease_id;       /* empty = the ack holds under any lease, or none */
    struct uuid partition_id;
    bool lacks_partition; /* the client has sent no usable id: the item is ACK_UNRESOLVABLE */
    bool names_offset;
    int64_t named_offset; /* not negative; chooses among the ordered messages with that id */
    enum ack_status status;
    bool unstarted;      /* only with ACK_RETRY: the delivery counts as no attempt */
    struct slice reason; /* why it failed; empty = none */
    int64_t delay_ms;    /* -1 = the queue decides; otherwise from ack_item_set_delay() */
    struct slice result; /* from ack_item_set_result(): as stored; p NULL = none, empty = dropped */

    /* Set by the call. After an error, the four flags are false. */
    enum ack_error error;
    bool lease_released; /* the lease no longer holds the partition, or the job */
    bool dlq;            /* the message has a dead letter now */
    bool noop;           /* it was completed before */
    bool redelivers;     /* it is completed, but comes again because of a nack before it */
    int32_t conflated;   /* undelivered messages that its lease retires too, on the lease's first
                            item; -1 = not conflated */

    /* Private. */
    struct txn_hash hash;
    int64_t offset;          /* of a job or a dead letter; otherwise -1 */
    struct ack_group *group; /* NULL in a transaction */
};

/* The next two take an item that has its status. They report what they cannot use to
 * wire/input.h. */

/* Sets the time until a nacked message is delivered again. */
void ack_item_set_delay(struct ack_item *item, double seconds);
/* Sets the result of a completed job, and encrypts it if the host has a key. json must be valid. */
void ack_item_set_result(struct ack_item *item, struct worker *w, struct arena *arena, bool is_job,
                         struct slice json);

/* Whether one of these decided items has completed its message, or made it a dead letter. */
bool ack_items_consumed(struct ack_item *const *items, size_t count);

/* As SQL spells it. */
struct slice ack_status_word(enum ack_status status);
/* For clients and the log. Empty for ACK_NO_ERROR. */
struct slice ack_error_text(enum ack_error error);

/* A lease id that a text column could hold; none that this server minted is longer. */
enum { ACK_MAX_LEASE_BYTES = 128 };
bool ack_lease_is_plausible(struct slice lease);

#endif
