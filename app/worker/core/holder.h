/* Names the consumer that takes a lease. The lease id carries a tag of the name, so claims and acks
 * store nothing more. The table lease_holders has the name for each tag. */
#ifndef WORKER_HOLDER_H
#define WORKER_HOLDER_H

#include "worker/core/worker.h"

enum { HOLDER_MAX_BYTES = 256, HOLDER_TAG_SIZE = 9 };

struct holder {
    struct uuid tenant;
    struct slice name; /* borrowed; empty = there is none to store */
    uint64_t key;      /* a hash of both, whose last 36 bits are the tag */
};

/* Checks the name that a client sent as `consumer`, which may be empty. */
[[nodiscard]] bool holder_check(struct slice sent, struct err *err);

/* The checked name that the request sent, else its token's subject, else its address. */
struct holder holder_of(const struct request *r, struct slice sent);

/* The same for a request that has sent no name, but ends a lease: the holder of that lease goes on.
 * It has only a tag then, whose name the lease's pop has stored. */
struct holder holder_after(const struct request *r, struct slice lease);

/* The version digit of a lease id, which tells SQL who has taken the lease. */
enum lease_kind {
    LEASE_OF_CONSUMER = 0x7,
    LEASE_OF_SQS = 0x8,      /* lease_is_of_sqs_v1 */
    LEASE_OF_AUTO_ACK = 0xc, /* lease_is_of_auto_ack_v1; the worker itself ends it */
};

/* Mints a lease id, a UUID whose version is its kind:
 *
 *     mmmmmmtt-tttt-7ttt-rrrr-rrrrrrrrrrrr
 *
 * m is the end of the time in milliseconds, so that new ids are neighbours in an index. t is the
 * tag (lease_tag_v1). r has 62 random bits, because the id lets its holder ack. */
struct uuid holder_new_lease(const struct holder *holder, enum lease_kind kind);

/* The tag as lease_holders has it, in `text`. */
struct slice holder_tag(const struct holder *holder, char text[HOLDER_TAG_SIZE + 1]);

#endif
