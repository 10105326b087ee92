/* Fuzzes the segment reader. The input serves as a stored blob, and as the frames inside one. */
#include "log/segment.h"

#include <assert.h>

static struct segment_packer *packer;
static struct segment_unpacker *unpacker;

static bool blob_read(struct slice blob)
{
    struct segment_iter it;
    struct frame frame, again;
    struct err err;
    if (!segment_open(unpacker, blob, &it, &err))
        return false;
    while (segment_next(&it, &frame)) {
        struct buf written = {0};
        size_t at = 0;
        frame_append(&written, &frame);
        assert(frame_read(buf_slice(&written), &at, &again) && at == written.n);
        assert(slice_equal(frame.payload, again.payload));
        buf_free(&written);
    }
    return true;
}

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    if (packer == NULL) {
        packer = segment_packer_new(1);
        unpacker = segment_unpacker_new();
    }
    struct slice input = {data, size};
    struct buf blob = {0};
    (void)blob_read(input);
    segment_pack(packer, input, &blob);
    assert(blob_read(buf_slice(&blob)));
    buf_free(&blob);
    return 0;
}
