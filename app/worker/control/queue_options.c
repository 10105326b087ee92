/* The table of queue options, for forms. SQL holds it and renders it. */
#include "worker/control/queue_options.h"

#include "worker/call/report.h"

PG_STATEMENT(options_statement, "queue_options", "select queen.queue_options_list_v1()");

void queue_options_handle(const struct route_call *c)
{
    report_start(report_new(c->w, c->r, &options_statement));
}
