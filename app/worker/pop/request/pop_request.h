/* Copies a pop's parameters into a struct pop_request, with their defaults. */
#ifndef WORKER_POP_REQUEST_H
#define WORKER_POP_REQUEST_H

#include "worker/pop/pop.h"

enum { POP_DEFAULT_BATCH = 200 };

/* The size of the copy, with its entries and texts. */
size_t pop_request_bytes(const struct request *client, const struct pop_params *params);

/* `request` points to so many zeroed bytes. */
void pop_request_copy(struct pop_request *request, const struct worker *w,
                      const struct request *client, const struct pop_params *params);

/* Who will hold the leases of such a pop. The name is borrowed from the arguments. */
struct holder pop_request_holder(const struct request *client, const struct pop_params *p);

/* Gives the params the request's entries again. Their names stay the request's. */
void pop_request_recall(const struct pop_request *request, struct arena *arena,
                        struct pop_params *p);

#endif
