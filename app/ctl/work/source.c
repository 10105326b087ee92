/* A queue's options, and when they are read again. */
#include "ctl/work/source.h"

#include "base/exit_code.h"
#include "ctl/work/deadline.h"
#include "ctl/work/report.h"
#include "wire/typed.h"

enum {
    LEASE_DEFAULT_S = 60,     /* that of a queue which a pop creates */
    LEASE_MAX_S = 30 * 86400, /* the longest renewal */
    DELAY_MAX_DEFAULT_S = 300,
    READ_PAUSE_FACTOR = 100, /* the read is slow on a queue with very many partitions */
    ORDERED_MS = 60000,
};

void source_open(struct source *source, const char *name, const char *group, bool several)
{
    *source = (struct source){
        .name = name,
        .group = group,
        .outage = OUTAGE_OF_HANDLER,
        .throttle = {.consequence = "slowing down", .recovery = "back at full speed"},
        .lease_s = LEASE_DEFAULT_S,
        .delay_max_s = DELAY_MAX_DEFAULT_S,
        .ordered_ms = NEVER,
    };
    source->outage.queue = source->throttle.queue = several ? name : NULL;
}

void source_close(struct source *source)
{
    suspects_free(&source->pace.suspects);
    arena_free(&source->arena);
}

void source_report_pace(struct source *source, bool throttled)
{
    if (!source->pace.slowed) {
        outage_end(&source->outage);
        outage_end(&source->throttle);
    } else if (throttled) {
        outage_report(&source->throttle, "the handler asks for a pause");
    } else if (source->pace.rounds > 1) {
        outage_report(&source->outage, "the handler is unavailable");
    }
}

void source_doubt_name(const struct source *source)
{
    const char *doubt = typed_new_queue_doubt(slice_of(source->name));
    if (strpbrk(source->name, ",; ") != NULL)
        report_note("warning: \"%s\" is the name of one queue, not a list; give each queue as an "
                    "argument of its own, as in queenctl work a b",
                    source->name);
    else if (doubt != NULL)
        report_note("warning: the queue name \"%s\" has %s", source->name, doubt);
}

/* The option as it applies to the source's group. `queue` is the broker's answer about the queue.
 */
static struct json_value source_option(const struct source *source, struct json_value queue,
                                       const char *name)
{
    struct json_value value = answer_get(answer_get(queue, "options"), name), group, own;
    if (source->group == NULL || !source->has_group_options)
        return value;
    struct arena scratch = {0};
    for (struct json_iter it = json_iterate(answer_get(queue, "groupOptions"));
         json_next_member(&it, &group, &own);)
        if (slice_is(json_prose(group, &scratch), source->group) && answer_has(own, name))
            value = answer_get(own, name);
    arena_free(&scratch);
    return value;
}

void source_learn(struct source *source, const struct client *client, uint64_t start_ms)
{
    if (client->exit_code == CTL_NOT_FOUND && !source->missing) {
        source_doubt_name(source);
        report_note("the queue %s does not exist yet, so the runner creates it; check the name, or "
                    "make it a job queue with queenctl configure QUEUE profile=jobs",
                    source->name);
    }
    source->missing = client->exit_code == CTL_NOT_FOUND;
    source->asked = true;
    source->troubled = false;
    source->read_due_ms = clock_mono_ms() + SOURCE_READ_MS;
    struct json_value queue = client->answer, options = answer_get(queue, "options");
    source->has_group_options = answer_has(queue, "groupOptions");
    int64_t lease_s = answer_int(source_option(source, queue, "leaseTime"), "");
    int64_t delay_ms = answer_int(source_option(source, queue, "retryDelayMax"), "");
    if (lease_s <= 0)
        return;
    source->known = true;
    source->read_due_ms += (clock_mono_ms() - start_ms) * READ_PAUSE_FACTOR;
    source->lease_s = lease_s < LEASE_MAX_S ? lease_s : LEASE_MAX_S;
    source->delay_max_s = delay_ms > 0 ? (delay_ms - 1) / SECOND_MS + 1 : DELAY_MAX_DEFAULT_S;
    source->leases_jobs = slice_is(answer_get(options, "leaseScope").raw, "\"message\"") &&
                          answer_int(options, "spread") == 0;
    source->rate_limited = source_option(source, queue, "rateLimit").type == JSON_OBJECT;
    source->paused = answer_is_true(options, "paused");
    source->priority = answer_int(options, "priority");
    source->max_deliveries = answer_int(source_option(source, queue, "maxDeliveries"), "");
}

void source_ask_again(struct source *source, uint64_t at_ms)
{
    if (source->known || source->missing || source->read_due_ms == NEVER)
        return;
    source->asked = false;
    source->read_due_ms = at_ms;
}

bool source_note_message(struct source *source, struct json_value message, bool follows)
{
    bool ordered = follows || !source->leases_jobs ||
                   !slice_is(answer_get(message, "partition").raw, "\"Default\"");
    if (ordered && source->leases_jobs)
        source->ordered_ms = clock_mono_ms() + ORDERED_MS;
    else if (!ordered && source->ordered_ms == NEVER)
        source->ordered_ms = 0;
    return ordered;
}

bool source_allows_batches(const struct source *source)
{
    return source->leases_jobs && clock_mono_ms() >= source->ordered_ms;
}
