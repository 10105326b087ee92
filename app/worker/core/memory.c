/* Shrinks the worker's scratch buffers and returns free heap pages to the system. */
#include "worker/core/memory.h"

#include <malloc.h>

enum { TRIM_EVERY_MS = 2000 };

void memory_trim(struct worker *w)
{
    static uint64_t due_ms;
    if (loop_now_ms(w->loop) < due_ms)
        return;
    due_ms = loop_now_ms(w->loop) + TRIM_EVERY_MS;
    segment_packer_trim(w->packer);
    segment_unpacker_trim(w->unpacker);
    buf_trim(&w->sealing);
    buf_trim(&w->hashes);
    (void)malloc_trim(0);
}
