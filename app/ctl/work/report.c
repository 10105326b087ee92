/* A job's result, for people and for programs. */
#include "ctl/work/report.h"

#include "ctl/remote/answer.h"
#include "ctl/remote/terminal.h"
#include "ctl/work/printer.h"
#include "wire/json_write.h"

#include <stdarg.h>
#include <stdio.h>

enum { NOTE_MAX_BYTES = 4096 };

static const char *report_outcome(const struct job *job, const struct report *report)
{
    static const char *const words[] = {
        [JOB_COMPLETED] = "completed", [JOB_FAILED] = "failed",    [JOB_POSTPONED] = "postponed",
        [JOB_UNSTARTED] = "returned",  [JOB_STOPPED] = "returned", [JOB_UNAVAILABLE] = "returned",
        [JOB_DEAD] = "failed",
    };
    if (report->cancelled)
        return "cancelled";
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
    if (report->queue != NULL) {
        BUF_PUT_LITERAL(&line, ",\"queue\":");
        json_write_string(&line, slice_of(report->queue));
    }
    buf_printf(&line, ",\"durationMs\":%llu", (unsigned long long)report->duration_ms);
    if (job->outcome == JOB_POSTPONED)
        buf_printf(&line, ",\"delaySeconds\":%lld", (long long)job->delay_s);
    if (job->error.n > 0) {
        BUF_PUT_LITERAL(&line, ",\"error\":");
        json_write_string(&line, buf_slice(&job->error));
    }
    if (job->result.dropped)
        BUF_PUT_LITERAL(&line, ",\"resultDropped\":true");
    if (report->ack_error != NULL) {
        BUF_PUT_LITERAL(&line, ",\"ackError\":");
        json_write_string(&line, slice_of(report->ack_error));
    }
    buf_putc(&line, '}');
    printer_add(PRINTER_OUT, buf_slice(&line));
    buf_free(&line);
}

static void report_text(struct job *job, const struct report *report)
{
    struct buf line = {0};
    buf_printf(&line, "%s %s (", report_outcome(job, report),
               answer_text(&job->arena, job->message, "transactionId"));
    if (report->queue != NULL)
        buf_printf(&line, "queue %s, ", report->queue);
    buf_printf(&line, "partition %s, attempt %lld, %llu ms)",
               answer_text(&job->arena, job->message, "partition"),
               answer_int(job->message, "deliveryAttempt"),
               (unsigned long long)report->duration_ms);
    if (job->outcome == JOB_POSTPONED)
        buf_printf(&line, " for %lld s", (long long)job->delay_s);
    if (job->error.n > 0)
        BUF_PUT_LITERAL(&line, ": ");
    terminal_escape(&line, buf_slice(&job->error), 0);
    if (job->result.dropped)
        BUF_PUT_LITERAL(&line, "; its result is too large and was dropped");
    if (report->ack_error != NULL)
        buf_printf(&line, "; the job may run again: %s", report->ack_error);
    printer_add(PRINTER_ERR, buf_slice(&line));
    buf_free(&line);
}

void report_job(struct job *job, const struct report *report, bool json)
{
    if (json)
        report_json(job, report);
    else
        report_text(job, report);
}

void report_note(const char *format, ...)
{
    char text[NOTE_MAX_BYTES] = "queenctl: ";
    size_t start = strlen(text);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text + start, sizeof text - start, format, arguments);
    va_end(arguments);
    printer_add(PRINTER_ERR, slice_of(text));
}
