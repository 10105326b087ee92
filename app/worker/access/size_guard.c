/* Measures a message as it would be stored, and compares it with retentionBytes. */
#include "worker/access/size_guard.h"

#include "wire/json_write.h"
#include "worker/core/queue_list.h"
#include "worker/core/scope.h"

#include <inttypes.h>

/* Only a message near the limit or above it is compressed to find out. */
bool size_guard_allows(const struct worker *w, struct slice queue,
                       const struct store_message *message, struct err *err)
{
    int64_t limit = queue_list_byte_limit(w->byte_limited_queues, queue);
    if (limit == 0 || segment_bytes_bound(store_message_bytes(message)) <= (uint64_t)limit)
        return true;
    size_t bytes = store_message_pack(w->packer, message).n;
    return bytes <= (uint64_t)limit ||
           err_set(err,
                   "a message takes %zu bytes after compression, but retentionBytes is %" PRId64
                   " in queue \"%.*s\"; send a smaller message, or raise that option",
                   bytes, limit, SLICE_ARGS(scope_plain_name(queue)));
}

bool size_guard_refuses(const struct worker *w, struct request *r, struct slice queue,
                        const struct store_message *message)
{
    struct err err;
    if (size_guard_allows(w, queue, message, &err))
        return false;
    struct buf body = {0};
    (void)err_prefix(&err, "nothing was stored");
    BUF_PUT_LITERAL(&body, "{\"error\":");
    json_write_string(&body, slice_of(err.text));
    BUF_PUT_LITERAL(&body, ",\"code\":\"message_too_large\",\"queue\":");
    json_write_string(&body, scope_plain_name(queue));
    buf_putc(&body, '}');
    request_answer(r, 413, NULL, (struct slice){0}, &body);
    return true;
}
