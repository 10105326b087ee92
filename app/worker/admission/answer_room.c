/* Limits new answers by the bytes of those that the worker holds. */
#include "worker/admission/answer_room.h"

enum {
    ANSWER_SMALL_BYTES = 64 << 10, /* written to nginx at once, so the worker does not hold it */
    /* While the worker holds so many bytes of answers ... */
    HELD_STOPS_LARGE = 128 << 20, /* ... large answers wait */
    HELD_STOPS_ALL = 256 << 20,   /* ... all but small answers count as large */
};

int32_t answer_room_most(const struct worker *w)
{
    return fcgi_server_answer_bytes(w->server) < HELD_STOPS_ALL ? ANSWER_LARGE_BYTES
                                                                : ANSWER_SMALL_BYTES;
}

bool answer_room_for_large(const struct worker *w)
{
    return fcgi_server_answer_bytes(w->server) < HELD_STOPS_LARGE;
}

void answer_room_spare_disk(struct worker *w, struct request *r, size_t bytes)
{
    /* Without a file, the worker holds the answer until the client has read it. Slow readers may
     * stop large answers that way, but cannot reach HELD_STOPS_ALL. */
    if (bytes <= ANSWER_SMALL_BYTES || !answer_room_for_large(w))
        return;
    storage_look(w);
    const struct space *space = &w->storage.space;
    uint64_t files = bytes + fcgi_server_answer_bytes(w->server);
    if (space->full || (space->disk.measured && space->disk.free < space->disk.reserve + files))
        request_add_header(r, "X-Accel-Buffering", SLICE_LITERAL("no"));
}
