/* Segments: frames compressed together with zstd. */
#include "log/segment.h"

#include "log/cipher.h"
#include "wire/zstd_frame.h"

#include <endian.h>
#include <limits.h>
#include <stdlib.h>
#define XXH_INLINE_ALL
#include <xxhash.h>
#include <zstd.h>

enum {
    /* One small message: compressing it would take longer than storing it, to save some 40 bytes.
     */
    SEGMENT_RAW_MAX = 320,
    /* A few messages: zstd spends most of its time on tables that hardly pay here. Its quick mode
     * takes 4 us instead of 10 for 800 bytes, and leaves 63% of them instead of 58%. */
    SEGMENT_QUICK_MAX = 2048,
    SEGMENT_QUICK_LEVEL = -1,
    /* The highest levels do 1 MB/s: a process must not be silent for a minute because of one push.
     */
    SEGMENT_LARGE_MIN = 256 * 1024,
    SEGMENT_LARGE_LEVEL = 6,
    SEGMENT_PIECE_BYTES = 20 * 1024, /* a piece ends with the frame that reaches this size */
    /* For a piece at level 1. A table that fits the processor's first cache saves a seventh of the
     * time, and costs under 1% of the size. */
    SEGMENT_HASH_LOG = 11,
    PIECE_HEADER_BYTES = 16,
};

static const unsigned char piece_magic[] = {0x5a, 0x2a, 0x4d, 0x18, 8, 0, 0, 0};
static const unsigned char encrypted_mark[] = {0x28, 0xb5, 0x2f, 0xfd, 0x20, 0, 1, 0, 0};

struct segment_packer {
    int level;
    ZSTD_CCtx *context; /* keeps its memory and flags from one segment to the next */
    struct buf frames, blob;
    uint32_t frame_count; /* in `frames` */
    bool encrypted;       /* one of them is */
    size_t packed;        /* bytes of frames in the pieces of the unfinished blob */
    size_t piece_count;   /* of that blob */
    size_t piece_limit;   /* of segment_limit_pieces() */
};

struct segment_packer *segment_packer_new(int zstd_level)
{
    struct segment_packer *p = mem_zalloc(sizeof *p);
    p->level = zstd_level;
    p->context = ZSTD_createCCtx();
    if (p->context == NULL)
        die("out of memory: zstd compression context");
    /* The checksum is what finds a flipped bit inside literals. */
    if (ZSTD_isError(ZSTD_CCtx_setParameter(p->context, ZSTD_c_checksumFlag, 1)))
        die("zstd refuses checksums");
    return p;
}

void segment_packer_free(struct segment_packer *p)
{
    if (p == NULL)
        return;
    (void)ZSTD_freeCCtx(p->context);
    buf_free(&p->frames);
    buf_free(&p->blob);
    free(p);
}

void segment_packer_trim(struct segment_packer *p)
{
    buf_trim(&p->frames);
    buf_trim(&p->blob);
}

/* A zstd frame of one raw block (RFC 8878, section 3.1.1), as zstd itself would write what does not
 * compress. */
static void segment_store(struct slice frames, struct buf *out)
{
    uint32_t block = 1u | (uint32_t)frames.n << 3; /* the last one, raw */
    uint32_t checksum = (uint32_t)XXH64(frames.p, frames.n, 0);
    bool wide = frames.n > 255;
    size_t size = wide ? frames.n - 256 : frames.n;
    const unsigned char head[] = {0x28,
                                  0xb5,
                                  0x2f,
                                  0xfd,               /* magic */
                                  wide ? 0x64 : 0x24, /* single segment, checksum, size of size */
                                  (unsigned char)size,
                                  (unsigned char)(size >> 8)};
    buf_put(out, head, wide ? 7 : 6);
    for (int i = 0; i < 3; i++)
        buf_putc(out, (char)(block >> 8 * i));
    buf_put_slice(out, frames);
    for (int i = 0; i < 4; i++)
        buf_putc(out, (char)(checksum >> 8 * i));
}

static int segment_level(const struct segment_packer *p, size_t size)
{
    if (size <= SEGMENT_QUICK_MAX)
        return SEGMENT_QUICK_LEVEL;
    return p->packed + size >= SEGMENT_LARGE_MIN && p->level > SEGMENT_LARGE_LEVEL
               ? SEGMENT_LARGE_LEVEL
               : p->level;
}

void segment_pack(struct segment_packer *p, struct slice frames, struct buf *out)
{
    if (frames.n <= SEGMENT_RAW_MAX) {
        segment_store(frames, out);
        return;
    }
    /* zstd clamps the level itself. */
    (void)ZSTD_CCtx_setParameter(p->context, ZSTD_c_compressionLevel, segment_level(p, frames.n));
    bool fastest = segment_level(p, frames.n) == 1 && frames.n <= 2 * SEGMENT_PIECE_BYTES;
    (void)ZSTD_CCtx_setParameter(p->context, ZSTD_c_hashLog, fastest ? SEGMENT_HASH_LOG : 0);
    size_t bound = ZSTD_compressBound(frames.n);
    buf_reserve(out, bound);
    size_t n = ZSTD_compress2(p->context, out->p + out->n, bound, frames.p, frames.n);
    if (ZSTD_isError(n))
        die("zstd cannot compress %zu bytes: %s", frames.n, ZSTD_getErrorName(n));
    out->n += n;
}

/* Frames that follow each other. */
struct piece {
    struct slice frames;
    uint32_t count;
    bool encrypted; /* one of them is */
};

/* Takes the next `count` frames. */
static struct piece piece_take(struct segment_iter *it, uint32_t count)
{
    struct piece piece = {.frames.p = it->frames.p + it->at};
    size_t start = it->at;
    struct frame frame;
    for (; piece.count < count && segment_next(it, &frame); piece.count++)
        piece.encrypted = piece.encrypted || cipher_is_envelope(frame.payload);
    piece.frames.n = it->at - start;
    return piece;
}

/* False, and nothing is appended, if the piece has several frames and exceeds the limit. */
static bool piece_pack(struct segment_packer *p, struct piece piece)
{
    uint32_t sizes[] = {htobe32(piece.count), 0};
    buf_put(&p->blob, piece_magic, sizeof piece_magic);
    buf_put(&p->blob, sizes, sizeof sizes);
    size_t start = p->blob.n;
    segment_pack(p, piece.frames, &p->blob);
    if (piece.encrypted)
        buf_put(&p->blob, encrypted_mark, sizeof encrypted_mark);
    if (p->piece_limit > 0 && piece.count > 1 && p->blob.n - start > p->piece_limit) {
        p->blob.n = start - PIECE_HEADER_BYTES;
        return false;
    }
    sizes[1] = htobe32((uint32_t)(p->blob.n - start));
    memcpy(p->blob.p + start - sizeof sizes, sizes, sizeof sizes);
    p->packed += piece.frames.n;
    p->piece_count++;
    return true;
}

/* Packs the frames that were appended, as one piece if the limit allows. */
static void segment_pack_frames(struct segment_packer *p)
{
    struct piece waiting[CHAR_BIT * sizeof p->frame_count + 1]; /* one for each halving */
    size_t depth = 0;
    waiting[depth++] = (struct piece){buf_slice(&p->frames), p->frame_count, p->encrypted};
    while (depth > 0) {
        struct piece piece = waiting[--depth];
        if (piece_pack(p, piece))
            continue;
        struct segment_iter it = {.frames = piece.frames};
        struct piece first = piece_take(&it, piece.count / 2);
        waiting[depth++] = piece_take(&it, piece.count - first.count);
        waiting[depth++] = first;
    }
    p->frame_count = 0;
    p->encrypted = false;
    buf_clear(&p->frames);
}

void segment_limit_pieces(struct segment_packer *p, size_t bytes)
{
    p->piece_limit = bytes;
}

size_t segment_bytes_bound(size_t frame_bytes)
{
    return ZSTD_compressBound(frame_bytes) + sizeof encrypted_mark;
}

void segment_append(struct segment_packer *p, const struct frame *frame)
{
    if (p->frames.n >= SEGMENT_PIECE_BYTES)
        segment_pack_frames(p);
    frame_append(&p->frames, frame);
    p->frame_count++;
    p->encrypted = p->encrypted || cipher_is_envelope(frame->payload);
}

struct slice segment_finish(struct segment_packer *p)
{
    segment_pack_frames(p);
    size_t unused = p->piece_count == 1 ? PIECE_HEADER_BYTES : 0; /* it needs no header */
    struct slice blob = {p->blob.p + unused, p->blob.n - unused};
    buf_clear(&p->blob);
    p->packed = p->piece_count = p->piece_limit = 0;
    return blob;
}

struct segment_unpacker {
    struct buf frames; /* of the segment that was opened last */
    struct buf blob;   /* its blob if that is small: pops of one job open it again and again */
    ZSTD_DCtx *context;
};

struct segment_unpacker *segment_unpacker_new(void)
{
    struct segment_unpacker *u = mem_zalloc(sizeof *u);
    u->context = ZSTD_createDCtx();
    if (u->context == NULL)
        die("out of memory: zstd decompression context");
    return u;
}

void segment_unpacker_free(struct segment_unpacker *u)
{
    if (u == NULL)
        return;
    (void)ZSTD_freeDCtx(u->context);
    buf_free(&u->frames);
    buf_free(&u->blob);
    free(u);
}

void segment_unpacker_trim(struct segment_unpacker *u)
{
    buf_trim(&u->frames);
    buf_clear(&u->blob);
}

/* A blob of which some frame does not say its size grows the output step by step, to the limit. */
static bool segment_unpack_stream(struct segment_unpacker *u, struct slice blob, struct buf *out,
                                  struct err *err)
{
    ZSTD_inBuffer in = {blob.p, blob.n, 0};
    size_t left = 1;
    (void)ZSTD_DCtx_reset(u->context, ZSTD_reset_session_only);
    while (left != 0 || in.pos < in.size) {
        size_t room = SEGMENT_MAX_BYTES - out->n, step = ZSTD_DStreamOutSize();
        buf_reserve(out, room < step ? room : step);
        ZSTD_outBuffer to = {out->p, out->cap < SEGMENT_MAX_BYTES ? out->cap : SEGMENT_MAX_BYTES,
                             out->n};
        size_t consumed = in.pos;
        left = ZSTD_decompressStream(u->context, &to, &in);
        if (ZSTD_isError(left))
            return err_set(err, "segment is corrupt: %s", ZSTD_getErrorName(left));
        bool stuck = to.pos == out->n && in.pos == consumed;
        out->n = to.pos;
        if (stuck && room == 0)
            return err_set(err, "segment expands beyond %u bytes", SEGMENT_MAX_BYTES);
        if (stuck)
            return err_set(err, "segment is cut short");
    }
    return true;
}

/* One zstd frame at the start of the blob: its length, and the size that it claims. */
static bool segment_measure(struct slice blob, size_t *length, unsigned long long *content,
                            struct err *err)
{
    if (!zstd_frame_begins(blob))
        return err_set(err, "segment is not a zstd frame");
    *length = ZSTD_findFrameCompressedSize(blob.p, blob.n);
    *content = ZSTD_getFrameContentSize(blob.p, blob.n);
    if (ZSTD_isError(*length))
        return err_set(err, "segment is corrupt: %s", ZSTD_getErrorName(*length));
    if (*content == ZSTD_CONTENTSIZE_ERROR)
        return err_set(err, "segment is not a zstd frame");
    /* A block has a header of three bytes and expands to at most ZSTD_BLOCKSIZE_MAX: a claim beyond
     * that is a lie, found before memory is reserved for it. */
    if (*content != ZSTD_CONTENTSIZE_UNKNOWN && *content / ZSTD_BLOCKSIZE_MAX > *length / 3)
        return err_set(err, "segment of %zu bytes claims to hold %llu", *length, *content);
    return true;
}

/* Adds up what the blob's zstd frames claim; *known is false when one of them does not say it. */
static bool segment_size(struct slice blob, size_t *size, bool *known, struct err *err)
{
    *size = 0;
    *known = true;
    do {
        size_t length = 0;
        unsigned long long content = 0;
        if (blob.n > PIECE_HEADER_BYTES && memcmp(blob.p, piece_magic, sizeof piece_magic) == 0)
            blob = (struct slice){blob.p + PIECE_HEADER_BYTES, blob.n - PIECE_HEADER_BYTES};
        if (!segment_measure(blob, &length, &content, err))
            return false;
        if (content == ZSTD_CONTENTSIZE_UNKNOWN)
            *known = false;
        else if (content > SEGMENT_MAX_BYTES - *size)
            return err_set(err, "segment claims more than %u bytes", SEGMENT_MAX_BYTES);
        else
            *size += (size_t)content;
        blob = (struct slice){blob.p + length, blob.n - length};
    } while (blob.n > 0);
    return true;
}

bool segment_unpack(struct segment_unpacker *u, struct slice blob, struct buf *out, struct err *err)
{
    size_t size;
    bool known;
    buf_clear(out);
    if (!segment_size(blob, &size, &known, err))
        return false;
    if (!known)
        return segment_unpack_stream(u, blob, out, err);
    buf_reserve(out, size);
    size_t n = ZSTD_decompressDCtx(u->context, out->p, size, blob.p, blob.n);
    if (ZSTD_isError(n))
        return err_set(err, "segment is corrupt: %s", ZSTD_getErrorName(n));
    out->n = n;
    return true;
}

bool segment_open(struct segment_unpacker *u, struct slice blob, struct segment_iter *it,
                  struct err *err)
{
    *it = (struct segment_iter){0};
    if (blob.n == 0 || !slice_equal(blob, buf_slice(&u->blob))) {
        buf_clear(&u->blob);
        if (!segment_unpack(u, blob, &u->frames, err))
            return false;
        if (blob.n <= SEGMENT_PIECE_BYTES)
            buf_put_slice(&u->blob, blob);
    }
    it->frames = buf_slice(&u->frames);
    return true;
}

bool segment_next(struct segment_iter *it, struct frame *frame)
{
    return it->at < it->frames.n && frame_read(it->frames, &it->at, frame);
}

bool segment_read_frame(struct segment_unpacker *u, struct slice blob, int64_t index,
                        struct frame *frame, struct err *err)
{
    struct segment_iter it;
    if (!segment_open(u, blob, &it, err))
        return false;
    for (int64_t i = 0; i <= index; i++)
        if (!segment_next(&it, frame))
            return err_set(err, "frame %lld of a segment cannot be read", (long long)i);
    return index >= 0 || err_set(err, "a segment has no frame %lld", (long long)index);
}

/* A fire of timers joins one zstd frame for each message, and log_segment_timers_v1 takes them
 * apart again. Returns such a blob without its first `count` messages, or nothing for another. */
static struct slice segment_joined_rest(struct slice blob, int64_t count, int64_t messages)
{
    struct slice rest = {0};
    int64_t seen = 0;
    while (blob.n > 0) {
        size_t size = ZSTD_findFrameCompressedSize(blob.p, blob.n);
        if (ZSTD_isError(size))
            return (struct slice){0};
        if (ZSTD_getFrameContentSize(blob.p, size) > 0 && seen++ == count)
            rest = blob;
        blob = (struct slice){blob.p + size, blob.n - size};
    }
    return seen == messages ? rest : (struct slice){0};
}

bool segment_split(struct segment_packer *p, struct segment_unpacker *u, struct slice blob,
                   int64_t count, struct buf *head, struct buf *rest, struct err *err)
{
    struct segment_iter it;
    struct frame frame;
    struct buf ids = {0};
    int64_t read = 0;
    bool encrypted = false;
    if (!segment_open(u, blob, &it, err))
        return false;
    for (; read < count && segment_next(&it, &frame); read++)
        frame_append(&ids, &(struct frame){.message_id = frame.message_id,
                                           .transaction_id = frame.transaction_id});
    struct slice kept = {it.frames.p + it.at, it.frames.n - it.at};
    int64_t messages = read;
    for (; segment_next(&it, &frame); messages++)
        encrypted = encrypted || cipher_is_envelope(frame.payload);
    bool is_whole = read == count && it.at == it.frames.n;
    struct slice joined = segment_joined_rest(blob, count, messages);
    if (is_whole)
        segment_pack(p, buf_slice(&ids), head);
    if (is_whole && joined.n > 0) {
        buf_put_slice(rest, joined);
    } else if (is_whole) {
        if (kept.n > 0)
            segment_pack(p, kept, rest);
        if (encrypted)
            buf_put(rest, encrypted_mark, sizeof encrypted_mark);
    }
    buf_free(&ids);
    return is_whole || err_set(err, "a frame of the segment cannot be read");
}
