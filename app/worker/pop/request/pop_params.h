/* What a pop asks for, from a query string and a body, or from the object `next` of an ack. */
#ifndef WORKER_POP_PARAMS_H
#define WORKER_POP_PARAMS_H

#include "wire/json.h"
#include "worker/pop/pop_types.h"

/* An answer that is an error. */
struct pop_refusal {
    int status;
    const char *code, *retry_after; /* literals, or NULL */
    bool is_conflict;               /* of parameters: it has the form of an empty answer */
    struct err err;
};

/* Both read and check the parameters, bring them within their limits, and replace the queues' names
 * by the stored ones. The slices may point into the body. */

/* The caller sets p->kind and p->partition, and zeroes the rest. queue: the name in the path.
 * scratch holds the entries of a list. */
[[nodiscard]] bool pop_params_from_route(struct worker *w, struct request *r, struct slice queue,
                                         struct arena *scratch, struct pop_params *p,
                                         struct pop_refusal *refusal);

/* `p` starts zeroed. The pop does not wait, and is for `group` unless a list names others. */
[[nodiscard]] bool pop_params_from_next(struct worker *w, struct request *r, struct json_value next,
                                        struct slice group, struct pop_params *p,
                                        struct pop_refusal *refusal);

/* A copy of p that lives as long as the request. Of a list, it has only the first entry. */
struct pop_params pop_params_for_answer(struct request *r, const struct pop_params *p);

#endif
