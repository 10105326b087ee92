/* Gathers, writes and reads the hints between hosts. */
#include "keeper/hint_list.h"

#define HINT_GROUP_FOLLOWS UINT64_MAX
#define HINT_EVENT_FOLLOWS (UINT64_MAX - 1)
#define HINT_ANY_GROUP     UINT64_MAX

enum {
    WORD_QUEUE,
    WORD_GROUP_FOLLOWS,
    WORD_GROUP,
    WORD_EVENT_FOLLOWS,
    WORD_PARTITION,
    WORD_LAST = WORD_PARTITION + 2,
    WORD_TAKER_COUNT,
    WORD_TAKERS,
};

void hint_list_add(struct hint_list *list, const struct wake_record *record)
{
    struct hint hint = {record->queue, record->group};
    if (record->group == 0 && !wake_is_push(record->partition, record->group))
        hint.group = HINT_ANY_GROUP;
    for (size_t i = 0; i < list->queue_count; i++) {
        struct hint *known = &list->queues[i];
        if (known->queue != hint.queue && known->queue != 0)
            continue;
        if (hint.group != 0 && hint.group != known->group)
            known->group = known->group == 0 ? hint.group : HINT_ANY_GROUP;
        return;
    }
    if (hint.queue == 0 || list->queue_count == HINT_WORDS_MAX) {
        list->queue_count = 0;
        hint = (struct hint){0, HINT_ANY_GROUP};
    }
    list->queues[list->queue_count++] = hint;
}

static struct wake_record event_record(const struct board_event *event)
{
    return (struct wake_record){event->key.queue, event->key.group == 0 ? WAKE_SOME_PARTITION : 0,
                                event->key.group};
}

static void hint_list_add_queue_of(struct hint_list *list, const struct board_event *event)
{
    struct wake_record record = event_record(event);
    hint_list_add(list, &record);
}

void hint_list_add_event(struct hint_list *list, const struct board_event *event)
{
    if (list->event_count < HINT_EVENTS_MAX)
        list->events[list->event_count++] = *event;
    else
        hint_list_add_queue_of(list, event);
}

static size_t event_write(const struct board_event *event, uint64_t *words)
{
    words[WORD_QUEUE] = event->key.queue;
    words[WORD_GROUP_FOLLOWS] = HINT_GROUP_FOLLOWS;
    words[WORD_GROUP] = event->key.group;
    words[WORD_EVENT_FOLLOWS] = HINT_EVENT_FOLLOWS;
    memcpy(words + WORD_PARTITION, &event->partition, sizeof event->partition);
    words[WORD_LAST] = (uint64_t)event->last;
    words[WORD_TAKER_COUNT] = event->taker_count;
    memcpy(words + WORD_TAKERS, event->takers, event->taker_count * sizeof *words);
    return WORD_TAKERS + event->taker_count;
}

/* Returns the number of its words, or 0 if they do not begin with a whole event. */
static size_t event_read(const uint64_t *words, size_t count, struct board_event *event)
{
    if (count < WORD_TAKERS || words[WORD_GROUP_FOLLOWS] != HINT_GROUP_FOLLOWS ||
        words[WORD_EVENT_FOLLOWS] != HINT_EVENT_FOLLOWS || words[WORD_GROUP] == WAKE_TURN)
        return 0;
    uint64_t takers = words[WORD_TAKER_COUNT];
    if (takers > BOARD_TAKERS_MAX || takers > count - WORD_TAKERS)
        return 0;
    event->key = (struct board_key){words[WORD_QUEUE], words[WORD_GROUP]};
    memcpy(&event->partition, words + WORD_PARTITION, sizeof event->partition);
    event->last = (int64_t)words[WORD_LAST];
    event->taker_count = takers;
    memcpy(event->takers, words + WORD_TAKERS, takers * sizeof *words);
    return WORD_TAKERS + takers;
}

/* Every queue is sent. Events and groups are sent while there is room. */
size_t hint_list_take(struct hint_list *list, struct shm *shm, uint64_t words[HINT_WORDS_MAX])
{
    size_t n = 0, event_words = 0;
    for (size_t i = 0; i < list->event_count; i++) {
        if (list->events[i].key.group == 0)
            board_find_takers(shm, &list->events[i]);
        event_words += WORD_TAKERS + list->events[i].taker_count;
    }
    while (list->event_count > 0 && event_words + list->queue_count > HINT_WORDS_MAX) {
        const struct board_event *event = &list->events[--list->event_count];
        event_words -= WORD_TAKERS + event->taker_count;
        hint_list_add_queue_of(list, event);
    }
    size_t spare = HINT_WORDS_MAX - list->queue_count - event_words;
    for (size_t i = 0; i < list->queue_count; i++) {
        words[n++] = list->queues[i].queue;
        if (list->queues[i].group == HINT_ANY_GROUP || spare < 2)
            continue;
        words[n++] = HINT_GROUP_FOLLOWS;
        words[n++] = list->queues[i].group;
        spare -= 2;
    }
    for (size_t i = 0; i < list->event_count; i++)
        n += event_write(&list->events[i], words + n);
    list->queue_count = list->event_count = 0;
    return n;
}

size_t hint_words_enter(struct hint_list *replies, struct shm *shm, const uint64_t *words,
                        size_t count, struct wake_record *records)
{
    size_t n = 0;
    for (size_t length; count > 0; words += length, count -= length) {
        struct board_event event;
        length = event_read(words, count, &event);
        if (length > 0) {
            if (board_heard(shm, &event))
                hint_list_add_queue_of(replies, &event);
            records[n++] = event_record(&event);
            continue;
        }
        uint64_t queue = words[WORD_QUEUE];
        bool narrow = count > WORD_GROUP && words[WORD_GROUP_FOLLOWS] == HINT_GROUP_FOLLOWS;
        length = narrow ? WORD_GROUP + 1 : 1;
        board_doubt(shm, (struct board_key){queue, 0});
        records[n++] = (struct wake_record){queue, narrow ? WAKE_SOME_PARTITION : 0, 0};
        if (narrow && words[WORD_GROUP] != 0 && words[WORD_GROUP] != WAKE_TURN)
            records[n++] = (struct wake_record){queue, 0, words[WORD_GROUP]};
    }
    return n;
}
