/* The reader of binary push and transaction bodies. Integers are little-endian. */
#include "wire/binary_body.h"

#include "wire/json_write.h"
#include "wire/utf8.h"
#include "wire/zstd_frame.h"

#include <zstd.h>

enum { BODY_ZSTD = 1, BODY_COUNTS = 2, BODY_IDS = 4, BODY_FRAMES = 8 };
enum { FRAME_HEADERS = 8 };
enum { MAGIC_BYTES = 4 };

struct reader {
    struct binary_limits limits;
    struct arena *arena;
    struct binary_body *body;
    struct err *err;
    uint32_t flags;
    ZSTD_DCtx *zstd; /* NULL until it is needed */
};

/* Each take_ function removes what it reads from the front of *in. */
static bool take_bytes(struct reader *r, struct slice *in, size_t n, const char *what,
                       struct slice *out)
{
    if (n > in->n) {
        (void)err_set(r->err, "%s needs %zu bytes, and %zu are left", what, n, in->n);
        return false;
    }
    *out = (struct slice){in->p, n};
    *in = (struct slice){in->p + n, in->n - n};
    return true;
}

static bool take_number(struct reader *r, struct slice *in, size_t width, const char *what,
                        uint32_t *out)
{
    struct slice bytes;
    if (!take_bytes(r, in, width, what, &bytes))
        return false;
    *out = 0;
    for (size_t i = width; i > 0; i--)
        *out = *out << 8 | (uint8_t)bytes.p[i - 1];
    return true;
}

/* Bytes that follow their length, which has `width` bytes. */
static bool take_sized(struct reader *r, struct slice *in, size_t width, const char *what,
                       struct slice *out)
{
    uint32_t n;
    return take_number(r, in, width, what, &n) && take_bytes(r, in, n, what, out);
}

static bool reader_ends(struct reader *r, struct slice rest, const char *what)
{
    return rest.n == 0 || err_set(r->err, "%zu bytes follow %s", rest.n, what);
}

static bool reader_charge(struct reader *r, unsigned long long bytes)
{
    r->body->too_large = bytes > r->limits.unpacked - r->body->unpacked;
    if (r->body->too_large)
        return err_set(r->err, "the body unpacks to more than %zu bytes", r->limits.unpacked);
    r->body->unpacked += (size_t)bytes;
    return true;
}

static bool reader_check_packed(struct reader *r, struct slice data)
{
    return zstd_frame_is_single(data) ||
           err_set(r->err, "the packed bytes must be exactly one zstd frame, as in RFC 8878");
}

/* Replaces *data, which has passed reader_check_packed(), by its content of `size` bytes. */
static bool reader_unpack(struct reader *r, struct slice *data, unsigned long long size)
{
    if (!reader_charge(r, size))
        return false;
    if (r->zstd == NULL && (r->zstd = ZSTD_createDCtx()) == NULL)
        die("out of memory: zstd decompression context");
    char *plain = arena_alloc(r->arena, (size_t)size + 1);
    size_t n = ZSTD_decompressDCtx(r->zstd, plain, (size_t)size, data->p, data->n);
    if (ZSTD_isError(n))
        return err_set(r->err, "zstd: %s", ZSTD_getErrorName(n));
    *data = (struct slice){plain, n};
    return n == size || err_set(r->err, "zstd: found %zu bytes instead of %llu", n, size);
}

static bool headers_write(struct reader *r, struct slice block, struct buf *json)
{
    uint32_t count;
    if (!take_number(r, &block, 2, "the number of headers", &count))
        return false;
    buf_putc(json, '{');
    for (uint32_t i = 0; i < count; i++) {
        struct slice name, value;
        if (!take_sized(r, &block, 1, "a header's name", &name) ||
            !take_sized(r, &block, 2, "a header's value", &value))
            return false;
        if (!utf8_valid(name) || !utf8_valid(value))
            return err_set(r->err, "header %u is not valid UTF-8", i);
        if (i > 0)
            buf_putc(json, ',');
        json_write_string(json, name);
        buf_putc(json, ':');
        json_write_string(json, value);
    }
    buf_putc(json, '}');
    return reader_ends(r, block, "the last header");
}

/* The JSON is charged too, because escapes can make it six times as long as the block. */
static bool take_headers(struct reader *r, struct slice *in, struct slice *out)
{
    struct slice block;
    struct buf json = {0};
    bool ok = take_sized(r, in, 2, "headers", &block) && headers_write(r, block, &json) &&
              reader_charge(r, json.n);
    if (ok)
        *out = arena_copy(r->arena, buf_slice(&json));
    buf_free(&json);
    return ok;
}

static bool take_frame(struct reader *r, struct slice *in, struct binary_message *m)
{
    struct slice id;
    uint32_t flags;
    if (!take_sized(r, in, 4, "the message", &m->payload) ||
        !take_number(r, &m->payload, 1, "the flag byte", &flags) ||
        !take_bytes(r, &m->payload, sizeof m->id.bytes, "the message id", &id) ||
        !take_sized(r, &m->payload, 2, "transactionId", &m->transaction_id))
        return false;
    m->has_id = true;
    memcpy(m->id.bytes, id.p, id.n);
    if (flags == FRAME_HEADERS)
        return take_headers(r, &m->payload, &m->headers);
    return flags == 0 || err_set(r->err, "the flag byte is %u; 0 and 8 are allowed", flags);
}

static bool take_message(struct reader *r, struct slice *in, struct binary_message m)
{
    r->body->too_large = r->body->count == r->limits.messages;
    if (r->body->too_large)
        return err_set(r->err, "the limit is %zu messages", r->limits.messages);
    if (r->flags & BODY_FRAMES) {
        if (!take_frame(r, in, &m))
            return false;
    } else if ((r->flags & BODY_IDS && !take_sized(r, in, 2, "transactionId", &m.transaction_id)) ||
               !take_sized(r, in, 4, "payload", &m.payload)) {
        return false;
    }
    buf_put(&r->body->messages, &m, sizeof m);
    r->body->count++;
    return true;
}

static bool take_frames(struct reader *r, struct slice *in, struct slice *frames,
                        unsigned long long *size)
{
    if (!take_sized(r, in, 4, "the zstd frame", frames) || !reader_check_packed(r, *frames))
        return false;
    *size = ZSTD_getFrameContentSize(frames->p, frames->n);
    if (*size == ZSTD_CONTENTSIZE_UNKNOWN || *size == ZSTD_CONTENTSIZE_ERROR)
        return err_set(r->err, "the messages must be a zstd frame that states its size");
    return true;
}

static bool take_group_start(struct reader *r, struct slice *in, struct binary_message *common,
                             uint32_t *count)
{
    return take_sized(r, in, 2, "queue", &common->queue) &&
           take_sized(r, in, 2, "partition", &common->partition) &&
           take_number(r, in, 4, "the number of messages", count);
}

static bool take_group(struct reader *r, struct slice *in)
{
    struct binary_message common = {0};
    struct slice frames = {0};
    uint32_t count;
    bool framed = r->flags & BODY_FRAMES;
    unsigned long long size = 0;
    if (!take_group_start(r, in, &common, &count) ||
        (framed && !(take_frames(r, in, &frames, &size) && reader_unpack(r, &frames, size))))
        return false;
    for (uint32_t i = 0; i < count; i++)
        if (!take_message(r, framed ? &frames : in, common))
            return err_prefix(r->err, "message %u", i);
    return reader_ends(r, frames, "the last message");
}

/* Everything before the number of groups, or before the zstd frame of *size bytes that has it. */
static bool take_start(struct reader *r, struct slice *in, uint32_t *size)
{
    bool transaction = binary_body_kind(*in) == BINARY_TRANSACTION;
    uint32_t known = transaction ? BODY_COUNTS : BODY_ZSTD | BODY_COUNTS | BODY_IDS | BODY_FRAMES;
    *in = (struct slice){in->p + MAGIC_BYTES, in->n - MAGIC_BYTES};
    if (!take_number(r, in, 1, "the flag byte", &r->flags))
        return false;
    if (r->flags & ~known)
        return err_set(r->err, "the flag byte has the unknown bits %u", r->flags & ~known);
    if (r->flags & BODY_ZSTD && r->flags & BODY_FRAMES)
        return err_set(r->err, "the flags 1 and 8 cannot be combined");
    r->body->counts_only = r->flags & BODY_COUNTS;
    if (transaction) {
        r->flags |= BODY_FRAMES;
        return take_sized(r, in, 4, "the JSON head", &r->body->head) &&
               reader_charge(r, r->body->head.n);
    }
    return !(r->flags & BODY_ZSTD) ||
           (take_number(r, in, 4, "the unpacked size", size) && reader_check_packed(r, *in));
}

static bool take_groups(struct reader *r, struct slice *in)
{
    uint32_t count;
    if (!take_number(r, in, 4, "the number of groups", &count))
        return false;
    r->body->too_large = count > r->limits.messages;
    if (r->body->too_large)
        return err_set(r->err, "the limit is %zu groups, found %u", r->limits.messages, count);
    for (uint32_t i = 0; i < count; i++)
        if (!take_group(r, in))
            return err_prefix(r->err, "group %u", i);
    return reader_ends(r, *in, "the last group");
}

enum binary_kind binary_body_kind(struct slice body)
{
    struct slice magic = {body.p, body.n < MAGIC_BYTES ? body.n : MAGIC_BYTES};
    if (slice_is(magic, "QPB1"))
        return BINARY_PUSH;
    return slice_is(magic, "QTB1") ? BINARY_TRANSACTION : BINARY_NONE;
}

/* A fault ends the sum where it would end the unpacking. */
size_t binary_body_stated_bytes(struct slice body)
{
    struct binary_body sum = {0};
    struct err err;
    struct reader r = {.limits.unpacked = SIZE_MAX, .body = &sum, .err = &err};
    struct binary_message common;
    struct slice in = body, frames;
    uint32_t whole = 0, groups, count;
    unsigned long long size = 0;
    bool more = take_start(&r, &in, &whole) && r.flags & BODY_FRAMES &&
                take_number(&r, &in, 4, "the number of groups", &groups);
    while (more)
        more = take_group_start(&r, &in, &common, &count) && take_frames(&r, &in, &frames, &size) &&
               reader_charge(&r, size);
    size_t stated = whole > 0 ? whole : sum.unpacked;
    return stated > body.n ? stated : body.n;
}

bool binary_body_read(struct slice body, struct binary_limits limits, struct arena *arena,
                      struct binary_body *out, struct err *err)
{
    struct reader r = {.limits = limits, .arena = arena, .body = out, .err = err};
    *out = (struct binary_body){0};
    uint32_t size = 0;
    bool ok = take_start(&r, &body, &size) &&
              (!(r.flags & BODY_ZSTD) || reader_unpack(&r, &body, size)) && take_groups(&r, &body);
    (void)ZSTD_freeDCtx(r.zstd);
    return ok;
}
