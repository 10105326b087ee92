/* The bytes of a handle: its head, the transaction id, and a checksum of the queue's name and both.
 * Other hosts and later releases read them, so a new layout needs a new version. */
#include "worker/sqs/handle.h"

#include "log/txn_hash.h"
#include "wire/base64.h"

#include <endian.h>

enum { HANDLE_VERSION = 1, CHECKSUM_SIZE = 8 };

struct handle_head {
    uint8_t version; /* also keeps the text from starting with a dash, like a command's option */
    struct uuid partition_id, lease;
    uint8_t offset[8]; /* big-endian */
};
static_assert(sizeof(struct handle_head) == 41, "the head has no padding");

/* Starts the checksum's input, and returns where the handle's own bytes follow. */
static size_t handle_begin(struct buf *bytes, struct slice queue, size_t more)
{
    buf_reserve(bytes, queue.n + 1 + more);
    buf_put_slice(bytes, queue);
    buf_putc(bytes, '\0');
    return bytes->n;
}

void sqs_handle_write(const struct sqs_handle *handle, struct slice queue, struct buf *out)
{
    struct handle_head head = {.version = HANDLE_VERSION, .partition_id = handle->partition_id};
    uint64_t offset = htobe64((uint64_t)handle->offset);
    memcpy(head.offset, &offset, sizeof offset);
    if (!uuid_read(handle->lease, &head.lease))
        die("a pop has delivered a lease id that is no UUID");
    struct buf bytes = {0};
    size_t start =
        handle_begin(&bytes, queue, sizeof head + handle->transaction_id.n + CHECKSUM_SIZE);
    buf_put(&bytes, &head, sizeof head);
    buf_put_slice(&bytes, handle->transaction_id);
    struct txn_hash checksum = txn_hash_of(buf_slice(&bytes));
    buf_put(&bytes, checksum.bytes, CHECKSUM_SIZE);
    base64url_encode((struct slice){bytes.p + start, bytes.n - start}, out);
    buf_free(&bytes);
}

static bool handle_unpack(struct slice bytes, size_t start, struct arena *arena,
                          struct sqs_handle *out)
{
    struct handle_head head;
    uint64_t offset;
    if (bytes.n - start < sizeof head + CHECKSUM_SIZE)
        return false;
    size_t id = start + sizeof head, end = bytes.n - CHECKSUM_SIZE;
    struct txn_hash checksum = txn_hash_of((struct slice){bytes.p, end});
    memcpy(&head, bytes.p + start, sizeof head);
    if (head.version != HANDLE_VERSION || memcmp(checksum.bytes, bytes.p + end, CHECKSUM_SIZE) != 0)
        return false;
    char *text = arena_alloc(arena, UUID_TEXT_SIZE + end - id);
    uuid_format(&head.lease, text);
    memcpy(text + UUID_TEXT_SIZE, bytes.p + id, end - id);
    memcpy(&offset, head.offset, sizeof offset);
    *out = (struct sqs_handle){.partition_id = head.partition_id,
                               .lease = {text, UUID_TEXT_SIZE},
                               .offset = (int64_t)be64toh(offset),
                               .transaction_id = {text + UUID_TEXT_SIZE, end - id}};
    return true;
}

bool sqs_handle_read(struct slice text, struct slice queue, struct arena *arena,
                     struct sqs_handle *out)
{
    struct buf bytes = {0};
    size_t start = handle_begin(&bytes, queue, text.n);
    bool valid =
        base64url_decode(text, &bytes) && handle_unpack(buf_slice(&bytes), start, arena, out);
    buf_free(&bytes);
    return valid;
}
