/* Reads a queue file, and checks all of it but the options and the filters. */
#include "worker/queue_file/contents.h"

#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/time_zone.h"
#include "worker/control/option_size.h"
#include "worker/core/payload.h"

#include <stdlib.h>

/* One transaction holds them all. */
enum { QUEUES_MAX = 1000, GROUPS_MAX = 2000, SCHEDULES_MAX = 10000, OPTION_BYTES_MAX = 8 << 20 };

#define FILE_FORM                                                                                  \
    "{\"queues\":{\"mail\":{\"options\":{\"leaseTime\":60},"                                       \
    "\"groups\":{\"audit\":{\"where\":\"data.n > "                                                 \
    "5\",\"options\":{}}},\"schedules\":{\"daily\":{\"cron\":"                                     \
    "\"0 9 * * *\",\"payload\":{}}}}}}"

static int name_order(struct slice a, struct slice b)
{
    int order = memcmp(a.p, b.p, a.n < b.n ? a.n : b.n);
    return order != 0 ? order : (a.n > b.n) - (a.n < b.n);
}

static int queue_order(const void *a, const void *b)
{
    const struct file_queue *first = a, *second = b;
    return name_order(first->name, second->name);
}

static int schedule_order(const void *a, const void *b)
{
    const struct file_schedule *first = a, *second = b;
    int order = queue_order(first->queue, second->queue);
    return order != 0 ? order : name_order(first->key, second->key);
}

struct file_schedule *contents_find(const struct contents *file, struct slice queue,
                                    struct slice key)
{
    const struct file_schedule wanted = {.queue = &(struct file_queue){.name = queue}, .key = key};
    return bsearch(&wanted, file->schedules, file->schedule_count, sizeof wanted, schedule_order);
}

static bool field_refuse(const struct input_screen *, struct slice name, struct slice,
                         struct err *err)
{
    return err_set(err, "\"%.*s\" is no field here; a file looks like " FILE_FORM,
                   INPUT_QUOTE(name));
}

/* A missing object becomes an empty one. */
static bool object_check(struct json_value *value, const char *name, struct err *err)
{
    *value = json_present(*value) ? json_field_as_object(*value)
                                  : (struct json_value){JSON_OBJECT, SLICE_LITERAL("{}")};
    return value->type == JSON_OBJECT ||
           err_set(err, "%s must be an object, found %s; a file looks like " FILE_FORM, name,
                   json_type_name(value->type));
}

static size_t object_size(struct json_value object)
{
    size_t count = 0;
    struct json_value key, value;
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &key, &value);)
        count++;
    return count;
}

/* Puts the place before err, and returns the status. */
static int fault_at(int status, const char *kind, struct slice name, struct err *err)
{
    (void)err_prefix(err, "%s \"%.*s\"", kind, INPUT_QUOTE(name));
    return status;
}

static int fault_repeated(const char *kind, struct slice name, struct err *err)
{
    (void)err_set(err, "%s \"%.*s\" is given twice", kind, INPUT_QUOTE(name));
    return 400;
}

static int fault_too_many(const char *what, size_t count, int limit, struct err *err)
{
    (void)err_set(err, "the file has %zu %s, the limit is %d; split it", count, what, limit);
    return 413;
}

static int schedule_read(struct file_schedule *schedule, const struct admin_call *call,
                         struct json_value key, struct json_value value, struct err *err)
{
    struct arena *arena = request_arena(call->r);
    if (!json_string(key, arena, &schedule->key, err))
        return 400;
    int status = name_check("queue", scope_plain_name(schedule->queue->name), err);
    if (status == 0)
        status = name_check("key", schedule->key, err);
    if (status != 0)
        return status;
    struct buf compact = {0}; /* the file's layout is no part of the payload */
    json_write_compact(&compact, value.raw);
    value.raw = arena_copy(arena, buf_slice(&compact));
    buf_free(&compact);
    status = schedule_definition_read(&schedule->def, call, value, err);
    const struct input *input = input_current();
    if (status != 0 || (input->refusal == NULL && input->warning_count == 0))
        return status;
    (void)err_set(err, "%s; correct or remove it",
                  input->refusal != NULL ? input->refusal : input->warnings[0]);
    return 400;
}

/* Appends the queue's schedules to those of the file. */
static int schedules_read(struct contents *file, const struct file_queue *queue,
                          const struct admin_call *call, struct err *err)
{
    struct file_schedule *own = file->schedules + file->schedule_count;
    struct json_value key, value;
    size_t count = 0;
    for (struct json_iter it = json_iterate(queue->schedules); json_next_member(&it, &key, &value);
         count++) {
        own[count].queue = queue;
        int status = schedule_read(&own[count], call, key, value, err);
        if (status != 0)
            return fault_at(status, "schedule", json_prose(key, request_arena(call->r)), err);
    }
    file->schedule_count += count;
    qsort(own, count, sizeof *own, schedule_order);
    for (size_t i = 1; i < count; i++)
        if (slice_equal(own[i - 1].key, own[i].key))
            return fault_repeated("schedule", own[i].key, err);
    return 0;
}

/* Appends the group's name and options to an open object, and any filter to those of the queue. */
static int group_read(struct file_queue *queue, struct buf *groups, struct arena *arena,
                      struct json_value key, struct json_value value, struct err *err)
{
    struct file_filter filter;
    struct json_value options;
    const struct json_field fields[] = {{"options", &options},
                                        {"where", &filter.where},
                                        {"start", &filter.start},
                                        {"conflation", &filter.conflation}};
    if (!json_string(key, arena, &filter.group, err) ||
        !json_field_pick(json_field_as_object(value), JSON_FIELDS(fields), err) ||
        !object_check(&options, "options", err))
        return 400;
    if (!option_size_check("options", options, err))
        return 413;
    buf_printf(groups, "%s%.*s:%.*s", groups->n > 1 ? "," : "", SLICE_WHOLE(key.raw),
               SLICE_WHOLE(options.raw));
    if (filter.where.type != JSON_ABSENT || json_present(filter.start) ||
        json_present(filter.conflation)) {
        queue->filters = arena_grow(arena, queue->filters, queue->filter_count, sizeof filter);
        queue->filters[queue->filter_count++] = filter;
    }
    return name_check("consumerGroup", filter.group, err);
}

/* Replaces each group's entry by its options. */
static int groups_read(struct file_queue *queue, struct arena *arena, struct err *err)
{
    struct buf groups = {0};
    struct json_value key, value;
    buf_putc(&groups, '{');
    for (struct json_iter it = json_iterate(queue->groups); json_next_member(&it, &key, &value);) {
        int status = group_read(queue, &groups, arena, key, value, err);
        if (status != 0) {
            buf_free(&groups);
            return fault_at(status, "group", json_prose(key, arena), err);
        }
    }
    buf_putc(&groups, '}');
    queue->groups.raw = payload_keep(arena, &groups);
    return 0;
}

static int queue_read(struct file_queue *queue, struct request *r, struct json_value key,
                      struct json_value value, struct err *err)
{
    const struct json_field fields[] = {
        {"options", &queue->options}, {"groups", &queue->groups}, {"schedules", &queue->schedules}};
    if (!json_string(key, request_arena(r), &queue->name, err) ||
        !json_field_pick(json_field_as_object(value), JSON_FIELDS(fields), err))
        return 400;
    queue->lists_groups = json_present(queue->groups);
    if (!object_check(&queue->options, "options", err) ||
        !object_check(&queue->groups, "groups", err) ||
        !object_check(&queue->schedules, "schedules", err))
        return 400;
    if (!option_size_check("options", queue->options, err))
        return 413;
    int status = groups_read(queue, request_arena(r), err);
    return status != 0 ? status : scope_queue_or_empty(scope_of(r), &queue->name, err);
}

static int queues_read(struct contents *file, const struct admin_call *call,
                       struct json_value queues, struct err *err)
{
    struct arena *arena = request_arena(call->r);
    struct json_value key, value;
    size_t count = object_size(queues), schedules = 0, option_bytes = 0;
    if (count > QUEUES_MAX)
        return fault_too_many("queues", count, QUEUES_MAX, err);
    file->queues = arena_zarray(arena, count + 1, sizeof *file->queues);
    for (struct json_iter it = json_iterate(queues); json_next_member(&it, &key, &value);) {
        struct file_queue *queue = &file->queues[file->queue_count++];
        int status = queue_read(queue, call->r, key, value, err);
        if (status != 0)
            return fault_at(status, "queue", json_prose(key, arena), err);
        file->group_count += object_size(queue->groups);
        schedules += object_size(queue->schedules);
        option_bytes += queue->options.raw.n + queue->groups.raw.n;
    }
    if (option_bytes > OPTION_BYTES_MAX)
        return fault_too_many("bytes of options", option_bytes, OPTION_BYTES_MAX, err);
    if (file->group_count > GROUPS_MAX)
        return fault_too_many("groups", file->group_count, GROUPS_MAX, err);
    if (schedules > SCHEDULES_MAX)
        return fault_too_many("schedules", schedules, SCHEDULES_MAX, err);
    file->schedules = arena_zarray(arena, schedules + 1, sizeof *file->schedules);
    qsort(file->queues, count, sizeof *file->queues, queue_order);
    for (size_t i = 0; i < count; i++) {
        struct slice name = scope_plain_name(file->queues[i].name);
        if (i > 0 && queue_order(&file->queues[i - 1], &file->queues[i]) == 0)
            return fault_repeated("queue", name, err);
        int status = schedules_read(file, &file->queues[i], call, err);
        if (status != 0)
            return fault_at(status, "queue", name, err);
    }
    return 0;
}

int contents_read(struct contents *file, const struct admin_call *call, struct err *err)
{
    static const struct input_screen no_other_fields = {field_refuse};
    struct input *lenient = input_current();
    struct input strict = {.arena = lenient->arena, .screen = &no_other_fields};
    struct slice text = request_body(call->r);
    struct json_value queues;
    const struct json_field fields[] = {{"queues", &queues}, {"dryRun", &file->dry_run}};
    input_set_current(&strict);
    bool valid = json_field_body(text, JSON_FIELDS(fields), err) &&
                 (json_present(queues) ||
                  err_set(err, "queues is required; a file looks like " FILE_FORM)) &&
                 object_check(&queues, "queues", err);
    int status = valid ? queues_read(file, call, queues, err) : 400;
    input_set_current(lenient);
    time_zone_release();
    for (size_t i = 0; status == 0 && i < file->schedule_count; i++)
        if (i == 0 || !slice_equal(file->schedules[i - 1].def.zone, file->schedules[i].def.zone))
            schedule_definition_warn(&file->schedules[i].def);
    return status;
}
