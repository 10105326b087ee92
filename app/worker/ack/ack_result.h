/* The field `result` of an ack. */
#ifndef WORKER_ACK_RESULT_H
#define WORKER_ACK_RESULT_H

#include "wire/json.h"
#include "worker/ack/ack_group.h"

/* Reads it into an item that has its status. What cannot be stored only gets a warning, because a
 * refused ack would run the job again. */
void ack_result_read(struct worker *w, struct json_value v, bool is_job, struct arena *arena,
                     struct ack_item *item);

#endif
