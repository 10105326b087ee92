/* The worker's requests to the broker. They run side by side in one thread. */
#ifndef CTL_WORK_CONSUMER_H
#define CTL_WORK_CONSUMER_H

#include "ctl/work/outage.h"
#include "ctl/work/search.h"
#include "ctl/work/task.h"

enum {
    CONSUMER_CALLS_MAX = 32,  /* of one kind, for callers that ask consumer_has_room() */
    CONSUMER_REPEAT_MS = 500, /* before an ack or renewal is sent again */
};

enum call_kind {
    CALL_OPTIONS,
    CALL_GROUPS,
    CALL_DEPTH,
    CALL_STATE,
    CALL_POP,
    CALL_POLL,
    CALL_ACK,
    CALL_RENEWAL,
    CALL_HEARTBEAT,
    CALL_KINDS
};

enum consumer_result {
    CONSUMER_DONE,
    CONSUMER_UNAVAILABLE, /* reported as an outage; the request may be repeated */
    CONSUMER_REFUSED,     /* client.error says why; a repeat would be refused too */
};

struct call {
    struct client client;
    enum call_kind kind;
    enum consumer_result result;
    uint64_t start_ms;
    struct search search; /* its entries are in the client's arena */
    struct tasks acked;   /* or asked about; the receiver of the call empties it */
    const char *lease_id; /* of a renewal */
    struct buf body;
    bool busy;
    bool connected; /* it is idle, and has kept its connection */
    struct call *older;
};

struct consumer {
    struct outage outage;
    size_t busy[CALL_KINDS]; /* calls that are under way */
    size_t reserved;         /* the slots of their searches */

    /* Private. */
    struct options options;
    struct arena arena;
    CURLM *multi;
    struct call *calls;
    size_t connected; /* the calls of which that is true */
    uint64_t now_ms, wake_ms;
};

/* Prints the reason on failure. Call consumer_close() either way. */
[[nodiscard]] bool consumer_open(struct consumer *consumer, const struct options *options);
void consumer_close(struct consumer *consumer);

bool consumer_has_room(const struct consumer *consumer, enum call_kind kind);

/* Each starts a call. The jobs of an ack must have one group, and so must a search without lists.
 */
void consumer_read_options(struct consumer *consumer, struct source *source);
void consumer_read_groups(struct consumer *consumer, struct search search);
void consumer_read_depth(struct consumer *consumer, struct search search);
void consumer_read_state(struct consumer *consumer, struct task *task);
void consumer_pop(struct consumer *consumer, struct search search, int wait_ms);
void consumer_renew(struct consumer *consumer, const struct task *task);
void consumer_beat(struct consumer *consumer, const char *id, struct slice body, int timeout_ms);
void consumer_ack(struct consumer *consumer, struct tasks *tasks, struct search search);

/* Whether the time has come. If not, the next consumer_wait() ends then. */
bool consumer_is_due(struct consumer *consumer, uint64_t at_ms);

/* Waits for the network, a due time or consumer_wake(), and passes on each call that has ended. */
void consumer_wait(struct consumer *consumer, void (*receive)(void *context, struct call *call),
                   void *context);

/* For any thread. */
void consumer_wake(struct consumer *consumer);

/* The result of one item of an ack's answer. */
enum consumer_result consumer_judge_ack(struct consumer *consumer, struct call *call,
                                        struct json_value item);

#endif
