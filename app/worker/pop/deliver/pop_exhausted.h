/* Dead-letters a message that has used up maxDeliveries.
 *
 * SQL cannot open a segment, so log_pop_serve_v1 leases the message and returns it as the claim's
 * first row, with take = 0. If the worker dies, that lease expires and a later claim does the same.
 */
#ifndef WORKER_POP_EXHAUSTED_H
#define WORKER_POP_EXHAUSTED_H

#include "worker/pop/deliver/pop_rows.h"

/* Files the row's message. With `then`, the call must live until then(call) runs. */
void pop_exhausted_file(struct pop_call *call, const PGresult *r, int row,
                        void (*then)(struct pop_call *call));

#endif
