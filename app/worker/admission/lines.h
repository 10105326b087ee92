/* Lines of requests that wait to start. The lines take turns, one request each.
 *
 * A line that has existed for a whole period keeps only as many requests as it started in the last
 * period, and refuses its newest ones. A request therefore waits about one period, however fast or
 * slow the work is, and a burst that is served within two periods is not refused.
 *
 * If arrivals find it full for most of a period, the overload lasts and a long line would only add
 * delay. It is then flooded: it keeps a fraction of that number, and does not end when it is empty.
 *
 * A period in which the work stalls says nothing about its speed. For LINE_STALL_PERIODS of those,
 * only the line's memory and its patience limit it. The requests that gather meanwhile do not count
 * against its length afterwards.
 */
#ifndef WORKER_LINES_H
#define WORKER_LINES_H

#include "base/fair_queue.h"
#include "base/loop.h"

enum {
    LINES_SPARE_PLACES = 64, /* shared among the lines: kept even if nothing starts */
    LINE_MIN_PLACES = 4,
    LINE_SHORT_DIVISOR = 4,
    LINE_MAX_PLACES = 8192,
    LINE_STALL_PERIODS = 15, /* the default patience */
};

/* Embedded in a request. Private. */
struct line_place {
    struct fair_entry entry;
    uint64_t since_ms;
};

struct lines {
    struct loop *loop;
    uint64_t period_ms;
    uint64_t patience_ms[2]; /* the longest wait, in other lines and in patient ones */
    bool (*may_start)(struct line_place *place);
    /* The work of the place does not move at all. May be NULL. */
    bool (*stalled)(struct line_place *place);
    /* The place has left its line. Neither may make another place leave. */
    void (*start)(struct line_place *place);
    void (*refuse)(struct line_place *place);

    /* Private. */
    struct fair_queue queue;
    struct loop_task serve;
    struct loop_timer tick;
};

/* The public fields are set, the others are zero. */
void lines_open(struct lines *lines);

/* False: the line is full, or has `most` places. A patient line always has room for
 * LINE_MAX_PLACES. */
[[nodiscard]] bool lines_join(struct lines *lines, struct line_place *place, uint64_t key,
                              bool patient, size_t most);
void lines_leave(struct line_place *place);
/* A request of that line has started without waiting. */
void lines_pass(struct lines *lines, uint64_t key);

/* may_start() may have become true. It is also asked every few milliseconds. */
void lines_stir(struct lines *lines);

#endif
