/* The counts in the answer of an action that moves a cursor. */
#include "worker/call/cursor_move.h"

#include "wire/uri.h"

void cursor_move_write(struct buf *body, int64_t skipped, int64_t redelivered)
{
    buf_printf(body, ",\"skipped\":%lld,\"redelivered\":%lld", (long long)skipped,
               (long long)redelivered);
}

bool cursor_move_read_counts(struct admin_call *call)
{
    struct err err;
    struct slice path, query;
    uri_split(request_head(call->r)->target, &path, &query);
    if (uri_param_bool(query, "counts", &call->with_counts, &err))
        return true;
    request_answer_error(call->r, 400, "%s", err.text);
    return false;
}
