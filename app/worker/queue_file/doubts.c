/* Applies wire/typed.h to a queue file. Every name is used as it is. */
#include "worker/queue_file/doubts.h"

#include "wire/json_write.h"
#include "wire/typed.h"

/* Writes nothing without a doubt. */
static void doubt_write(struct buf *list, struct slice queue, const char *what, struct slice name,
                        const char *doubt)
{
    if (doubt == NULL)
        return;
    struct buf text = {0};
    buf_printf(&text, "%s \"%.*s\" has %s", what, SLICE_WHOLE(name), doubt);
    buf_printf(list, "%s{\"queue\":", list->p[list->n - 1] == '[' ? "" : ",");
    json_write_string(list, scope_plain_name(queue));
    BUF_PUT_LITERAL(list, ",\"text\":");
    json_write_string(list, buf_slice(&text));
    buf_putc(list, '}');
    buf_free(&text);
}

static void name_judge(struct buf *list, struct slice queue, const char *what, struct slice name)
{
    doubt_write(list, queue, what, name, typed_doubt(name));
}

void doubts_write(const struct contents *file, struct arena *arena, struct buf *list)
{
    for (size_t i = 0; i < file->queue_count; i++) {
        const struct file_queue *queue = &file->queues[i];
        struct json_value key, value;
        name_judge(list, queue->name, "the name", scope_plain_name(queue->name));
        for (struct json_iter it = json_iterate(queue->options);
             json_next_member(&it, &key, &value);)
            if (value.type == JSON_STRING)
                name_judge(list, queue->name, arena_cstr(arena, json_prose(key, arena)),
                           json_prose(value, arena));
        for (struct json_iter it = json_iterate(queue->groups);
             json_next_member(&it, &key, &value);)
            name_judge(list, queue->name, "the group", json_prose(key, arena));
    }
    for (size_t i = 0; i < file->schedule_count; i++) {
        const struct file_schedule *schedule = &file->schedules[i];
        name_judge(list, schedule->queue->name, "the schedule", schedule->key);
        name_judge(list, schedule->queue->name, "the partition", schedule->def.partition);
    }
}

void doubts_write_new_queue(struct slice queue, struct buf *list)
{
    struct slice name = scope_plain_name(queue);
    if (typed_doubt(name) == NULL) /* doubts_write() reports that one at every call */
        doubt_write(list, queue, "the name", name, typed_new_queue_doubt(name));
}
