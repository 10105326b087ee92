/* Keeps large answers from delaying small ones and from filling the worker's memory.
 *
 * Only SQL knows how large an answer will be. So a statement names the most that each of its claims
 * may bring, and SQL declines a larger claim without leasing anything. The call then claims again
 * with fewer others, or alone from POP_LINE_LARGE. That line leaves half of the connections to the
 * other lines, and waits while the worker holds many answers. The more calls wait in it, the
 * shorter their answers are. */
#ifndef WORKER_POP_SIZE_H
#define WORKER_POP_SIZE_H

#include "worker/pop/pop.h"

/* The bytes that each claim of a statement with so many calls may bring. */
int32_t pop_size_most(const struct worker *w, size_t calls);

/* The bytes after which a claim of the large line ends. The more calls wait, the lower it is, so
 * that all are served soon. */
int32_t pop_size_cut(const struct pop_engine *engine);

/* Whether the call may join a statement that has so many. *largest starts at 0 for a statement. */
[[nodiscard]] bool pop_size_fits(const struct pop_call *call, size_t calls, size_t *largest);

/* Whether this first row of a claim says that SQL declined it. */
bool pop_size_declined(const PGresult *r, int row);

/* The result of such a claim. */
struct pop_claim pop_size_too_large(const PGresult *r, int row);

/* Whether the large line may send a statement. If not, its task is queued again later. */
[[nodiscard]] bool pop_size_has_room(struct pop_engine *engine);

#endif
