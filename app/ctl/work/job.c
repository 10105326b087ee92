/* A job's payload, and the text of its error. */
#include "ctl/work/job.h"

#include "base/clock.h"
#include "ctl/remote/answer.h"
#include "ctl/work/stop.h"
#include "wire/utf8.h"

#include <stdarg.h>
#include <stdio.h>

enum { CHARACTER_MAX_BYTES = 4 };

void job_free(struct job *job)
{
    arena_free(&job->arena);
    buf_free(&job->error);
}

struct slice job_payload(const struct job *job)
{
    return answer_get(job->message, "data").raw;
}

bool job_is_cancelled(struct job *job)
{
    if (clock_mono_ms() >= job->lease_end_ms)
        job->lease_lost = true;
    return job->lease_lost || stop_reached(STOP_ABORT);
}

void job_end(struct job *job, enum job_outcome outcome, const char *format, ...)
{
    struct err reason;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(reason.text, sizeof reason.text, format, arguments);
    va_end(arguments);
    job->outcome = outcome;
    buf_put_slice(&job->error, slice_of(reason.text));
}

void job_keep_output(struct buf *kept, struct slice more)
{
    size_t room = JOB_OUTPUT_BYTES + CHARACTER_MAX_BYTES - kept->n;
    buf_put(kept, more.p, more.n < room ? more.n : room);
}

struct slice job_text_start(struct slice text)
{
    size_t end = 0;
    while (end < text.n) {
        size_t length = utf8_sequence(text.p + end, text.n - end);
        length += length == 0;
        if (end + length > JOB_OUTPUT_BYTES)
            break;
        end += length;
    }
    return (struct slice){text.p, end};
}

void job_quote_output(struct job *job, struct slice output)
{
    output = slice_trim(job_text_start(output));
    if (output.n > 0)
        BUF_PUT_LITERAL(&job->error, ": ");
    buf_put_slice(&job->error, output);
}
