/* Recognises frames of zstd's current format. */
#include "wire/zstd_frame.h"

#include <zstd.h>

bool zstd_frame_begins(struct slice bytes)
{
    static const unsigned char magic[] = {0x28, 0xb5, 0x2f, 0xfd};
    return bytes.n >= sizeof magic && memcmp(bytes.p, magic, sizeof magic) == 0;
}

bool zstd_frame_is_single(struct slice bytes)
{
    return zstd_frame_begins(bytes) && ZSTD_findFrameCompressedSize(bytes.p, bytes.n) == bytes.n;
}
