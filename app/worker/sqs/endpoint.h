/* The SQS endpoint as the router sees it. No other code uses this folder. */
#ifndef WORKER_SQS_ENDPOINT_H
#define WORKER_SQS_ENDPOINT_H

#include "worker/admission/work.h"
#include "worker/core/route_call.h"

/* Whether the request has come through nginx's SQS location. */
bool sqs_takes(const struct request_head *head);

/* Labels the request, and tells from its head how to admit it. False: it was refused. */
[[nodiscard]] bool sqs_screen(struct worker *w, struct request *r, enum access *access,
                              enum work *work);

/* The handler of a request that sqs_screen() has accepted. */
void sqs_handle(const struct route_call *c);

#endif
