#include "worker/pop/request/pop_frames.h"

#include "log/partition_number.h"
#include "wire/utf8.h"

enum { FORM_VERSION = 1, CODEC_NONE = 0, FRAME_HEADERS = 8 };
enum { U8 = 1, U16 = 2, U32 = 4, U64 = 8 }; /* bytes */

void pop_frames_free(struct pop_frames *frames)
{
    arena_free(&frames->arena);
    *frames = (struct pop_frames){0};
}

static const struct pop_delivery *delivery_copy(struct arena *arena, const struct pop_delivery *d)
{
    struct pop_delivery *copy = arena_alloc(arena, sizeof *copy);
    *copy = *d;
    copy->queue = arena_copy(arena, d->queue);
    copy->partition = arena_copy(arena, d->partition);
    copy->group = arena_copy(arena, d->group);
    copy->lease = arena_copy(arena, d->lease);
    copy->last_error = arena_copy(arena, d->last_error);
    return copy;
}

void pop_frames_hold(struct pop_frames *frames, const struct pop_message *message)
{
    if (message->first)
        pop_frames_free(frames);
    struct arena *arena = &frames->arena;
    const struct attributes *attributes = &message->payload->attributes;
    struct pop_held *held = arena_alloc(arena, sizeof *held);
    *held = (struct pop_held){
        .message = *message,
        .payload = {.content = arena_copy(arena, message->payload->content)},
    };
    if (attributes_any(attributes))
        held->payload.attributes = (struct attributes){
            .trace_id = arena_copy(arena, attributes->trace_id),
            .producer = arena_copy(arena, attributes->producer),
            .headers = arena_copy(arena, attributes->headers),
            .replay_of = arena_copy(arena, attributes->replay_of),
        };
    held->message.payload = &held->payload;
    held->message.transaction_id = arena_copy(arena, message->transaction_id);
    held->message.delivery = message->new_delivery || frames->last == NULL
                                 ? delivery_copy(arena, message->delivery)
                                 : frames->last->message.delivery;
    if (frames->last == NULL)
        frames->first = held;
    else
        frames->last->next = held;
    frames->last = held;
}

struct writer {
    struct buf *out;
    struct arena *arena;
    bool fits; /* all so far; otherwise `out` is of no use */
};

/* A number whose value is known only later. */
struct blank {
    size_t at, bytes;
};

static struct blank put_blank(struct writer *w, size_t bytes)
{
    struct blank blank = {w->out->n, bytes};
    buf_reserve(w->out, bytes);
    w->out->n += bytes;
    return blank;
}

static void fill(struct writer *w, struct blank blank, uint64_t value)
{
    for (size_t i = 0; i < blank.bytes; i++, value >>= 8)
        w->out->p[blank.at + i] = (char)(value & 0xff);
    w->fits &= value == 0;
}

/* Fills in the number of bytes behind the blank. */
static void fill_length(struct writer *w, struct blank blank)
{
    fill(w, blank, w->out->n - blank.at - blank.bytes);
}

static void put_number(struct writer *w, size_t bytes, uint64_t value)
{
    fill(w, put_blank(w, bytes), value);
}

/* The libraries fail on invalid UTF-8, and that of JavaScript drops a leading byte order mark. */
static void put_text(struct writer *w, size_t length_bytes, struct slice text)
{
    w->fits &= utf8_valid(text) && !(text.n >= 3 && memcmp(text.p, "\xef\xbb\xbf", 3) == 0);
    put_number(w, length_bytes, text.n);
    buf_put_slice(w->out, text);
}

static struct slice text_of(struct writer *w, struct json_value string)
{
    struct slice text = {0};
    struct err err;
    w->fits &= json_string(string, w->arena, &text, &err);
    return text;
}

static void put_trace_id(struct writer *w, struct slice json)
{
    struct uuid id = {0};
    w->fits &= uuid_read(text_of(w, json_of_valid(json)), &id);
    buf_put(w->out, id.bytes, sizeof id.bytes);
}

static void put_headers(struct writer *w, struct slice json)
{
    struct blank length = put_blank(w, U16), count = put_blank(w, U16);
    struct json_value name, value;
    size_t headers = 0;
    for (struct json_iter it = json_iterate(json_of_valid(json));
         json_next_member(&it, &name, &value); headers++) {
        put_text(w, U8, text_of(w, name));
        put_text(w, U16, text_of(w, value));
    }
    fill(w, count, headers);
    fill_length(w, length);
}

static void put_frame(struct writer *w, const struct pop_message *m)
{
    const struct attributes *attributes = &m->payload->attributes;
    unsigned flags = (attributes->trace_id.n > 0 ? FRAME_TRACE : 0U) |
                     (attributes->producer.n > 0 ? FRAME_PRODUCER : 0U) |
                     (attributes->headers.n > 0 ? FRAME_HEADERS : 0U);
    w->fits &= attributes->replay_of.n == 0;
    struct blank length = put_blank(w, U32);
    put_number(w, U8, flags);
    buf_put(w->out, m->id.bytes, sizeof m->id.bytes);
    if (flags & FRAME_TRACE)
        put_trace_id(w, attributes->trace_id);
    put_text(w, U16, m->transaction_id);
    if (flags & FRAME_PRODUCER)
        put_text(w, U16, text_of(w, json_of_valid(attributes->producer)));
    if (flags & FRAME_HEADERS)
        put_headers(w, attributes->headers);
    buf_put_slice(w->out, m->payload->content);
    fill_length(w, length);
}

static bool continues_claim(const struct pop_held *held)
{
    return held->next != NULL && !held->next->message.new_delivery &&
           uuid_equal(&held->message.partition_id, &held->next->message.partition_id) &&
           held->next->message.offset > held->message.offset;
}

static bool continues_record(const struct pop_held *held)
{
    return continues_claim(held) && held->next->message.offset == held->message.offset + 1 &&
           held->next->message.created_us == held->message.created_us;
}

/* Returns the record's last message. */
static const struct pop_held *put_record(struct writer *w, const struct pop_held *held)
{
    put_number(w, U64, (uint64_t)held->message.offset);
    put_number(w, U64, (uint64_t)held->message.created_us);
    struct blank count = put_blank(w, U32);
    put_number(w, U8, CODEC_NONE);
    struct blank length = put_blank(w, U32);
    size_t messages = 1;
    put_frame(w, &held->message);
    for (; continues_record(held); messages++) {
        held = held->next;
        put_frame(w, &held->message);
    }
    fill(w, count, messages);
    fill_length(w, length);
    return held;
}

/* Returns the claim's last message. */
static const struct pop_held *put_claim(struct writer *w, const struct pop_held *held)
{
    const struct pop_delivery *delivery = held->message.delivery;
    uint64_t partition = partition_number_of(&held->message.partition_id);
    w->fits &= partition != 0 && delivery->expiries == 0 && delivery->last_error.n == 0;
    put_number(w, U64, partition);
    put_text(w, U16, delivery->partition);
    put_number(w, U64, (uint64_t)held->message.offset);
    struct blank last_offset = put_blank(w, U64);
    put_number(w, U32, (uint64_t)delivery->attempt);
    struct blank count = put_blank(w, U32);
    size_t records = 1;
    for (held = put_record(w, held); continues_claim(held); records++)
        held = put_record(w, held->next);
    fill(w, last_offset, (uint64_t)held->message.offset);
    fill(w, count, records);
    return held;
}

bool pop_frames_write(struct pop_frames *frames, struct slice other_members, struct buf *out)
{
    struct writer w = {.out = out, .arena = &frames->arena, .fits = true};
    const struct pop_delivery *first = frames->first->message.delivery;
    BUF_PUT_LITERAL(out, "QPF1");
    put_number(&w, U8, FORM_VERSION);
    put_text(&w, U32, other_members);
    put_text(&w, U16, first->queue);
    put_text(&w, U16, first->lease);
    put_text(&w, U16, first->group);
    struct blank count = put_blank(&w, U32);
    size_t claims = 0;
    for (const struct pop_held *held = frames->first; held != NULL && w.fits; claims++) {
        w.fits = slice_equal(held->message.delivery->queue, first->queue);
        held = put_claim(&w, held)->next;
    }
    fill(&w, count, claims);
    if (!w.fits)
        buf_clear(out);
    return w.fits;
}
