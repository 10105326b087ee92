/* The body of an ack request. Transactions and stream cycles have some of the same fields. */
#ifndef WORKER_ACK_PARAMS_H
#define WORKER_ACK_PARAMS_H

#include "wire/json.h"
#include "worker/ack/ack_call.h"

/* What a request asks for besides its acks. */
struct ack_params {
    bool counts_only;       /* "answer":"counts" */
    struct json_value next; /* an object, or absent */
};

/* Reads the body of call->r into the call's group and items. Returns 0, or the HTTP status of the
 * refusal with its reason in err. */
[[nodiscard]] int ack_params_read(struct ack_call *call, bool batch, struct ack_params *params,
                                  struct err *err);

/* Exact and case-sensitive; anything unknown is a nack. text: of v when it is a string. */
enum ack_status ack_status_of(struct json_value v, struct slice text);

/* These read delaySeconds and result into an item that has its status. */
void ack_delay_read(struct json_value v, struct arena *arena, struct ack_item *item);
void ack_result_read(struct worker *w, struct json_value v, bool is_job, struct arena *arena,
                     struct ack_item *item);
/* job: the offset in the ack's partitionId, or -1. */
void ack_offset_read(struct json_value v, int64_t job, struct ack_item *item);
/* Reads unstarted into an item that has its status and reason. */
void ack_unstarted_read(struct json_value v, struct ack_item *item);

#endif
