/* A job's result, for people and for programs. */
#include "ctl/work/report.h"

#include "ctl/remote/answer.h"
#include "ctl/remote/terminal.h"
#include "wire/json_write.h"

#include <stdio.h>

static const char *report_outcome(const struct job *job, const struct report *report)
{
    static const char *const words[] = {
        [JOB_COMPLETED] = "completed", [JOB_FAILED] = "failed",    [JOB_POSTPONED] = "postponed",
        [JOB_UNSTARTED] = "returned",  [JOB_STOPPED] = "returned", [JOB_UNAVAILABLE] = "failed",
        [JOB_DEAD] = "failed",
    };
    return report->dead ? "dead" : job->lease_lost ? "lost" : words[job->outcome];
}

static void report_json(const struct job *job, const struct report *report)
{
    static const char *const members[] = {"id", "transactionId", "partition", "deliveryAttempt"};
    struct buf line = {0};
    buf_printf(&line, "{\"outcome\":\"%s\"", report_outcome(job, report));
    for (size_t i = 0; i < sizeof members / sizeof *members; i++) {
        buf_printf(&line, ",\"%s\":", members[i]);
        buf_put_slice(&line, answer_get(job->message, members[i]).raw);
    }
    buf_printf(&line, ",\"durationMs\":%llu", (unsigned long long)report->duration_ms);
    if (job->outcome == JOB_POSTPONED)
        buf_printf(&line, ",\"delaySeconds\":%lld", (long long)job->delay_s);
    if (job->error.n > 0) {
        BUF_PUT_LITERAL(&line, ",\"error\":");
        json_write_string(&line, buf_slice(&job->error));
    }
    if (report->ack_error != NULL) {
        BUF_PUT_LITERAL(&line, ",\"ackError\":");
        json_write_string(&line, slice_of(report->ack_error));
    }
    terminal_print("%.*s}", (int)line.n, line.p);
    (void)fflush(stdout);
    buf_free(&line);
}

static void report_text(struct job *job, const struct report *report)
{
    struct buf line = {0};
    buf_printf(&line, "%s %s (partition %s, attempt %lld, %llu ms)", report_outcome(job, report),
               answer_text(&job->arena, job->message, "transactionId"),
               answer_text(&job->arena, job->message, "partition"),
               answer_int(job->message, "deliveryAttempt"),
               (unsigned long long)report->duration_ms);
    if (job->outcome == JOB_POSTPONED)
        buf_printf(&line, " for %lld s", (long long)job->delay_s);
    if (job->error.n > 0)
        BUF_PUT_LITERAL(&line, ": ");
    terminal_escape(&line, buf_slice(&job->error), 0);
    if (report->ack_error != NULL)
        buf_printf(&line, "; the job may run again: %s", report->ack_error);
    terminal_note("%.*s", (int)line.n, line.p);
    buf_free(&line);
}

void report_job(struct job *job, const struct report *report, bool json)
{
    if (json)
        report_json(job, report);
    else
        report_text(job, report);
}
