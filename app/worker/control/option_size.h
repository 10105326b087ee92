/* Bounds the options of one queue or group, because SQL reads each of them and warns of each. */
#ifndef WORKER_OPTION_SIZE_H
#define WORKER_OPTION_SIZE_H

#include "wire/json.h"
#include "worker/core/worker.h"

/* False, with err: the request must get 413. A value that is no object fits. */
[[nodiscard]] bool option_size_check(const char *field, struct json_value object, struct err *err);

/* Checks the body of a configure call, with its `options` and `expect`. False: refused and
 * answered. */
[[nodiscard]] bool option_size_admit(struct request *r);

#endif
