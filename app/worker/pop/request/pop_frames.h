/* The binary answer of a pop with frames=true, as Queen MQ's libraries read it. Little-endian:
 *
 *   "QPF1" | u8 1 | u32 length, the answer's other members as a JSON object
 *   | text queue | text leaseId | text consumerGroup | u32 claims
 *   claim:  u64 partition | text its name | u64 first offset | u64 last offset | u32 attempt
 *           | u32 records
 *   record: u64 first offset | i64 creation time in microseconds | u32 messages | u8 0
 *           | u32 length, that many frames (log/frame.h)
 *
 * A text is its u16 length and its bytes. A frame with the flag 8 has a text before its payload:
 * u16 count, and for each header u8 length | name | text value.
 *
 * The form has no room for some fields, and one such message makes the whole answer JSON. So the
 * messages are held until the last one is known. */
#ifndef WORKER_POP_FRAMES_H
#define WORKER_POP_FRAMES_H

#include "worker/pop/pop_types.h"

#define POP_FRAMES_TYPE "application/x-queen-pop"

struct pop_held {
    struct pop_held *next;
    struct pop_message message;
    struct payload payload;
};

/* Zero at first. */
struct pop_frames {
    struct arena arena; /* has the list, and all that it points to */
    struct pop_held *first, *last;
};

/* Copies the message. The first of a claim replaces all earlier ones. */
void pop_frames_hold(struct pop_frames *frames, const struct pop_message *message);

/* Writes the answer into an empty buffer. False: it must be JSON, and `out` is empty. */
[[nodiscard]] bool pop_frames_write(struct pop_frames *frames, struct slice other_members,
                                    struct buf *out);

void pop_frames_free(struct pop_frames *frames);

#endif
