/* A job's payload, and the text of its error. */
#include "ctl/work/job.h"

#include "base/clock.h"
#include "ctl/remote/answer.h"
#include "ctl/work/stop.h"
#include "wire/utf8.h"

#include <stdarg.h>
#include <stdio.h>

void job_free(struct job *job)
{
    arena_free(&job->arena);
    buf_free(&job->error);
    result_free(&job->result);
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
