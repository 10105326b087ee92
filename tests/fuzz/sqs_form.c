/* Fuzzes the reader of SQS's forms. */
#include "worker/sqs/form.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const char *data, size_t size)
{
    struct arena arena = {0};
    struct slice action;
    struct json_value input, valid;
    struct sqs_fault fault = {0};
    if (sqs_form_read(&arena, (struct slice){data, size}, &action, &input, &fault)) {
        assert(action.n > 0 && input.raw.n <= 6 * size);
        assert(json_validate(input.raw, &valid, NULL) && valid.type == JSON_OBJECT);
    } else {
        assert(fault.err.text[0] != '\0');
    }
    arena_free(&arena);
    return 0;
}
