/* Brings each condition into its text form. SQL decides whether the group can have one. */
#include "worker/queue_file/filters.h"

#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/core/filter_condition.h"

static bool mode_read(struct json_value start, struct arena *arena, const char **mode,
                      struct err *err)
{
    struct slice word = json_present(start) ? json_prose(start, arena) : SLICE_LITERAL("now");
    *mode = slice_is(word, "all") ? "all" : "new";
    return slice_is(word, "all") || slice_is(word, "now") ||
           err_set(err, "start must be now or all, found \"%.*s\"", INPUT_QUOTE(word));
}

static bool filter_write(const struct file_filter *filter, struct arena *arena, struct buf *out,
                         struct reader_fault *fault)
{
    struct err *err = &fault->text;
    struct slice condition;
    const char *mode;
    bool conflates = false;
    if (filter->where.type == JSON_ABSENT)
        return err_set(err, "start and conflation need where");
    if (slice_is(filter->group, QUEUE_MODE_GROUP))
        return err_set(err, "where needs a named group");
    if (name_check_consumer("consumerGroup", filter->group, err) != 0 ||
        !mode_read(filter->start, arena, &mode, err) ||
        !json_field_bool(filter->conflation, "conflation", &conflates, err))
        return false;
    if (!filter_condition_of_json(filter->where, arena, &condition, err)) {
        fault->code = "bad_where";
        return false;
    }
    json_write_string(out, filter->group);
    buf_printf(out, ":{\"mode\":\"%s\",\"conflates\":%s,\"condition\":", mode,
               conflates ? "true" : "false");
    json_write_string(out, condition);
    buf_putc(out, '}');
    return true;
}

bool filters_write(const struct file_queue *queue, struct arena *arena, struct buf *out,
                   struct reader_fault *fault)
{
    buf_putc(out, '{');
    for (size_t i = 0; i < queue->filter_count; i++) {
        if (i > 0)
            buf_putc(out, ',');
        if (!filter_write(&queue->filters[i], arena, out, fault))
            return err_prefix(&fault->text, "group \"%.*s\"", INPUT_QUOTE(queue->filters[i].group));
    }
    buf_putc(out, '}');
    return true;
}
