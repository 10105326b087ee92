/* What a search looks for, and whether a message has it. The criteria stay in the worker: no error
 * text quotes them, because errors are logged. */
#ifndef WORKER_SEARCH_CRITERIA_H
#define WORKER_SEARCH_CRITERIA_H

#include "log/txn_hash.h"
#include "worker/core/worker.h"

/* An empty or NULL member matches every message. */
struct search_criteria {
    /* Of the message, or of the original that it replays. It also matches without the spaces
     * around it, and as a message id. */
    struct slice transaction_id;
    struct uuid message_id; /* what transaction_id spells, if has_message_id */
    bool has_message_id;
    struct slice header; /* NAME or NAME:VALUE */
    const struct search_text *text;
};

/* Reads them from a query. They live as long as the arena. */
[[nodiscard]] bool search_criteria_read(struct slice query, struct arena *arena,
                                        struct search_criteria *out, struct err *err);

enum { SEARCH_MAX_HASHES = 2 };

/* Writes the hashes of the transaction ids that match, and returns how many. 0 = hashes rule no
 * message out, as for a message id, which has none. */
size_t search_criteria_hashes(const struct search_criteria *criteria,
                              struct txn_hash out[static SEARCH_MAX_HASHES]);

enum search_verdict {
    SEARCH_MISS,
    SEARCH_HIT,
    SEARCH_UNDECRYPTABLE, /* only the payload could decide, and this host cannot decrypt it */
};

enum search_verdict search_criteria_judge(const struct search_criteria *criteria, struct worker *w,
                                          const struct frame *frame);

#endif
