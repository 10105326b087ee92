/* NATS JetStream: the text protocol. A queue is a stream of one subject, with the durable pull
 * consumer "bench" and explicit acks. */
#include "peer.h"

#include <stdio.h>
#include <stdlib.h>

/* Subscriptions: what an answer belongs to. */
enum { NATS_REQUESTS = 1, NATS_MESSAGES, NATS_ACKS };

#define ACK_END " 4\r\n+ACK\r\n"

struct nats {
    char inbox[128];
    struct buf acks; /* of received messages, the last one without its end */
};

static void nats_hello(struct session *s)
{
    struct nats *n = s->wire = mem_zalloc(sizeof *n);
    struct buf *out = &s->connection.out;
    (void)snprintf(n->inbox, sizeof n->inbox, "_INBOX.%s.%d", s->run->b->prefix, s->number);
    BUF_PUT_LITERAL(out, "CONNECT {\"verbose\":false,\"headers\":true,\"no_responders\":true}\r\n");
    for (int sid = NATS_REQUESTS; sid <= NATS_ACKS; sid++)
        buf_printf(out, "SUB %s.%d %d\r\n", n->inbox, sid, sid);
    BUF_PUT_LITERAL(out, "PING\r\n");
}

/* The end of a PUB line, from the reply's subject on, with the payload. */
static void nats_payload(struct session *s, int sid, struct slice payload)
{
    struct buf *out = &s->connection.out;
    const struct nats *n = s->wire;
    buf_printf(out, " %s.%d %zu\r\n", n->inbox, sid, payload.n);
    buf_put_slice(out, payload);
    BUF_PUT_LITERAL(out, "\r\n");
}

static void nats_declare(struct session *s, int queue)
{
    struct buf *out = &s->connection.out;
    const char *name = session_queue(s, queue);
    char config[512];
    (void)snprintf(config, sizeof config,
                   "{\"name\":\"%s\",\"subjects\":[\"%s\"],\"storage\":\"file\","
                   "\"num_replicas\":1}",
                   name, name);
    buf_printf(out, "PUB $JS.API.STREAM.CREATE.%s", name);
    nats_payload(s, NATS_REQUESTS, slice_of(config));
    (void)snprintf(config, sizeof config,
                   "{\"stream_name\":\"%s\",\"config\":{\"durable_name\":\"bench\","
                   "\"ack_policy\":\"explicit\",\"max_ack_pending\":100000}}",
                   name);
    buf_printf(out, "PUB $JS.API.CONSUMER.DURABLE.CREATE.%s.bench", name);
    nats_payload(s, NATS_REQUESTS, slice_of(config));
    s->unconfirmed += 2;
}

static void nats_publish(struct session *s, int queue, struct slice payload)
{
    BUF_PUT_LITERAL(&s->connection.out, "PUB ");
    buf_put_slice(&s->connection.out, slice_of(session_queue(s, queue)));
    nats_payload(s, NATS_REQUESTS, payload);
}

static void nats_fetch(struct session *s)
{
    char request[128];
    int n = snprintf(request, sizeof request, "{\"batch\":%d,%s}", s->run->b->batch,
                     s->wait ? "\"expires\":30000000000" : "\"no_wait\":true");
    buf_printf(&s->connection.out, "PUB $JS.API.CONSUMER.MSG.NEXT.%s.bench",
               session_queue(s, s->queue));
    nats_payload(s, NATS_MESSAGES, (struct slice){request, (size_t)n});
}

/* The broker takes the acks of a connection in order: an answer to the last one is enough. */
static void nats_ack(struct session *s)
{
    struct nats *n = s->wire;
    buf_put_slice(&s->connection.out, buf_slice(&n->acks));
    buf_clear(&n->acks);
    nats_payload(s, NATS_ACKS, SLICE_LITERAL("+ACK"));
    s->unconfirmed++;
}

static void nats_ack_one(struct session *s)
{
    struct nats *n = s->wire;
    const char *end = memmem(n->acks.p, n->acks.n, ACK_END, sizeof ACK_END - 1);
    if (end == NULL) {
        nats_ack(s);
        return;
    }
    buf_put(&s->connection.out, n->acks.p, (size_t)(end - n->acks.p));
    nats_payload(s, NATS_ACKS, SLICE_LITERAL("+ACK"));
    s->unconfirmed++;
    const char *rest = end + sizeof ACK_END - 1;
    n->acks.n -= (size_t)(rest - n->acks.p);
    memmove(n->acks.p, rest, n->acks.n);
}

/* Takes a word of a line. */
static struct slice nats_word(struct slice *line)
{
    while (line->n > 0 && *line->p == ' ')
        *line = (struct slice){line->p + 1, line->n - 1};
    const char *end = line->n > 0 ? memchr(line->p, ' ', line->n) : NULL;
    struct slice word = {line->p, end != NULL ? (size_t)(end - line->p) : line->n};
    *line = (struct slice){line->p + word.n, line->n - word.n};
    return word;
}

/* A message of a stream; `subject` is where its ack goes, and tells the number of deliveries:
 * $JS.ACK.<stream>.<consumer>.<deliveries>. */
static void nats_message(struct session *s, struct slice subject, struct slice payload)
{
    struct nats *n = s->wire;
    const char *again = memmem(subject.p, subject.n, ".bench.1.", 9);
    if (n->acks.n > 0)
        BUF_PUT_LITERAL(&n->acks, ACK_END);
    BUF_PUT_LITERAL(&n->acks, "PUB ");
    buf_put_slice(&n->acks, subject);
    session_message(s, payload, again == NULL);
}

/* An answer: a status in the headers, or JSON. */
static void nats_answer(struct session *s, int sid, struct slice text)
{
    bool status = text.n > 12 && memcmp(text.p, "NATS/1.0 ", 9) == 0;
    int code = status ? atoi(text.p + 9) : 0;
    if (sid == NATS_MESSAGES && (code == 404 || code == 408)) /* no more messages, or time is up */
        session_fetched(s);
    else if (status || memmem(text.p, text.n, "\"error\":", 8) != NULL)
        session_failed(s, text);
    else
        session_confirmed(s, 1);
}

static size_t nats_read(struct session *s, struct slice in)
{
    const char *eol = memchr(in.p, '\n', in.n);
    if (eol == NULL || eol == in.p)
        return 0;
    struct slice line = {in.p, (size_t)(eol - in.p) - 1};
    size_t length = line.n + 2;
    struct slice verb = nats_word(&line);
    if (slice_is(verb, "PONG")) {
        s->ready = true;
    } else if (slice_is(verb, "PING")) {
        BUF_PUT_LITERAL(&s->connection.out, "PONG\r\n");
    } else if (slice_is(verb, "MSG") || slice_is(verb, "HMSG")) {
        /* MSG <subject> <sid> [reply] <size>, HMSG with the size of the headers before the last */
        (void)nats_word(&line);
        int sid = atoi(nats_word(&line).p);
        struct slice reply = nats_word(&line), word = reply, last = reply;
        while (word = nats_word(&line), word.n > 0)
            last = word;
        size_t size = strtoul(last.p, NULL, 10);
        if (in.n < length + size + 2)
            return 0;
        struct slice payload = {in.p + length, size};
        if (sid == NATS_MESSAGES && slice_is(verb, "MSG"))
            nats_message(s, reply, payload);
        else
            nats_answer(s, sid, payload);
        length += size + 2;
    } else if (!slice_is(verb, "INFO")) {
        session_failed(s, (struct slice){in.p, length - 2});
    }
    return length;
}

const struct peer peer_nats = {.name = "nats",
                               .hello = nats_hello,
                               .declare = nats_declare,
                               .publish = nats_publish,
                               .fetch = nats_fetch,
                               .ack = nats_ack,
                               .ack_one = nats_ack_one,
                               .read = nats_read};
