/* The entries of an action that has a batch form. The single form is a batch of one, whose entry is
 * the whole input, so that each action is written once. */
#ifndef WORKER_SQS_BATCH_H
#define WORKER_SQS_BATCH_H

#include "worker/sqs/call.h"

enum { SQS_MAX_BATCH = 10 };

struct sqs_entry {
    struct json_value input; /* an object */
    struct slice id;         /* empty in the single form */
    bool failed;
    struct sqs_fault fault;
};

struct sqs_batch {
    struct sqs_call *call;
    bool single;
    size_t count;
    struct sqs_entry *entries; /* in the request's arena */
};

/* Finds the entries, and checks their number and ids. False: refused and answered. */
[[nodiscard]] bool sqs_batch_read(struct sqs_call *call, struct sqs_batch *batch);

/* json_field_pick() for an entry, which also accepts Id or QueueUrl. False: the entry has failed.
 */
[[nodiscard]] bool sqs_entry_pick(const struct sqs_batch *batch, struct sqs_entry *entry,
                                  const struct json_field *fields, size_t count);

/* Answers in the request's form. For each entry that has not failed, write() appends the members of
 * its result, without braces or a leading comma. It is NULL for an action without results. */
void sqs_batch_answer(struct sqs_batch *batch,
                      void (*write)(const struct sqs_batch *batch, size_t i, struct buf *out));

#endif
