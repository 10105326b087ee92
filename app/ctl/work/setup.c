/* The choice of a queue's group, and the warnings about its options. */
#include "ctl/work/setup.h"

#include "base/exit_code.h"
#include "ctl/remote/default_group.h"
#include "ctl/work/deadline.h"
#include "ctl/work/report.h"
#include "ctl/work/stop.h"

/* While their jobs succeed, all queues together are read as often as a single one would be. The
 * options matter more to a job that fails, and to the end of --until-empty. */
static uint64_t setup_due_ms(const struct dispatch *dispatch, const struct source *source)
{
    if (source->read_due_ms == NEVER || !source->asked || !source->known || source->troubled ||
        dispatch->until_empty)
        return source->read_due_ms;
    return source->read_due_ms + (dispatch->source_count - 1) * SOURCE_READ_MS;
}

bool setup_read(struct dispatch *dispatch)
{
    bool asked = true;
    for (size_t i = 0; i < dispatch->source_count; i++) {
        struct source *source = &dispatch->sources[i];
        if (consumer_is_due(&dispatch->consumer, setup_due_ms(dispatch, source)) &&
            consumer_has_room(&dispatch->consumer, CALL_OPTIONS)) {
            source->read_due_ms = NEVER;
            consumer_read_options(&dispatch->consumer, source);
        }
        asked &= source->asked;
    }
    return asked;
}

static void setup_check_concurrency(const struct dispatch *dispatch, const struct source *source,
                                    struct json_value queue)
{
    struct json_iter partitions = answer_each(queue, "partitions");
    for (struct json_value partition; json_next(&partitions, &partition);)
        if (!slice_is(answer_get(partition, "name").raw, "\"Default\""))
            return;
    if (dispatch->slot_count > 1 && !source->leases_jobs &&
        answer_int(queue, "options.spread") == 0)
        report_note(
            "warning: the queue %s runs one job of each partition at a time, whatever "
            "--concurrency is; for parallel jobs, use queenctl configure QUEUE profile=jobs",
            source->name);
}

static void setup_check_priority(const struct dispatch *dispatch, const struct source *source)
{
    for (size_t i = 0; i < dispatch->source_count; i++) {
        const struct source *other = &dispatch->sources[i];
        const struct source *first = other < source ? other : source;
        const struct source *second = other < source ? source : other;
        if (other->known && first->priority < second->priority) {
            report_note("warning: the queue %s goes before %s because it is named first, although "
                        "its priority is lower",
                        first->name, second->name);
            return;
        }
    }
}

static void setup_fail(struct source *source, const struct call *call)
{
    source->asked = false;
    source->read_due_ms = clock_mono_ms() + SECOND_MS;
    if (call->result == CONSUMER_UNAVAILABLE)
        return;
    bool missing = call->client.exit_code == CTL_NOT_FOUND;
    if (missing)
        source_doubt_name(source);
    stop_with_failure(missing ? CTL_USAGE : call->client.exit_code);
    if (missing)
        report_note("the queue %s does not exist, so --group is required; check the name, or "
                    "create it with queenctl configure QUEUE profile=jobs",
                    source->name);
    else
        report_note("cannot find the group of the queue %s: %s", source->name,
                    call->client.error.text);
}

void setup_receive_options(struct dispatch *dispatch, const struct call *call)
{
    struct source *source = call->search.source;
    bool known = source->known;
    if (source->group == NULL && call->result != CONSUMER_DONE) {
        setup_fail(source, call);
        return;
    }
    source_learn(source, &call->client, call->start_ms);
    if (source->known && !known) {
        setup_check_concurrency(dispatch, source, call->client.answer);
        setup_check_priority(dispatch, source);
    }
    bool has_jobs = source->leases_jobs ||
                    slice_is(answer_get(call->client.answer, "options.profile").raw, "\"jobs\"");
    if (source->group == NULL || (has_jobs && !known)) {
        source->asked = false;
        source->read_due_ms = NEVER;
        consumer_read_groups(&dispatch->consumer, (struct search){.source = source});
    }
}

/* A grant for one group hides the others, and leaves no choice that could be wrong. */
static bool answer_is_out_of_scope(const struct call *call)
{
    return slice_is(answer_get(call->client.answer, "code").raw, "\"scope_denied\"");
}

/* A pause, a seek or a pop of another queue also puts a group on the list. */
static bool group_has_popped(struct json_value group)
{
    return answer_has(group, "subscriptionCreatedAt") && !answer_is_true(group, "awaitsFirstPop");
}

void setup_receive_groups(const struct call *call)
{
    struct source *source = call->search.source;
    source->asked = true;
    source->read_due_ms = clock_mono_ms() + SOURCE_READ_MS;
    if (call->result != CONSUMER_DONE && source->group == NULL)
        setup_fail(source, call);
    else if (call->result != CONSUMER_DONE && !answer_is_out_of_scope(call))
        report_note("cannot check --group for the queue %s: %s", source->name,
                    call->client.error.text);
    if (call->result != CONSUMER_DONE || stop_reached(STOP_DRAIN))
        return;

    struct buf list = {0};
    size_t count = 0;
    bool exists = false;
    const char *name = NULL;
    struct json_iter groups = answer_each(call->client.answer, "");
    for (struct json_value group; json_next(&groups, &group);) {
        const char *listed = answer_text(&source->arena, group, "name");
        exists |= source->group != NULL && strcmp(listed, source->group) == 0;
        if (!group_has_popped(group))
            continue;
        name = listed;
        buf_printf(&list, "%s%s", count++ > 0 ? ", " : "",
                   default_group_as("--default-group", name));
    }
    const char *names = count > 0 ? arena_cstr(&source->arena, buf_slice(&list)) : NULL;
    buf_free(&list);

    /* The options were read before the group was known, and it may have its own. */
    if (source->group == NULL && count <= 1 && source->has_group_options) {
        source->asked = false;
        source->read_due_ms = clock_mono_ms();
    }
    if (source->group != NULL) {
        if (count > 0 && !exists)
            report_note("warning: the job queue %s has no %s, only %s; a new group runs "
                        "every stored job again, also the finished ones",
                        source->name, default_group_or_named(&source->arena, source->group), names);
    } else if (count == 0) {
        source->group = DEFAULT_GROUP;
    } else if (count == 1) {
        source->group = name;
        report_note("joining the %s of the queue %s", default_group_or_named(&source->arena, name),
                    source->name);
    } else {
        stop_with_failure(CTL_USAGE);
        report_note("--group is required, because the queue %s has several: %s", source->name,
                    names);
    }
}
