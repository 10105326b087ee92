/* The load generator's scenarios. One process, one thread, one core (--cpu). */
#include "bench.h"
#include "client.h"
#include "options.h"
#include "window.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const struct scenario *const scenarios[] = {
    &scenario_get,    &scenario_push,     &scenario_cycle,    &scenario_drain, &scenario_next,
    &scenario_lease,  &scenario_ack,      &scenario_wake,     &scenario_each,  &scenario_last,
    &scenario_remote, &scenario_step,     &scenario_step_kv,  &scenario_renew, &scenario_kv,
    &scenario_flood,  &scenario_sqs_send, &scenario_sqs_drain};

[[gnu::noreturn]] static void usage(void)
{
    fprintf(stderr, "usage: loadgen --scenario NAME [options]\n"
                    "  --port N          nginx on 127.0.0.1 (6632)\n" OPTIONS_HELP
                    "  --second-port N   another host, for half of the clients and for remote\n"
                    "  --crossing 1      half of the consumers ack at their other host\n"
                    "  --token T         bearer token of every request\n"
                    "  --tenant UUID     X-Queen-Tenant of every request\n"
                    "  --headers LINES   more headers of every request, each with its CRLF\n"
                    "  --partitions N    spread in a queue (1)\n"
                    "  --spread N        partitions that the messages of one push go to (1)\n"
                    "  --jobs 1          push to Default, and pop as many partitions as messages\n"
                    "  --rate R          messages a second, open loop; 0 = closed loop (0)\n"
                    "  --expect N        push: end after N messages; drain: N are there\n"
                    "  --windows N       measure N times --seconds, a report for each (1)\n"
                    "  --target PATH     of get (/status)\n"
                    "  --file PATH       of lease and ack (acks.txt)\n"
                    "  --load NAME       of flood: transaction, push, key or ephemeral\n"
                    "  --timeout MS      of flood: a client then closes its connection (2000)\n"
                    "scenarios:\n");
    for (size_t i = 0; i < sizeof scenarios / sizeof *scenarios; i++)
        fprintf(stderr, "  %-8s %s\n", scenarios[i]->name, scenarios[i]->help);
    exit(2);
}

int main(int argc, char **argv)
{
    struct bench *b = mem_zalloc(sizeof *b);
    struct options o;
    struct window window;
    const struct scenario *s = NULL;
    options_read(&o, b, argc, argv, usage);
    client_set_caller(o.token, o.tenant, o.headers);
    for (size_t i = 0; b->scenario != NULL && i < sizeof scenarios / sizeof *scenarios; i++)
        if (strcmp(b->scenario, scenarios[i]->name) == 0)
            s = scenarios[i];
    if (s == NULL)
        usage();
    b->expect = o.expect;
    window_start(&window, b, o.warmup, NULL);
    s->start(b);
    loop_run(b->loop);
    client_finish_writes(b->loop);
    window_report(&window);
    return 0;
}
