/* Links: items that copy a stored message, with its ids, payload, trace id and headers.
 * Transactions and stream cycles read the sources first, and then store the items like any others.
 */
#ifndef WORKER_PUSH_LINK_H
#define WORKER_PUSH_LINK_H

#include "log/attributes.h"
#include "worker/append/push_types.h"

/* In the request's arena. The item's message is complete only after push_links_read(). */
struct push_link {
    struct push_link *next;
    struct push_item *item;
    size_t index; /* of the operation or sink, for errors */
    /* The source. Without a queue, partition_id names its partition. */
    struct uuid partition_id;
    struct slice queue, partition;
    int64_t offset;
    struct slice transaction_id; /* that it must have; empty = any */
    /* What the request sets in the source's place. With a payload, the source may be missing. */
    struct attributes attributes;
    struct slice payload; /* JSON; empty = none */
    bool keeps_id;        /* the item has its message id already */
    bool stands_for_push; /* a later push of the request has the same id and partition */
};

enum push_links_result {
    LINKS_READ,
    LINKS_SOURCE_REFUSED, /* `reason` and `error` say why */
    LINKS_TOO_LARGE,      /* `error` names the limit */
    LINKS_NO_MEMORY,      /* the worker has none for the copies */
    LINKS_FAILED,         /* the statement did */
};

/* The links of one request; zero-initialised. */
struct push_links {
    size_t count;
    size_t culprit;     /* after a refusal: the index of the link at fault */
    const char *reason; /* source_gone or source_mismatch */
    struct err error;

    /* Private. */
    struct push_link *first;
    struct push_link **sorted; /* by source, so that each segment is unpacked once */
    size_t read;               /* of `sorted` */
    size_t copied;             /* bytes of the messages that have no payload of their own */
    struct worker *w;
    struct request *r;
    struct pg_call pg;
    void (*done)(struct push_links *links, enum push_links_result result,
                 const struct pg_outcome *outcome);
};

/* Adds item->link, if the item has one. */
void push_links_add(struct push_links *links, struct push_item *item, size_t index);

/* Completes the items of links that are not empty, with the lane, deadline and scope of `like`.
 * done() runs once. */
void push_links_read(struct push_links *links, struct worker *w, struct request *r,
                     const struct pg_call *like,
                     void (*done)(struct push_links *links, enum push_links_result result,
                                  const struct pg_outcome *outcome));

/* After the commit: warns if links were dropped as duplicates. noun: what their index counts. */
void push_links_warn_dropped(const struct push_links *links, const char *noun);

#endif
