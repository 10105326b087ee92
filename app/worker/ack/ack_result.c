/* Checks and seals the result of a job. */
#include "worker/ack/ack_result.h"

#include "wire/input.h"
#include "worker/core/payload.h"
#include "worker/core/queue_list.h"

enum { RESULT_MAX_BYTES = 64 << 10 };

void ack_result_read(struct worker *w, struct json_value v, bool is_job, struct arena *arena,
                     struct ack_item *item)
{
    if (!json_present(v))
        return;
    if (!is_job) {
        input_warn("result was ignored: it applies only to jobs without a partition");
    } else if (item->status != ACK_COMPLETED) {
        input_warn("result was ignored: it needs the status completed");
    } else if (v.raw.n > RESULT_MAX_BYTES) {
        input_warn("result was dropped: it has %zu bytes, the limit is %d", v.raw.n,
                   RESULT_MAX_BYTES);
        item->result = SLICE_LITERAL("");
    } else {
        if (queue_list_key_is_elsewhere(w))
            input_warn("result is dropped if the queue is encrypted: this host has no "
                       "QUEEN_ENCRYPTION_KEY");
        item->result = payload_seal_any(w, arena, v.raw);
    }
}
