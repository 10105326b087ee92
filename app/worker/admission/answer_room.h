/* The worker's memory for answers that nginx has not taken yet.
 * README.md states the bound that follows from it. */
#ifndef WORKER_ANSWER_ROOM_H
#define WORKER_ANSWER_ROOM_H

#include "worker/core/worker.h"

enum { ANSWER_LARGE_BYTES = 4 << 20 };

/* The largest answer that may be read from the database now without waiting among the large ones.
 */
int32_t answer_room_most(const struct worker *w);

/* Whether a larger one may be read now. Nothing signals a change. */
[[nodiscard]] bool answer_room_for_large(const struct worker *w);

/* The same for statements whose answer has no known size: a page of a listing, and any other. */
[[nodiscard]] bool answer_room_for_page(struct worker *w);
[[nodiscard]] bool answer_room_for_any(const struct worker *w);

/* Before an answer: asks nginx not to put it into a temporary file that would take from the disk's
 * reserve. */
void answer_room_spare_disk(struct worker *w, struct request *r, size_t bytes);

#endif
