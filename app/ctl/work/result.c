/* Collects a result in bounded memory, and turns it into JSON. */
#include "ctl/work/result.h"

#include "ctl/remote/jobs.h"

void result_add(struct result *result, struct slice more)
{
    if (result->dropped)
        return;
    size_t from = result->text.n;
    buf_put_slice(&result->text, more);
    text_decode(&result->decoder, &result->text, from, false);
    result->dropped = result->text.n > RESULT_MAX_BYTES + strlen("\r\n");
}

void result_finish(struct result *result)
{
    text_decode(&result->decoder, &result->text, result->text.n, true);
    struct slice output = buf_slice(&result->text);
    struct buf json = {0};
    if (output.n > 0 && !result->dropped) {
        if (output.p[output.n - 1] == '\n')
            output.n -= output.n > 1 && output.p[output.n - 2] == '\r' ? 2 : 1;
        jobs_write_value(&json, output);
        result->dropped = json.n > RESULT_MAX_BYTES;
    }
    if (result->dropped) { /* the broker sets its mark for any value above the limit */
        buf_clear(&json);
        buf_printf(&json, "\"%*s\"", RESULT_MAX_BYTES, "");
    }
    buf_free(&result->text);
    result->text = json;
}

void result_free(struct result *result)
{
    buf_free(&result->text);
    *result = (struct result){0};
}
