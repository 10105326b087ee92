/* Segments: many frames, zstd-compressed together. */
#ifndef LOG_SEGMENT_H
#define LOG_SEGMENT_H

#include "base/buf.h"
#include "log/frame.h"

/* Largest size of a segment's frames before compression. A push flush is split below it; a stored
 * blob that claims more is not read (a decompression bomb cannot exhaust memory). */
#define SEGMENT_MAX_BYTES (256u * 1024u * 1024u)

/* Compression contexts are expensive to make: one per thread that packs. Never NULL. */
struct segment_packer;
struct segment_packer *segment_packer_new(int zstd_level);
void segment_packer_free(struct segment_packer *p);
/* Between segments: frees what a large one has left behind. */
void segment_packer_trim(struct segment_packer *p);

/* Compresses concatenated frames (at most SEGMENT_MAX_BYTES) and appends the blob, one zstd frame
 * with content size and checksum, to out. */
void segment_pack(struct segment_packer *p, struct slice frames, struct buf *out);

/* Writing a segment: append its frames, then finish it. The blob is valid until the packer's next
 * use.
 *
 * A pop fetches whole segments, so a large blob is split into pieces, which log_allocate_v1 stores
 * as separate segments. Each piece follows a skippable zstd frame (magic 0x184D2A5A) with two
 * big-endian 32-bit numbers: its frames and its compressed bytes. A split blob can be opened too.
 *
 * A piece with an encrypted payload ends in an empty zstd frame, for log_auto_ack_check_v1. */
void segment_append(struct segment_packer *p, const struct frame *frame);
struct slice segment_finish(struct segment_packer *p);

/* Until segment_finish(), a piece of several frames is halved while it has over `bytes` after
 * compression. 0 = no limit. */
void segment_limit_pieces(struct segment_packer *p, size_t bytes);

/* The most bytes that a piece takes whose frames have this size. */
size_t segment_bytes_bound(size_t frame_bytes);

/* One per thread that unpacks. Never NULL. */
struct segment_unpacker;
struct segment_unpacker *segment_unpacker_new(void);
void segment_unpacker_free(struct segment_unpacker *u);
void segment_unpacker_trim(struct segment_unpacker *u);

/* Decompresses a blob into out (cleared first). False with err on corrupt data, on anything beside
 * zstd frames, and on a size above SEGMENT_MAX_BYTES. Accepts zstd frames without content size or
 * checksum, and blobs put together of several (SQL makes one segment of the timers that fire
 * together). */
[[nodiscard]] bool segment_unpack(struct segment_unpacker *u, struct slice blob, struct buf *out,
                                  struct err *err);

/* A position in an opened segment; may be copied. It and the frames that it yields are valid until
 * the unpacker opens another segment. */
struct segment_iter {
    struct slice frames;
    size_t at;
};

/* False with err as for segment_unpack(); the iterator is empty then. */
[[nodiscard]] bool segment_open(struct segment_unpacker *u, struct slice blob,
                                struct segment_iter *it, struct err *err);
/* False at the end, and at a damaged frame. */
[[nodiscard]] bool segment_next(struct segment_iter *it, struct frame *frame);

/* Opens a blob and reads frame number `index`. False with err when either cannot be read. */
[[nodiscard]] bool segment_read_frame(struct segment_unpacker *u, struct slice blob, int64_t index,
                                      struct frame *frame, struct err *err);

/* Splits a blob after `count` frames, and appends a blob of one piece to each buffer. `head` gets
 * those frames with nothing but their ids. `rest` gets the others as they are, or nothing if there
 * is none. False with err if the blob is damaged or has fewer frames. */
[[nodiscard]] bool segment_split(struct segment_packer *p, struct segment_unpacker *u,
                                 struct slice blob, int64_t count, struct buf *head,
                                 struct buf *rest, struct err *err);

#endif
