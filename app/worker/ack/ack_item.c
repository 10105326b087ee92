/* The limits of an acknowledgement's fields, and the words for its status and errors. */
#include "worker/ack/ack_item.h"

#include "wire/input.h"
#include "worker/core/payload.h"

static constexpr int DELAY_MAX_SECONDS = 3650 * 86400;
static constexpr int RESULT_MAX_BYTES = 64 << 10;

void ack_item_set_delay(struct ack_item *item, double seconds)
{
    if (item->status != ACK_FAILED && item->status != ACK_RETRY) {
        if (seconds != 0)
            input_refuse("delaySeconds needs the status failed or retry");
    } else if (seconds < 0 || seconds > DELAY_MAX_SECONDS) {
        input_refuse("delaySeconds must be from 0 to %d", DELAY_MAX_SECONDS);
    } else {
        item->delay_ms = (int64_t)(seconds * 1000 + 0.999);
    }
}

/* The work is done, and a refused ack would repeat it. So a result that no host could keep only
 * warns. */
void ack_item_set_result(struct ack_item *item, struct worker *w, struct arena *arena, bool is_job,
                         struct slice json)
{
    if (!is_job) {
        input_ignore("result was ignored: it applies only to jobs without a partition");
    } else if (item->status != ACK_COMPLETED) {
        input_ignore("result was ignored: it needs the status completed");
    } else if (json.n > RESULT_MAX_BYTES) {
        input_ignore("result was dropped: it has %zu bytes, the limit is %d", json.n,
                     RESULT_MAX_BYTES);
        item->result = SLICE_LITERAL("");
    } else {
        item->result = payload_seal_any(w, arena, json);
    }
}

bool ack_items_consumed(struct ack_item *const *items, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct ack_item *item = items[i];
        bool completed = item->status == ACK_COMPLETED && !item->noop && !item->redelivers;
        if (item->error == ACK_NO_ERROR && (completed || item->dlq))
            return true;
    }
    return false;
}

struct slice ack_status_word(enum ack_status status)
{
    static const char *const words[] = {[ACK_COMPLETED] = "completed",
                                        [ACK_FAILED] = "failed",
                                        [ACK_RETRY] = "retry",
                                        [ACK_DLQ] = "dlq"};
    return slice_of(words[status]);
}

struct slice ack_error_text(enum ack_error error)
{
    static const char *const texts[] = {
        [ACK_NO_ERROR] = "",
        [ACK_INVALID_LEASE] = "invalid or expired lease",
        [ACK_UNRESOLVABLE] = ("unresolvable: transaction not in the ack window (hash purged or "
                              "never pushed); if leased, the message redelivers"),
        [ACK_STALE] = "already committed: the cursor moved past this message before this ack",
        [ACK_NO_CONSUMER] = "consumer not found",
        [ACK_DLQ_REJECTED] = "dlq rejected",
        [ACK_FLUSH_FAILED] = "ack flush failed; lease will expire and redeliver",
        [ACK_DATABASE_FAILED] = "ack failed in the database",
        [ACK_DATABASE_AWAY] = "database unavailable; if leased, the message redelivers",
        [ACK_TIMED_OUT] = "timeout: the ack was not applied before the deadline; send it again",
        [ACK_UNKNOWN_AT_DEADLINE] =
            "outcome_unknown: the ack may or may not have applied; send it again"};
    return slice_of(texts[error]);
}

bool ack_lease_is_plausible(struct slice lease)
{
    return lease.n <= ACK_MAX_LEASE_BYTES && (lease.n == 0 || memchr(lease.p, 0, lease.n) == NULL);
}
