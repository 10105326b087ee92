/* The check that comes before libzstd gets any bytes to unpack. libzstd chooses a decoder by each
 * frame's magic number, and Debian's build includes those of the formats before zstd 0.8. */
#ifndef WIRE_ZSTD_FRAME_H
#define WIRE_ZSTD_FRAME_H

#include "base/slice.h"

/* Whether the bytes begin with the magic number of RFC 8878. A skippable frame has another one. */
bool zstd_frame_begins(struct slice bytes);

/* Whether the bytes are one such frame, and nothing follows it. Its blocks may still be corrupt. */
bool zstd_frame_is_single(struct slice bytes);

#endif
