/* RabbitMQ: AMQP 0-9-1. A queue is a durable quorum queue; messages are persistent and confirmed to
 * the publisher. AMQP has no answer to acks. */
#include "peer.h"

enum { FRAME_METHOD = 1, FRAME_HEADER, FRAME_BODY, FRAME_HEARTBEAT = 8, FRAME_END = 0xce };
enum { FRAME_MAX = 131072, FRAME_OVERHEAD = 8 }; /* bytes; the broker's own maximum */

/* Methods by class and number. */
#define METHOD(class, number) ((class) << 16 | (number))
enum {
    CONNECTION_START = METHOD(10, 10),
    CONNECTION_START_OK = METHOD(10, 11),
    CONNECTION_TUNE = METHOD(10, 30),
    CONNECTION_TUNE_OK = METHOD(10, 31),
    CONNECTION_OPEN = METHOD(10, 40),
    CONNECTION_OPEN_OK = METHOD(10, 41),
    CONNECTION_CLOSE = METHOD(10, 50),
    CHANNEL_OPEN = METHOD(20, 10),
    CHANNEL_OPEN_OK = METHOD(20, 11),
    CHANNEL_CLOSE = METHOD(20, 40),
    CHANNEL_CLOSE_OK = METHOD(20, 41),
    QUEUE_DECLARE = METHOD(50, 10),
    QUEUE_DECLARE_OK = METHOD(50, 11),
    BASIC_QOS = METHOD(60, 10),
    BASIC_QOS_OK = METHOD(60, 11),
    BASIC_CONSUME = METHOD(60, 20),
    BASIC_CONSUME_OK = METHOD(60, 21),
    BASIC_PUBLISH = METHOD(60, 40),
    BASIC_DELIVER = METHOD(60, 60),
    BASIC_ACK = METHOD(60, 80),
    CONFIRM_SELECT = METHOD(85, 10),
    CONFIRM_SELECT_OK = METHOD(85, 11),
};

struct amqp {
    uint64_t published;  /* tag of the last message published */
    uint64_t *confirmed; /* tags, each at its remainder by the size of a write */
    uint64_t delivered;  /* tag of the last message received */
    uint64_t acked;      /* tag of the last message acked by itself */
    bool again;          /* it was delivered before */
};

/* Numbers are big-endian. */
static void amqp_put(struct buf *out, int bytes, uint64_t value)
{
    while (bytes-- > 0)
        buf_putc(out, (char)(value >> 8 * bytes));
}

static uint64_t amqp_take(struct slice *in, int bytes)
{
    uint64_t value = 0;
    for (; bytes > 0 && in->n > 0; bytes--) {
        value = value << 8 | (unsigned char)*in->p;
        *in = (struct slice){in->p + 1, in->n - 1};
    }
    return value;
}

static void amqp_put_text(struct buf *out, int length_bytes, struct slice text)
{
    amqp_put(out, length_bytes, text.n);
    buf_put_slice(out, text);
}

static struct slice amqp_take_text(struct slice *in)
{
    size_t n = (size_t)amqp_take(in, 1);
    struct slice text = {in->p, n < in->n ? n : in->n};
    *in = (struct slice){in->p + text.n, in->n - text.n};
    return text;
}

/* Starts a frame; returns where, for amqp_end(). */
static size_t amqp_begin(struct buf *out, int type, int channel)
{
    amqp_put(out, 1, (uint64_t)type);
    amqp_put(out, 2, (uint64_t)channel);
    amqp_put(out, 4, 0);
    return out->n;
}

static size_t amqp_method(struct buf *out, int method)
{
    size_t at = amqp_begin(out, FRAME_METHOD, method >> 16 == 10 ? 0 : 1);
    amqp_put(out, 4, (uint64_t)method);
    return at;
}

static void amqp_end(struct buf *out, size_t at)
{
    size_t size = out->n - at;
    for (size_t i = 1; i <= 4; i++, size >>= 8)
        out->p[at - i] = (char)size;
    buf_putc(out, (char)FRAME_END);
}

static void amqp_hello(struct session *s)
{
    struct amqp *a = s->wire = mem_zalloc(sizeof *a);
    a->confirmed = mem_zalloc((size_t)s->run->b->messages * sizeof *a->confirmed);
    BUF_PUT_LITERAL(&s->connection.out, "AMQP\0\0\x9\x1");
}

static void amqp_declare(struct session *s, int queue)
{
    struct buf *out = &s->connection.out;
    size_t at = amqp_method(out, QUEUE_DECLARE);
    amqp_put(out, 2, 0);
    amqp_put_text(out, 1, slice_of(session_queue(s, queue)));
    amqp_put(out, 1, 2); /* durable */
    amqp_put_text(out, 4, SLICE_LITERAL("\xcx-queue-typeS\0\0\0\x6quorum"));
    amqp_end(out, at);
    s->unconfirmed++;
}

static void amqp_publish(struct session *s, int queue, struct slice payload)
{
    struct buf *out = &s->connection.out;
    struct amqp *a = s->wire;
    if (payload.n > FRAME_MAX - FRAME_OVERHEAD)
        session_failed(s, SLICE_LITERAL("the payload does not fit into a frame"));
    size_t at = amqp_method(out, BASIC_PUBLISH);
    amqp_put(out, 2, 0);
    amqp_put(out, 1, 0); /* the default exchange: the key is the queue's name */
    amqp_put_text(out, 1, slice_of(session_queue(s, queue)));
    amqp_put(out, 1, 1); /* mandatory: comes back if there is no such queue */
    amqp_end(out, at);
    at = amqp_begin(out, FRAME_HEADER, 1);
    amqp_put(out, 4, 60 << 16);
    amqp_put(out, 8, payload.n);
    amqp_put(out, 2, 0x1000); /* there is a delivery mode: */
    amqp_put(out, 1, 2);      /* persistent */
    amqp_end(out, at);
    at = amqp_begin(out, FRAME_BODY, 1);
    buf_put_slice(out, payload);
    amqp_end(out, at);
    a->published++;
}

static void amqp_fetch(struct session *s)
{
    struct buf *out = &s->connection.out;
    size_t at = amqp_method(out, BASIC_CONSUME);
    amqp_put(out, 2, 0);
    amqp_put_text(out, 1, slice_of(session_queue(s, s->queue)));
    amqp_put(out, 6, 0); /* the broker names the consumer; no flags, no arguments */
    amqp_end(out, at);
}

static void amqp_ack(struct session *s)
{
    struct buf *out = &s->connection.out;
    const struct amqp *a = s->wire;
    size_t at = amqp_method(out, BASIC_ACK);
    amqp_put(out, 8, a->delivered);
    amqp_put(out, 1, 1); /* and all before it */
    amqp_end(out, at);
}

static void amqp_ack_one(struct session *s)
{
    struct buf *out = &s->connection.out;
    struct amqp *a = s->wire;
    size_t at = amqp_method(out, BASIC_ACK);
    amqp_put(out, 8, ++a->acked);
    amqp_put(out, 1, 0);
    amqp_end(out, at);
}

static void amqp_leave(struct session *s)
{
    struct buf *out = &s->connection.out;
    size_t at = amqp_method(out, CHANNEL_CLOSE);
    amqp_put(out, 7, 0); /* no code, no text, no method at fault */
    amqp_end(out, at);
}

/* A tag alone may come before an earlier one, and be covered again by a later "all up to". */
static void amqp_confirmed(struct session *s, uint64_t tag, bool and_before)
{
    struct amqp *a = s->wire;
    uint64_t write = (uint64_t)s->run->b->messages;
    int count = 0;
    for (uint64_t t = and_before ? a->published - write + 1 : tag; t <= tag; t++) {
        count += a->confirmed[t % write] != t;
        a->confirmed[t % write] = t;
    }
    session_confirmed(s, count);
}

static void amqp_start_ok(struct buf *out)
{
    size_t at = amqp_method(out, CONNECTION_START_OK);
    amqp_put(out, 4, 0); /* nothing to say about the client */
    amqp_put_text(out, 1, SLICE_LITERAL("PLAIN"));
    amqp_put_text(out, 4, SLICE_LITERAL("\0guest\0guest"));
    amqp_put_text(out, 1, SLICE_LITERAL("en_US"));
    amqp_end(out, at);
}

static void amqp_tune_and_open(struct buf *out)
{
    size_t at = amqp_method(out, CONNECTION_TUNE_OK);
    amqp_put(out, 2, 1); /* channel */
    amqp_put(out, 4, FRAME_MAX);
    amqp_put(out, 2, 0); /* no heartbeats */
    amqp_end(out, at);
    at = amqp_method(out, CONNECTION_OPEN);
    amqp_put_text(out, 1, SLICE_LITERAL("/"));
    amqp_put(out, 2, 0);
    amqp_end(out, at);
}

static void amqp_open_channel(struct buf *out, int prefetch)
{
    size_t at = amqp_method(out, CHANNEL_OPEN);
    amqp_put(out, 1, 0);
    amqp_end(out, at);
    at = amqp_method(out, CONFIRM_SELECT);
    amqp_put(out, 1, 0);
    amqp_end(out, at);
    at = amqp_method(out, BASIC_QOS);
    amqp_put(out, 4, 0);
    amqp_put(out, 2, (uint64_t)prefetch);
    amqp_put(out, 1, 0); /* for each consumer */
    amqp_end(out, at);
}

static void amqp_deliver(struct amqp *a, struct slice in)
{
    (void)amqp_take_text(&in); /* the consumer */
    a->delivered = amqp_take(&in, 8);
    a->again = amqp_take(&in, 1) != 0;
}

static void amqp_answer(struct session *s, struct slice in)
{
    struct buf *out = &s->connection.out;
    int method = (int)amqp_take(&in, 4);
    switch (method) {
    case CONNECTION_START:
        amqp_start_ok(out);
        break;
    case CONNECTION_TUNE:
        amqp_tune_and_open(out);
        break;
    case CONNECTION_OPEN_OK:
        amqp_open_channel(out, s->run->b->batch);
        break;
    case BASIC_QOS_OK:
        s->ready = true;
        break;
    case CHANNEL_OPEN_OK:
    case CONFIRM_SELECT_OK:
    case BASIC_CONSUME_OK:
        break;
    case QUEUE_DECLARE_OK:
        session_confirmed(s, 1);
        break;
    case BASIC_ACK: {
        uint64_t tag = amqp_take(&in, 8);
        amqp_confirmed(s, tag, amqp_take(&in, 1) != 0);
        break;
    }
    case BASIC_DELIVER:
        amqp_deliver(s->wire, in);
        break;
    case CHANNEL_CLOSE_OK:
        session_left(s);
        break;
    case CONNECTION_CLOSE:
    case CHANNEL_CLOSE:
        (void)amqp_take(&in, 2);
        session_failed(s, amqp_take_text(&in));
    default: /* a message refused or returned, a consumer cancelled */
        session_failed(s, SLICE_LITERAL("a method that is not expected"));
    }
}

static size_t amqp_read(struct session *s, struct slice in)
{
    struct slice rest = in;
    int type = (int)amqp_take(&rest, 1);
    (void)amqp_take(&rest, 2);
    size_t size = (size_t)amqp_take(&rest, 4);
    if (in.n < FRAME_OVERHEAD || rest.n < size + 1)
        return 0;
    if ((unsigned char)rest.p[size] != FRAME_END)
        session_failed(s, SLICE_LITERAL("not a frame of AMQP 0-9-1"));
    rest.n = size;
    if (type == FRAME_METHOD)
        amqp_answer(s, rest);
    else if (type == FRAME_BODY) /* the whole one: publish() sends no other */
        session_message(s, rest, ((struct amqp *)s->wire)->again);
    return size + FRAME_OVERHEAD;
}

const struct peer peer_amqp = {.name = "amqp",
                               .subscribes = true,
                               .hello = amqp_hello,
                               .declare = amqp_declare,
                               .publish = amqp_publish,
                               .fetch = amqp_fetch,
                               .ack = amqp_ack,
                               .ack_one = amqp_ack_one,
                               .leave = amqp_leave,
                               .read = amqp_read};
