/* Stored messages: listing, detail, dead letters of one message (contract 2, section 3). Entry
 * points of routes; path parts come decoded. */
#ifndef WORKER_MESSAGES_H
#define WORKER_MESSAGES_H

#include "log/frame.h"
#include "worker/core/route_call.h"

void messages_handle_list(const struct route_call *c);
void message_handle_get(const struct route_call *c);
void message_handle_delete(const struct route_call *c);
/* POST .../dlq: the next message of a group becomes a dead letter by request. */
void message_handle_dead_letter(const struct route_call *c);

/* A message as the listing and the detail show it. */
struct message_view {
    struct uuid partition_id;
    struct slice queue, partition, namespace, task, status;
    int priority; /* of the queue */
    int64_t base_offset, offset, created_us;
    int consumed_by, total_groups; /* named groups */
    bool leased;
    int64_t lease_us;          /* only when leased */
    const struct frame *frame; /* NULL: cannot be read */
    struct slice facts; /* a JSON object with the members of an open job or retry, or empty */
};

/* Writes the members without braces. */
void message_write(struct worker *w, struct buf *body, const struct message_view *m);

/* Appends the member "offset" after a comma. It is null if the message has no place in the log. */
void message_write_offset(struct buf *body, int64_t offset);

/* {"hasQueueMode":...} */
void message_write_mode(struct buf *body, bool queue_mode, int64_t bus_groups);

#endif
