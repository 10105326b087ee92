/* Changes the leases of single messages, which the native calls cannot do. */
#ifndef WORKER_SQS_LEASE_H
#define WORKER_SQS_LEASE_H

#include "worker/call/admin.h"
#include "worker/sqs/batch.h"
#include "worker/sqs/handle.h"

enum { SQS_MAX_VISIBILITY_SECONDS = 43200 };

struct sqs_lease {
    struct sqs_handle handle;
    struct sqs_entry *entry; /* for the caller */
    int32_t seconds;         /* for sqs_leases_hide() */
    bool applied;            /* set by the call */
};

/* Zero at first, and in the request's arena. The call runs to its end even if the client leaves. */
struct sqs_leases {
    struct sqs_lease items[SQS_MAX_BATCH];
    size_t count;
    /* Runs once. After a failure, admin_call_fail() of `admin` can answer the request. */
    void (*done)(struct sqs_leases *leases, const struct pg_outcome *failure);

    /* Set by the call. */
    struct admin_call admin;
    const struct sqs_queue *queue;
};

/* Reads an entry's ReceiptHandle. False: the entry has failed. */
[[nodiscard]] bool sqs_entry_read_handle(const struct sqs_call *call, struct sqs_entry *entry,
                                         struct json_value value, struct sqs_handle *out);

/* Fails an entry whose lease has ended. */
void sqs_entry_expired(struct sqs_entry *entry);

/* Makes each message visible again in so many seconds from now. */
void sqs_leases_hide(struct sqs_call *call, struct sqs_leases *leases);

/* For messages whose ack was refused: applied means that the message is completed now. */
void sqs_leases_complete(struct sqs_call *call, struct sqs_leases *leases);

#endif
