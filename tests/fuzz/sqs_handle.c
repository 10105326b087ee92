/* Fuzzes receipt handles: one that is read has only one text, and every id survives its handle. */
#include "worker/sqs/handle.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    const struct slice input = {data, size}, queue = SLICE_LITERAL("q");
    struct arena arena = {0};
    struct buf text = {0};
    struct sqs_handle read, made = {.lease = SLICE_LITERAL("01890000-0000-7000-8000-000000000001"),
                                    .offset = (int64_t)size,
                                    .transaction_id = input};
    if (sqs_handle_read(input, queue, &arena, &read)) {
        sqs_handle_write(&read, queue, &text);
        assert(slice_equal(buf_slice(&text), input));
        buf_clear(&text);
    }
    sqs_handle_write(&made, queue, &text);
    assert(sqs_handle_read(buf_slice(&text), queue, &arena, &read));
    assert(slice_equal(read.transaction_id, input) && slice_equal(read.lease, made.lease) &&
           read.offset == made.offset);
    assert(!sqs_handle_read(buf_slice(&text), SLICE_LITERAL("r"), &arena, &read));
    buf_free(&text);
    arena_free(&arena);
    return 0;
}
