/* What --keep-result stores of a handler's output. */
#ifndef CTL_WORK_RESULT_H
#define CTL_WORK_RESULT_H

#include "wire/text_decoder.h"

enum { RESULT_MAX_BYTES = 64 << 10 }; /* the broker's limit, for the JSON */

/* Starts zeroed. */
struct result {
    struct buf text; /* the output; after result_finish() the ack's JSON, or empty for none */
    bool dropped;    /* it is too large */
    struct text_decoder decoder;
};

void result_add(struct result *result, struct slice more);
void result_finish(struct result *result);

/* Leaves it empty. */
void result_free(struct result *result);

#endif
