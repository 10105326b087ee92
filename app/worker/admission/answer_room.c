/* Limits new answers by the bytes of those that the worker holds. */
#include "worker/admission/answer_room.h"

enum {
    ANSWER_SMALL_BYTES = 64 << 10, /* written to nginx at once, so the worker does not hold it */
    /* While answers hold one part in so many of the worker's memory ... */
    PART_STOPS_LARGE = 4, /* ... large answers wait */
    PART_STOPS_ALL = 2,   /* ... all but small answers count as large */
};

static bool answers_hold_under(const struct worker *w, size_t part, size_t more)
{
    size_t memory = (size_t)w->settings.max_memory_mb << 20;
    return fcgi_server_answer_bytes(w->server) + more < memory / part;
}

/* Whether files for the answers that are held, and for `bytes` more, would take from the reserve.
 */
static bool disk_is_short(struct worker *w, size_t bytes)
{
    storage_look(w);
    const struct space *space = &w->storage.space;
    uint64_t files = bytes + fcgi_server_answer_bytes(w->server);
    return space->full || (space->disk.measured && space->disk.free < space->disk.reserve + files);
}

bool answer_room_for_any(const struct worker *w)
{
    return answers_hold_under(w, PART_STOPS_ALL, 0);
}

int32_t answer_room_most(const struct worker *w)
{
    return answer_room_for_any(w) ? ANSWER_LARGE_BYTES : ANSWER_SMALL_BYTES;
}

bool answer_room_for_large(const struct worker *w)
{
    return answers_hold_under(w, PART_STOPS_LARGE, 0);
}

/* On a short disk, slow readers can hold the room of large answers for as long as they like. They
 * must not keep the reports from the operator. */
bool answer_room_for_page(struct worker *w)
{
    return answer_room_for_large(w) || (answer_room_for_any(w) && disk_is_short(w, 0));
}

void answer_room_spare_disk(struct worker *w, struct request *r, size_t bytes)
{
    /* Without a file, the worker holds the answer until the client has read it. Slow readers may
     * stop large answers that way, but cannot stop all. */
    if (bytes > ANSWER_SMALL_BYTES && answer_room_for_large(w) &&
        answers_hold_under(w, PART_STOPS_ALL, bytes) && disk_is_short(w, bytes))
        request_add_header(r, "X-Accel-Buffering", SLICE_LITERAL("no"));
}
