/* Other brokers as the scenarios see them: a session is one connection, a peer is the protocol that
 * it speaks. Queues are numbered; each is a stream or queue of its own at the broker, with one
 * consumer group. */
#ifndef PEERS_PEER_H
#define PEERS_PEER_H

#include "../bench.h"
#include "../pace.h"
#include "../window.h"

struct run;

/* One connection. The peer's read() reports through the session_* functions below. */
struct session {
    struct connection connection;
    struct run *run;
    int number;
    /* The handshake is done: progress() is called after what has arrived was read. */
    bool ready;
    void (*progress)(struct session *s);

    /* Requests without an answer: messages published, queues declared, acks of a consumer. */
    int unconfirmed;

    /* Of a producer. */
    struct pace pace;
    uint64_t turn, sent_us;
    bool writing; /* the last write waits for its confirmations */

    /* Of a consumer. */
    int queue;              /* the one that the next request is for */
    bool wait;              /* requests wait at the broker for messages */
    bool each;              /* every message gets its own ack */
    bool with_next;         /* an ack and the next request go in one write */
    bool fetching, fetched; /* a request was sent; and was answered in full */
    int got;                /* messages that the open request brought */
    int pending;            /* messages received and not acked */
    int acked;              /* messages whose ack is not answered */
    uint64_t fetch_sent_us;

    void *wire; /* of the protocol */
};

/* A protocol. The functions append to the connection's output; the caller flushes it. */
struct peer {
    const char *name;
    bool subscribes; /* the broker sends without requests: a consumer keeps its queues */
    /* What a client says first. read() answers the rest of the handshake and sets ready. */
    void (*hello)(struct session *s);
    /* Makes a durable queue with its consumer group if it is not there; adds to unconfirmed. */
    void (*declare)(struct session *s, int queue);
    void (*publish)(struct session *s, int queue, struct slice payload);
    /* Asks for up to run->b->batch messages of s->queue. With peer.subscribes: for as many as
     * that at a time, acks make room for more; a consumer calls it once a queue. */
    void (*fetch)(struct session *s);
    /* Acknowledges all messages not acked yet; adds the answers to come to unconfirmed: none with
     * peer.subscribes. */
    void (*ack)(struct session *s);
    /* The same for the oldest of them only. */
    void (*ack_one)(struct session *s);
    /* Ends a session in order, so that the broker has all its acks; session_left() follows. NULL:
     * acks are answered, so there is nothing to wait for. */
    void (*leave)(struct session *s);
    /* Reads one unit of the protocol at the start of `in`; returns its length, 0 = not complete. */
    size_t (*read)(struct session *s, struct slice in);
};
extern const struct peer peer_redis, peer_nats, peer_amqp;

/* A scenario over sessions. */
struct peer_scenario {
    const char *name;
    const char *help;
    int (*sessions)(const struct bench *b);
    void (*progress)(struct session *s);
    /* The window is closed: are all writes and acks answered? */
    bool (*finished)(const struct run *run);
};
extern const struct peer_scenario peer_scenario_push, peer_scenario_cycle, peer_scenario_drain,
    peer_scenario_each, peer_scenario_next;

/* One run of the generator. */
struct run {
    struct bench bench;
    struct bench *b; /* it */
    const struct peer *peer;
    const struct peer_scenario *scenario;
    struct window window;
    struct loop_timer overdue; /* the broker does not answer */
    int warmup_s;
    struct session setup; /* declares the queues before the scenario starts */
    struct session *sessions;
    int count; /* of sessions */
    int left;  /* sessions that have left the broker, after everything else */
    bool leaving;
    uint64_t expect; /* messages that are there to be consumed, UINT64_MAX = unknown */
    /* Over the whole run, also outside of the window. */
    uint64_t published, confirmed, received, consumed;
};

/* Calls progress() of all sessions: something has changed that they have no answer for. */
void run_progress(struct run *run);
/* Ends the run when the window is closed and the scenario has finished. */
void run_settle(struct run *run);

/* Connects and starts the handshake. */
void session_start(struct session *s, struct run *run, int number,
                   void (*progress)(struct session *));
/* The state machine of a consumer: its progress(). */
void consumer_progress(struct session *s);

/* The name of a queue; valid until the next call. */
const char *session_queue(const struct session *s, int queue);

/* What read() reports: `count` requests were answered well; */
void session_confirmed(struct session *s, int count);
/* a request was answered by an error, or something else is wrong: a run with errors measures
 * nothing, so it ends here; */
[[noreturn]] void session_failed(const struct session *s, struct slice text);
/* a message arrived, with what the broker says of earlier deliveries; */
void session_message(struct session *s, struct slice payload, bool again);
/* the open request is answered in full, by fewer messages than it asked for or by all; */
void session_fetched(struct session *s);
/* the session has left. */
void session_left(struct session *s);

#endif
