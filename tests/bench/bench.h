/* The load generator: what its scenarios share. */
#ifndef BENCH_BENCH_H
#define BENCH_BENCH_H

#include "client.h"
#include "histogram.h"

enum bench_step {
    STEP_GET,
    STEP_PUSH,
    STEP_POP,
    STEP_ACK,
    STEP_DELIVERY,
    STEP_KV,
    STEP_RENEW,
    STEP_SERVED,
    STEP_REFUSED,
    STEP_COUNT
};

struct bench {
    struct loop *loop;
    struct sockaddr_in address;
    struct sockaddr_in second_address; /* of --second-port; otherwise the same */
    /* Options. */
    const char *scenario, *target;
    const char *file;   /* of lease and ack */
    const char *load;   /* of flood */
    const char *prefix; /* of queue names: unique per run */
    int connections, batch, messages, queues, partitions, seconds;
    int jobs;        /* 1: pushes go to Default, and a pop takes a partition for each message */
    int crossing;    /* 1: every second consumer acks at the host where it has not popped */
    int spread;      /* partitions that the messages of one push go to */
    int windows;     /* of `seconds` each, one after the other */
    int timeout_ms;  /* after which a client of flood gives up */
    double rate;     /* messages a second over all producers; 0 = closed loop */
    uint64_t expect; /* messages to be pushed or consumed, then the run ends; 0 = no limit */
    size_t payload_size;
    /* Results. A step's operations are requests; its messages what they carried. */
    struct histogram latency[STEP_COUNT];
    uint64_t operations[STEP_COUNT], carried[STEP_COUNT];
    uint64_t total[STEP_COUNT], errors; /* messages and failed requests of the whole run */
    uint64_t started_us, stop_us;       /* the measured window */
    bool stopping;
    struct window *window;
    uint64_t next_id;
    struct buf text; /* payloads are cut from it, one after the other */
    size_t text_at;
};

/* Counts one finished request. due_us: when it should have been sent. */
void bench_done(struct bench *b, enum bench_step step, uint64_t due_us, uint64_t carried);
/* Counts one that failed; the first is printed. status 0: the connection broke. */
void bench_failed(struct bench *b, int status, struct slice answer);

/* Appends one payload, which starts with the time. */
void bench_payload(struct bench *b, struct buf *out);
/* The same with the time when the message was due. */
void bench_payload_at(struct bench *b, struct buf *out, uint64_t t_us);
/* Appends the body of a push of --messages messages to `partition`, or to --spread partitions from
 * there on. The delivery latency counts from due_us. */
void bench_push_body(struct bench *b, struct buf *out, int queue, int partition, uint64_t due_us);
/* Whether the answer says that all of them were stored; if not, it has been counted as failed. */
bool bench_pushed(struct bench *b, int status, struct slice answer);

/* The text from behind `key` to the next quote; *answer moves behind it. */
bool bench_string(struct slice *answer, const char *key, struct slice *value);

/* Appends the path of a pop. */
void bench_pop_target(struct bench *b, struct buf *out, int queue, bool wait);
struct bench_message {
    struct slice id, partition, lease;
};
/* Reads the next message of a pop's answer, moves the answer behind it and counts the delivery. */
bool bench_message_next(struct bench *b, struct slice *answer, struct bench_message *m);
/* Appends the JSON members that complete the message. */
void bench_ack_members(const struct bench_message *m, struct buf *out);
/* Appends the body of an ack for the next messages, `most` at most, of a pop's answer; moves the
 * answer behind them and counts their delivery. Returns their number; with 0 nothing is appended.
 */
int bench_ack_body(struct bench *b, struct slice *answer, int most, struct buf *out);
/* Adds `next` to the body of an ack: the pop of bench_pop_target, without waiting. */
void bench_ack_add_next(const struct bench *b, struct buf *body, int queue);
/* As bench_pushed, for an ack. */
bool bench_acked(struct bench *b, int status, struct slice answer);

/* Sends a push, see bench_push_body; due_us 0: now. */
void push_send(struct bench *b, struct client *client, int queue, int partition, uint64_t due_us);
void pushers_start(struct bench *b, int count);

struct scenario {
    const char *name;
    const char *help;
    void (*start)(struct bench *b);
};
extern const struct scenario scenario_get, scenario_push, scenario_cycle, scenario_drain,
    scenario_next, scenario_lease, scenario_ack, scenario_wake, scenario_each, scenario_last,
    scenario_remote, scenario_step, scenario_step_kv, scenario_renew, scenario_kv, scenario_flood,
    scenario_sqs_send, scenario_sqs_drain;

/* The host of client `i`. They are divided in halves: odd and even would never share a partition.
 */
static inline const struct sockaddr_in *bench_host(const struct bench *b, int i, int count)
{
    return 2 * i < count ? &b->address : &b->second_address;
}

/* Where consumer `i` sends its acks. */
static inline const struct sockaddr_in *bench_ack_host(const struct bench *b, int i, int count)
{
    return bench_host(b, b->crossing && i % 2 == 1 ? count - 1 - i : i, count);
}

#endif
