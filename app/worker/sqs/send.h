/* SendMessage and SendMessageBatch, and what their ways of storing share. */
#ifndef WORKER_SQS_SEND_H
#define WORKER_SQS_SEND_H

#include "worker/append/push_item.h"
#include "worker/sqs/batch.h"
#include "worker/sqs/message.h"

/* An entry that has passed every check. */
struct sqs_outgoing {
    struct sqs_entry *entry; /* storing may still fail it */
    /* For a FIFO queue, it has a group and a deduplication id, which may be the body's SHA-256. */
    struct sqs_message message;
    struct slice message_id;    /* the item's transaction id; replace it for a duplicate */
    struct slice sequence;      /* SequenceNumber; empty if there is none */
    bool has_system_attributes; /* the entry has given its trace header itself */
};

/* It lives in the request's arena. */
struct sqs_send {
    struct sqs_batch batch;
    size_t count;                  /* of valid entries */
    struct sqs_outgoing *outgoing; /* in the request's order */
    /* One for each: addressed, sealed and identified. Those for a FIFO queue are not delayed. */
    struct push_item *items;
};

void sqs_send_message(struct sqs_call *call);

/* Answers with the result of each entry. */
void sqs_send_answer(struct sqs_send *send);

#endif
