/* Checks the options `from` and `where` of a reading queue, and puts them into the forms that SQL
 * stores: conditions as text, and `from` as a list of names and {"queue","where"}, or null. */
#ifndef WORKER_READER_OPTIONS_H
#define WORKER_READER_OPTIONS_H

#include "wire/json.h"
#include "worker/core/worker.h"

struct reader_fault {
    const char *code;
    struct err text;
};

/* options: a JSON object, which may have any other members. If it has one of the two, *options is
 * replaced by a new text in the request's arena. SQL then takes it with p_checked. */
[[nodiscard]] bool reader_options_check(struct request *r, struct json_value *options,
                                        struct reader_fault *fault);

#endif
