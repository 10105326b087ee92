/* The command line of both generators. */
#include "options.h"

#include "base/clock.h"

#include <arpa/inet.h>
#include <getopt.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>

enum option_kind { OPTION_INT, OPTION_TEXT, OPTION_REAL, OPTION_COUNT };

struct option_field {
    const char *name;
    enum option_kind kind;
    void *value;
};

static void pin(int cpu)
{
    cpu_set_t set;
    CPU_ZERO(&set);
    CPU_SET((size_t)cpu, &set);
    if (sched_setaffinity(0, sizeof set, &set) != 0)
        perror("cannot pin");
}

static void option_set(const struct option_field *f, char *text)
{
    switch (f->kind) {
    case OPTION_INT:
        *(int *)f->value = atoi(text);
        break;
    case OPTION_TEXT:
        *(const char **)f->value = text;
        break;
    case OPTION_REAL:
        *(double *)f->value = atof(text);
        break;
    case OPTION_COUNT:
        *(uint64_t *)f->value = strtoull(text, NULL, 10);
        break;
    }
}

/* Letters of 4 bits each: compression halves them, and no text is seen twice within the reach of a
 * compressor, as a repeated payload would be. */
static void text_make(struct bench *b)
{
    enum { TEXT = 4 << 20 };
    uint64_t random = 88172645463325252u; /* xorshift: the same text in every run */
    size_t size = b->payload_size > TEXT ? b->payload_size : TEXT;
    buf_reserve(&b->text, size);
    for (; b->text.n < size; b->text.p[b->text.n++] = (char)('a' + (random >> 60))) {
        random ^= random << 13;
        random ^= random >> 7;
        random ^= random << 17;
    }
}

static void options_parse(struct options *o, int argc, char **argv, void (*usage)(void))
{
    struct bench *b = o->b;
    const struct option_field fields[] = {
        {"port", OPTION_INT, &o->port},
        {"second-port", OPTION_INT, &o->second_port},
        {"token", OPTION_TEXT, &o->token},
        {"tenant", OPTION_TEXT, &o->tenant},
        {"headers", OPTION_TEXT, &o->headers},
        {"load", OPTION_TEXT, &b->load},
        {"timeout", OPTION_INT, &b->timeout_ms},
        {"scenario", OPTION_TEXT, &b->scenario},
        {"connections", OPTION_INT, &b->connections},
        {"messages", OPTION_INT, &b->messages},
        {"batch", OPTION_INT, &b->batch},
        {"payload", OPTION_COUNT, &b->payload_size},
        {"queues", OPTION_INT, &b->queues},
        {"partitions", OPTION_INT, &b->partitions},
        {"spread", OPTION_INT, &b->spread},
        {"crossing", OPTION_INT, &b->crossing},
        {"jobs", OPTION_INT, &b->jobs},
        {"rate", OPTION_REAL, &b->rate},
        {"seconds", OPTION_INT, &b->seconds},
        {"windows", OPTION_INT, &b->windows},
        {"warmup", OPTION_INT, &o->warmup},
        {"prefix", OPTION_TEXT, &b->prefix},
        {"target", OPTION_TEXT, &b->target},
        {"file", OPTION_TEXT, &b->file},
        {"cpu", OPTION_INT, &o->cpu},
        {"peer", OPTION_TEXT, &o->peer},
        {"expect", OPTION_COUNT, &o->expect},
    };
    enum { FIELDS = sizeof fields / sizeof *fields };
    struct option longs[FIELDS + 1] = {0};
    for (int i = 0; i < FIELDS; i++)
        longs[i] = (struct option){fields[i].name, required_argument, NULL, 256 + i};
    for (int c; (c = getopt_long(argc, argv, "", longs, NULL)) != -1;) {
        if (c < 256)
            usage();
        option_set(&fields[c - 256], optarg);
    }
}

void options_read(struct options *o, struct bench *b, int argc, char **argv,
                  void (*usage)(void) __attribute__((noreturn)))
{
    static char unique[32];
    *o = (struct options){.b = b, .port = 6632, .warmup = 1, .cpu = -1};
    (void)snprintf(unique, sizeof unique, "b%llx", (unsigned long long)clock_wall_us());
    b->prefix = unique;
    b->target = "/status";
    b->file = "acks.txt";
    b->load = "transaction";
    b->timeout_ms = 2000;
    b->connections = 64;
    b->messages = b->queues = b->partitions = b->spread = b->windows = 1;
    b->payload_size = 100;
    b->batch = 100;
    b->seconds = 10;
    options_parse(o, argc, argv, usage);
    /* Another run may push under the same prefix: later, or through another host. */
    b->next_id = (uint64_t)clock_wall_us() + (uint64_t)o->port * 10000000000;
    if (o->cpu >= 0)
        pin(o->cpu);
    text_make(b);
    b->address = (struct sockaddr_in){.sin_family = AF_INET,
                                      .sin_port = htons((uint16_t)o->port),
                                      .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    b->second_address = b->address;
    if (o->second_port != 0)
        b->second_address.sin_port = htons((uint16_t)o->second_port);
    b->loop = loop_new();
}
