/* Stores the names of consumers (core/holder.h) before their pops claim, so that every host can
 * name the holder of a lease as soon as that lease exists. A worker remembers the stored names for
 * five minutes, so few pops wait. While names cannot be stored, no pop waits for that. */
#ifndef WORKER_POP_HOLDERS_H
#define WORKER_POP_HOLDERS_H

#include "worker/core/holder.h"

/* Call it once, after the lanes exist. `settled` runs after each statement that stores names. */
void pop_holders_start(struct worker *w, void (*settled)(struct worker *w));

/* Whether a pop of this holder may claim. If not, its name is being stored: ask again in `settled`.
 */
[[nodiscard]] bool pop_holders_admit(struct worker *w, const struct holder *holder);

#endif
