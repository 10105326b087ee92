/* Ack records: framing and checks. */
#include "flusher/record.h"

#include "log/txn_hash.h"

enum record_result record_next(struct slice *bytes, uint32_t worker_slots, struct ack_record *out,
                               struct slice *tail)
{
    uint32_t length;
    if (bytes->n < sizeof length)
        return RECORD_SHORT;
    memcpy(&length, bytes->p, sizeof length);
    if (length < sizeof *out || length > ACK_RECORD_MAX)
        return RECORD_LOST;
    if (bytes->n < length)
        return RECORD_SHORT;
    memcpy(out, bytes->p, sizeof *out);
    *tail = (struct slice){bytes->p + sizeof *out, length - sizeof *out};
    *bytes = (struct slice){bytes->p + length, bytes->n - length};
    if ((size_t)out->group_length + out->scope_length + out->hashes_length + out->queue_length !=
            tail->n ||
        out->hashes_length % TXN_HASH_SIZE != 0 || out->worker_slot >= worker_slots ||
        out->worker_generation == 0 || out->batch_end < 0 || out->message_count > INT32_MAX ||
        out->acked_before > INT32_MAX - out->message_count)
        return RECORD_INVALID;
    return RECORD_OK;
}
