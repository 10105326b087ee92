/* The transaction id of a copy whose own id is taken: of a link, or of a reading queue's match. */
#ifndef LOG_COPY_ID_H
#define LOG_COPY_ID_H

#include "base/arena.h"
#include "base/uuid.h"

/* ID~MESSAGEID, with ID cut between two characters if the whole would be too long. An id that ends
 * so already is that of a copy, and stays. The result is in the arena, or is `id` itself. */
struct slice copy_id_make(struct arena *arena, struct slice id, const struct uuid *message_id);

bool copy_id_is_extended(struct slice id, const struct uuid *message_id);

#endif
