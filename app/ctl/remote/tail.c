/* queenctl tail: a queue's newest messages, read by offset. It takes no lease and has no cursor. */
#include "base/exit_code.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/terminal.h"
#include "wire/json_write.h"

#include <stdlib.h>
#include <unistd.h>

enum { DEFAULT_LINES = 10, POLL_US = 500000, OUTAGE_PAUSE_S = 2 };

/* Times from the broker have a fixed width, so they sort as text. */
enum { TIME_SIZE = 32 };

struct partition {
    const char *name, *id, *written_at;
    long long next, end; /* the offsets still to read; end is exclusive */
};

struct line {
    char time[TIME_SIZE];
    size_t arrival;
    struct buf text;
};

struct tail {
    struct client *client;
    const struct options *options;
    struct json_object *positions; /* partition name -> next offset to show */
    struct json_object *ids;   /* partition name -> the partitionId that its position belongs to */
    struct json_object *marks; /* partition name -> the ts of the message before its position */
    char since[TIME_SIZE];     /* earlier writes were shown; empty at first */
    bool has_partition;        /* one was listed */
    /* The current round. */
    struct arena names;
    char safe_time[TIME_SIZE];
    struct partition *partitions;
    struct line *lines;
    size_t partition_count, line_count, arrivals;
};

/* Starts the body {"entries":[{"queue":...}]} and returns its one entry. */
static struct json_object *tail_entry(const struct tail *tail, struct json_object *body)
{
    struct json_object *entry = json_tree_append_object(json_tree_add_array(body, "entries"));
    json_tree_add_text(entry, "queue", tail->options->queue);
    return entry;
}

static void tail_add_partition(struct tail *tail, struct json_value row)
{
    const char *only = tail->options->value[OPT_PARTITION];
    const char *name = answer_text(&tail->names, row, "name");
    if (only != NULL && strcmp(name, only) != 0)
        return;
    tail->has_partition = true;
    tail->partitions =
        mem_realloc(tail->partitions, (tail->partition_count + 1) * sizeof *tail->partitions);
    tail->partitions[tail->partition_count++] = (struct partition){
        name, answer_text(&tail->names, row, "id"), answer_text(&tail->names, row, "lastWriteAt"),
        answer_int(row, "logStart"), answer_int(row, "lastOffset") + 1};
}

/* Adds a page of the partitions written since the previous round. *after is NULL for the first
 * page, and becomes NULL after the last. */
static bool tail_list_page(struct tail *tail, const char **after)
{
    struct client *client = tail->client;
    struct json_object *body = json_tree_new(), *entry = tail_entry(tail, body);
    json_tree_add_text(entry, "since", *tail->since != '\0' ? tail->since : NULL);
    json_tree_add_text(entry, "after", *after);
    arena_free(&client->arena);
    client_path(client, "partitions/changed");
    client_allow_repeat(client, true);
    if (!client_call(client, "POST", body))
        return false;
    struct json_value page = answer_first(client->answer, "entries"), row;
    if (answer_has(page, "error"))
        return client_not_found(client, "queue", tail->options->queue);
    if (*after == NULL)
        (void)snprintf(tail->safe_time, sizeof tail->safe_time, "%s",
                       answer_text(&client->arena, client->answer, "safeTime"));
    for (struct json_iter it = answer_each(page, "partitions"); json_next(&it, &row);)
        tail_add_partition(tail, row);
    *after = answer_has(page, "next") ? answer_text(&tail->names, page, "next") : NULL;
    return true;
}

/* Starts a round by listing all those partitions. */
static bool tail_list(struct tail *tail)
{
    const char *after = NULL;
    arena_free(&tail->names);
    tail->partition_count = 0;
    do {
        if (!tail_list_page(tail, &after))
            return false;
    } while (after != NULL);
    return true;
}

static void tail_add_line(struct tail *tail, const char *partition, struct json_value record)
{
    struct arena *arena = &tail->client->arena;
    struct line line = {.arrival = tail->arrivals++};
    (void)snprintf(line.time, sizeof line.time, "%s", answer_text(arena, record, "ts"));
    if (tail->options->value[OPT_JSON]) {
        BUF_PUT_LITERAL(&line.text, "{\"partition\":");
        json_write_string(&line.text, slice_of(partition));
        buf_printf(&line.text, ",%s", answer_compact(arena, record) + 1);
    } else {
        buf_printf(&line.text, "%s  %s  %lld  %s", line.time, partition,
                   answer_int(record, "offset"),
                   answer_compact(arena, answer_get(record, "payload")));
    }
    tail->lines = mem_realloc(tail->lines, (tail->line_count + 1) * sizeof line);
    tail->lines[tail->line_count++] = line;
}

/* NULL if that message's time is unknown. */
static const char *tail_mark(const struct tail *tail, const struct partition *partition)
{
    return json_object_get_string(json_object_object_get(tail->marks, partition->name));
}

static void tail_jump(struct tail *tail, struct partition *partition, long long offset)
{
    partition->next = offset;
    json_object_object_del(tail->marks, partition->name);
}

/* Notes that the partition has been shown or passed over up to its end. */
static void tail_finish(struct tail *tail, const struct partition *partition)
{
    json_tree_add_int(tail->positions, partition->name, partition->end);
    json_tree_add_text(tail->ids, partition->name, partition->id);
    if (partition->end > 0 && *partition->written_at != '\0')
        json_tree_add_text(tail->marks, partition->name, partition->written_at);
}

static void partition_warn_of_loss(const struct partition *partition)
{
    terminal_note("queenctl: warning: partition %s has lost messages, as after a restore, so it is "
                  "shown from its start",
                  partition->name);
}

/* Adds the partition's next messages to the lines, and moves partition->next. */
static bool tail_fetch(struct tail *tail, struct partition *partition)
{
    struct client *client = tail->client;
    struct json_object *body = json_tree_new(), *entry = tail_entry(tail, body);
    long long from = partition->next;
    json_tree_add_text(entry, "partition", partition->name);
    json_tree_add_int(entry, "offset", from);
    if (tail_mark(tail, partition) != NULL)
        json_tree_add_text(entry, "previousTs", tail_mark(tail, partition));
    arena_free(&client->arena);
    client_path_peek(client, body);
    if (!client_call(client, "POST", body))
        return false;
    struct json_value page = answer_first(client->answer, "entries"), record;
    struct json_iter records = answer_each(page, "records");
    while (json_next(&records, &record) && answer_int(record, "offset") < partition->end) {
        tail_add_line(tail, partition->name, record);
        partition->next = answer_int(record, "offset") + 1;
        json_tree_add_text(tail->marks, partition->name, answer_text(&client->arena, record, "ts"));
    }
    const char *error = answer_text(&client->arena, page, "error");
    long long start = answer_int(page, "logStartOffset");
    if (strcmp(error, "HISTORY_CHANGED") == 0) {
        partition_warn_of_loss(partition);
        tail_jump(tail, partition, start);
    } else if (strcmp(error, "HISTORY_UNKNOWN") == 0) {
        tail_jump(tail, partition, from);
    } else if (partition->next == from && from < partition->end) {
        tail_jump(tail, partition, start > from && start < partition->end ? start : partition->end);
        terminal_note(
            "queenctl: warning: offsets %lld to %lld of partition %s are deleted or unreadable",
            from, partition->next - 1, partition->name);
    }
    return true;
}

static int partition_newest_first(const void *a, const void *b)
{
    return strcmp(((const struct partition *)b)->written_at,
                  ((const struct partition *)a)->written_at);
}

static int line_newest_first(const void *left, const void *right)
{
    const struct line *a = left, *b = right;
    int order = strcmp(b->time, a->time);
    return order != 0 ? order : (b->arrival > a->arrival) - (b->arrival < a->arrival);
}

/* Sorts the lines, newest first, and drops all but `most`. */
static void tail_keep(struct tail *tail, size_t most)
{
    if (tail->line_count > 1)
        qsort(tail->lines, tail->line_count, sizeof *tail->lines, line_newest_first);
    while (tail->line_count > most)
        buf_free(&tail->lines[--tail->line_count].text);
}

static bool tail_print(struct tail *tail)
{
    tail_keep(tail, SIZE_MAX);
    while (tail->line_count > 0) {
        struct buf *text = &tail->lines[--tail->line_count].text;
        terminal_print("%.*s", (int)text->n, text->p);
        buf_free(text);
    }
    return terminal_flush();
}

/* Shows the last messages. A partition is read only if it can hold one of them. */
static bool tail_show_last(struct tail *tail, size_t wanted)
{
    if (tail->partition_count > 1)
        qsort(tail->partitions, tail->partition_count, sizeof *tail->partitions,
              partition_newest_first);
    for (size_t i = 0; i < tail->partition_count; i++) {
        struct partition *partition = &tail->partitions[i];
        if (wanted == 0 || (tail->line_count == wanted &&
                            strcmp(partition->written_at, tail->lines[wanted - 1].time) <= 0))
            partition->next = partition->end;
        else if (partition->end - partition->next > (long long)wanted)
            partition->next = partition->end - (long long)wanted;
        bool is_read = partition->next < partition->end;
        while (partition->next < partition->end)
            if (!tail_fetch(tail, partition))
                return false;
        if (is_read)
            tail_keep(tail, wanted);
        tail_finish(tail, partition);
    }
    return tail_print(tail);
}

static bool tail_show_whole(struct tail *tail, struct partition *partition)
{
    while (partition->next < partition->end)
        if (!tail_fetch(tail, partition) || !tail_print(tail))
            return false;
    if (tail->options->value[OPT_FOLLOW])
        tail_finish(tail, partition);
    else
        json_object_object_del(tail->marks, partition->name);
    return true;
}

/* Shows every message, one partition after the other. It holds only one page of partitions and one
 * of messages. */
static bool tail_show_all(struct tail *tail)
{
    const char *after = NULL;
    do {
        if (!tail_list_page(tail, &after))
            return false;
        for (size_t i = 0; i < tail->partition_count; i++)
            if (!tail_show_whole(tail, &tail->partitions[i]))
                return false;
        after = after != NULL ? arena_cstr(&tail->client->arena, slice_of(after)) : NULL;
        arena_free(&tail->names);
        tail->partition_count = 0;
    } while (after != NULL);
    return true;
}

static bool tail_show_stored(struct tail *tail)
{
    const char *lines = tail->options->value[OPT_LINES];
    if (lines != NULL && strcmp(lines, OPTIONS_ALL_LINES) == 0)
        return tail_show_all(tail);
    return tail_list(tail) &&
           tail_show_last(tail, (size_t)options_number(tail->options, OPT_LINES, DEFAULT_LINES));
}

/* Continues behind the last message shown, unless the partition was deleted and created again.
 * A new id alone does not prove that, because a job partition continues the offsets of Default. */
static bool tail_resume(struct tail *tail, struct partition *partition)
{
    struct client *client = tail->client;
    const char *id = json_object_get_string(json_object_object_get(tail->ids, partition->name));
    long long shown =
        json_object_get_int64(json_object_object_get(tail->positions, partition->name));
    bool replaced = shown > partition->end;
    if (!replaced && id != NULL && strcmp(id, partition->id) != 0) {
        struct json_object *body = json_tree_new(), *entry = tail_entry(tail, body);
        json_tree_add_text(entry, "partition", partition->name);
        json_tree_add_text(entry, "partitionId", id);
        json_tree_add_int(entry, "offset", partition->end);
        client_path_peek(client, body);
        if (!client_call(client, "POST", body))
            return false;
        replaced = answer_has(answer_first(client->answer, "entries"), "error");
    }
    if (replaced && id != NULL && strcmp(id, partition->id) == 0)
        partition_warn_of_loss(partition);
    if (replaced)
        tail_jump(tail, partition, partition->next);
    else
        partition->next = shown;
    json_tree_add_int(tail->positions, partition->name, partition->next);
    json_tree_add_text(tail->ids, partition->name, partition->id);
    return true;
}

static bool tail_show_new(struct tail *tail)
{
    for (size_t i = 0; i < tail->partition_count; i++) {
        struct partition *partition = &tail->partitions[i];
        if (!tail_resume(tail, partition))
            return false;
        /* A partition that is as long as before can still have other messages. */
        if (partition->next == partition->end && tail_mark(tail, partition) == NULL)
            continue;
        do {
            if (!tail_fetch(tail, partition) || !tail_print(tail))
                return false;
            json_tree_add_int(tail->positions, partition->name, partition->next);
        } while (partition->next < partition->end);
        tail_finish(tail, partition);
    }
    return true;
}

/* Returns only on an error. An unavailable broker is waited for. */
static bool tail_follow(struct tail *tail)
{
    for (;;) {
        (void)snprintf(tail->since, sizeof tail->since, "%s", tail->safe_time);
        usleep(POLL_US);
        while (!tail_list(tail) || !tail_show_new(tail)) {
            if (tail->client->exit_code != CTL_DEGRADED)
                return false;
            sleep(OUTAGE_PAUSE_S);
        }
    }
}

bool command_tail(struct client *client, const struct options *options)
{
    struct tail tail = {.client = client,
                        .options = options,
                        .positions = json_tree_new(),
                        .ids = json_tree_new(),
                        .marks = json_tree_new()};
    bool done = tail_show_stored(&tail);
    if (done && options->value[OPT_FOLLOW])
        done = tail_follow(&tail);
    else if (done && !tail.has_partition && options->value[OPT_PARTITION] != NULL)
        done = client_not_found(client, "partition", options->value[OPT_PARTITION]);
    tail_keep(&tail, 0);
    free(tail.lines);
    free(tail.partitions);
    arena_free(&tail.names);
    json_object_put(tail.positions);
    json_object_put(tail.ids);
    json_object_put(tail.marks);
    return done;
}
