/* Wake-ups between workers, over one FIFO per worker; and one for the keeper, while other hosts
 * want to hear them or a queue has readers. */
#include "worker/wait/wake.h"

#include "base/clock.h"
#include "shm/board_hosts.h"
#include "shm/fifo.h"
#include "shm/maintenance.h"
#include "shm/sources.h"
#include "worker/core/queue_list.h"
#include "worker/wait/waiters.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    WAKE_COALESCE_MS = 5,
    WAKE_PENDING_MAX = 256, /* more distinct records than this in 5 ms become one "every queue" */
    WAKE_WRITE_MAX = PIPE_BUF / sizeof(struct wake_record),
    WAKE_DETAILED_MAX = 32, /* records; under more load, other hosts ask PostgreSQL instead */
};

struct wake_list {
    struct wake_record records[WAKE_PENDING_MAX];
    size_t count;
};

struct wake_out {
    struct worker *w;
    struct wake_callbacks on;
    struct loop_io in;
    struct loop_task flush_task;
    struct loop_timer flush_timer;
    uint64_t flushed_at_ms;
    struct wake_list for_workers, for_hosts;
    int *writers; /* by slot; -1 = not open */
    bool *lost;   /* by slot: its FIFO was full, so it is told to look at everything */
};

/* Records are written several at a time; a reader may see a run of them. */
static void wake_read(struct loop_io *io, uint32_t)
{
    struct wake_out *wake = TABLE_OWNER(io, struct wake_out, in);
    struct wake_record records[WAKE_WRITE_MAX];
    ssize_t n = read(io->fd, records, sizeof records);
    if (n <= 0)
        return;
    size_t count = (size_t)n / sizeof *records;
    WORKER_COUNT(wake->w, wakes_received, count);
    for (size_t i = 0; i < count; i++)
        if (records[i].group == WAKE_TURN)
            wake->on.turn(wake->w);
        else if (records[i].group == WAKE_LISTS)
            queue_lists_refresh(wake->w);
        else
            waiters_wake(wake->w, records[i].queue, records[i].partition, records[i].group);
    /* The switch was set before the wake-up was sent. */
    if (maintenance_is_on(wake->w->shm, MAINTENANCE_POP))
        wake->on.paused(wake->w);
}

/* What a full FIFO did not take becomes one record for every queue, as soon as there is room. */
static void wake_write_lost(struct wake_out *wake, uint32_t slot)
{
    const struct wake_record everything = {0};
    if (fifo_write(wake->writers[slot], &everything, sizeof everything) == FIFO_FULL)
        loop_timer_set(wake->w->loop, &wake->flush_timer,
                       loop_now_ms(wake->w->loop) + WAKE_COALESCE_MS);
    else
        wake->lost[slot] = false; /* told, or gone: its successor looks when it starts to park */
}

static bool wake_open(struct wake_out *wake, uint32_t slot)
{
    char path[PATH_MAX];
    if (wake->writers[slot] < 0) {
        fifo_path_wake(wake->w->settings.run_dir, slot, path, sizeof path);
        wake->writers[slot] = fifo_open_writer(path);
    }
    return wake->writers[slot] >= 0;
}

static void wake_write(struct wake_out *wake, uint32_t slot, const struct wake_list *list)
{
    int *fd = &wake->writers[slot];
    if (*fd >= 0 && wake->lost[slot]) {
        wake_write_lost(wake, slot);
        return;
    }
    for (size_t at = 0; at < list->count;) {
        size_t count = list->count - at;
        if (count > WAKE_WRITE_MAX)
            count = WAKE_WRITE_MAX;
        if (!wake_open(wake, slot))
            return;
        switch (fifo_write(*fd, list->records + at, count * sizeof *list->records)) {
        case FIFO_DONE:
            WORKER_COUNT(wake->w, wakes_sent, count);
            at += count;
            break;
        case FIFO_FULL:
            wake->lost[slot] = true;
            wake_write_lost(wake, slot);
            return;
        case FIFO_GONE:
            (void)close(*fd);
            *fd = -1;
            return; /* its successor looks at everything when it starts to park */
        }
    }
}

void wake_turn(struct worker *w, uint64_t slots)
{
    const struct wake_record record = {.group = WAKE_TURN};
    struct wake_out *wake = w->wake;
    for (uint32_t slot = 0; slots != 0 && slot < (uint32_t)w->settings.worker_slots; slot++) {
        if ((slots >> slot % 64 & 1) == 0 || slot == w->slot.index ||
            slot_generation(w->shm, slot) == 0 || !wake_open(wake, slot))
            continue;
        /* One that does not hear of it looks again by itself. */
        if (fifo_write(wake->writers[slot], &record, sizeof record) == FIFO_GONE) {
            (void)close(wake->writers[slot]);
            wake->writers[slot] = -1;
        }
    }
}

void wake_lists(struct worker *w)
{
    const struct wake_list list = {.records = {{WAKE_LISTS, 0, WAKE_LISTS}}, .count = 1};
    uint32_t slots[SLOT_MOST_WORKERS];
    size_t count = slot_workers(w->shm, &w->slot, slots, SLOT_MOST_WORKERS);
    for (size_t i = 0; i < count; i++)
        wake_write(w->wake, slots[i], &list);
    queue_lists_refresh(w);
}

void wake_readers(struct worker *w)
{
    static const struct wake_list list = {.records = {{WAKE_READERS, 0, WAKE_READERS}}, .count = 1};
    wake_write(w->wake, slot_keeper(w->shm), &list);
}

static void wake_flush(struct wake_out *wake)
{
    loop_timer_cancel(wake->w->loop, &wake->flush_timer);
    uint32_t others[SLOT_MOST_WORKERS];
    size_t count = slot_workers(wake->w->shm, &wake->w->slot, others, SLOT_MOST_WORKERS);
    for (size_t i = 0; i < count; i++)
        if (slot_parked(wake->w->shm, others[i]) > 0 || board_keeps_labels(wake->w->shm))
            wake_write(wake, others[i], &wake->for_workers);
    if (slot_hosts_listen(wake->w->shm))
        wake_write(wake, slot_keeper(wake->w->shm), &wake->for_hosts);
    if (sources_woken(wake->w->shm, wake->for_workers.records, wake->for_workers.count))
        wake_readers(wake->w);
    wake->for_workers.count = wake->for_hosts.count = 0;
    wake->flushed_at_ms = loop_now_ms(wake->w->loop);
}

static void wake_flush_task(struct loop_task *task)
{
    struct wake_out *wake = TABLE_OWNER(task, struct wake_out, flush_task);
    uint64_t next = wake->flushed_at_ms + WAKE_COALESCE_MS;
    if (loop_now_ms(wake->w->loop) >= next)
        wake_flush(wake);
    else if (!loop_timer_armed(&wake->flush_timer))
        loop_timer_set(wake->w->loop, &wake->flush_timer, next);
}

static void wake_flush_timer(struct loop_timer *timer)
{
    wake_flush(TABLE_OWNER(timer, struct wake_out, flush_timer));
}

static void wake_add(struct wake_list *list, struct wake_record record)
{
    for (size_t i = 0; i < list->count; i++)
        if (memcmp(&list->records[i], &record, sizeof record) == 0)
            return;
    if (list->count == WAKE_PENDING_MAX) {
        list->count = 0;
        record = (struct wake_record){0};
    }
    list->records[list->count++] = record;
}

/* detail: for the ready boards of other hosts, or NULL. */
static void wake_tell(struct worker *w, struct wake_record record, const struct wake_detail *detail)
{
    struct wake_list *hosts = &w->wake->for_hosts;
    waiters_wake(w, record.queue, record.partition, record.group);
    wake_add(&w->wake->for_workers, record);
    loop_task_queue(w->loop, &w->wake->flush_task);
    if (!slot_hosts_listen(w->shm))
        return;
    if (detail == NULL || hosts->count >= WAKE_DETAILED_MAX) {
        wake_add(hosts, record);
        return;
    }
    record.partition = WAKE_DETAIL_FOLLOWS;
    hosts->records[hosts->count++] = record;
    memcpy(&hosts->records[hosts->count++], detail, sizeof *detail);
}

void wake_send(struct worker *w, uint64_t queue, uint64_t partition, uint64_t group)
{
    board_doubt(w->shm, (struct board_key){queue, group});
    wake_tell(w, (struct wake_record){queue, partition, group}, NULL);
}

void wake_pushed(struct worker *w, struct slice queue, struct slice partition,
                 const struct uuid *partition_id, int64_t base, size_t count)
{
    int64_t last = base + (int64_t)count - 1;
    uint64_t hash = table_hash(queue, (struct slice){0});
    board_pushed(w->shm, hash, partition_id, last, count);
    wake_tell(w, (struct wake_record){hash, table_hash(partition, (struct slice){0}), 0},
              &(struct wake_detail){*partition_id, last});
}

void wake_ready(struct worker *w, struct board_key key)
{
    wake_tell(w, (struct wake_record){key.queue, 0, key.group}, NULL);
}

void wake_untaken(struct worker *w, struct board_key key)
{
    if (!slot_hosts_listen(w->shm))
        return;
    wake_add(&w->wake->for_hosts, (struct wake_record){key.queue, 0, key.group});
    loop_task_queue(w->loop, &w->wake->flush_task);
}

void wake_released(struct worker *w, uint64_t queue, struct slice group,
                   const struct uuid *partition_id, bool again)
{
    struct board_key key = {queue, table_hash(group, (struct slice){0})};
    if (queue == 0) {
        wake_send(w, 0, 0, key.group);
        return;
    }
    bool hosts = slot_hosts_listen(w->shm);
    struct wake_detail end = {*partition_id,
                              hosts ? board_lease_end(w->shm, key, partition_id) : -1};
    if (board_released(w->shm, key, partition_id, again))
        wake_ready(w, key);
    else if (hosts)
        wake_tell(w, (struct wake_record){queue, 0, key.group}, &end);
}

bool wake_start(struct worker *w, struct wake_callbacks on, struct err *err)
{
    struct wake_out *wake = mem_zalloc(sizeof *wake);
    wake->w = w;
    wake->on = on;
    wake->flush_task.run = wake_flush_task;
    wake->flush_timer.fire = wake_flush_timer;
    size_t slots = (size_t)slot_keeper(w->shm) + 1;
    wake->lost = mem_zalloc(slots * sizeof *wake->lost);
    wake->writers = mem_alloc(slots * sizeof *wake->writers);
    for (size_t i = 0; i < slots; i++)
        wake->writers[i] = -1;
    w->wake = wake;
    char path[PATH_MAX];
    fifo_path_wake(w->settings.run_dir, w->slot.index, path, sizeof path);
    int fd = fifo_open_reader(path, err);
    return fd >= 0 && loop_watch(w->loop, &wake->in, fd, EPOLLIN, wake_read, err);
}

void wake_stop(struct worker *w)
{
    struct wake_out *wake = w->wake;
    wake_flush(wake);
    loop_unwatch(w->loop, &wake->in);
    (void)close(wake->in.fd);
    for (size_t i = 0; i <= slot_keeper(w->shm); i++)
        if (wake->writers[i] >= 0)
            (void)close(wake->writers[i]);
    free(wake->writers);
    free(wake->lost);
    free(wake);
    w->wake = NULL;
}
