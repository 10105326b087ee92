/* Collects a result in bounded memory, and turns it into JSON. */
#include "ctl/work/result.h"

#include "ctl/remote/jobs.h"

void result_add(struct result *result, struct slice more)
{
    result->dropped |= result->text.n + more.n > RESULT_MAX_BYTES + strlen("\n");
    if (!result->dropped)
        buf_put_slice(&result->text, more);
}

void result_finish(struct result *result)
{
    struct slice output = buf_slice(&result->text);
    struct buf json = {0};
    if (output.n > 0 && !result->dropped) {
        output.n -= output.p[output.n - 1] == '\n';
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
