/* Writes items to the host's spool (log/spool.h). The records of one round share a write and an
 * fdatasync. A thread does both, so that a slow disk never blocks the event loop. Records that
 * arrive meanwhile form the next write. */
#include "worker/append/push_steps.h"

#include "base/logger.h"
#include "log/spool.h"
#include "log/spread.h"
#include "shm/spool_order.h"
#include "worker/core/decline.h"
#include "worker/core/queue_list.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

enum { IDLE_CLOSE_S = 1 }; /* a file is closed after so long without a write */

struct spool_batch {
    struct buf records;
    struct push_item **items;
    size_t count;
};

struct push_spool {
    struct worker *w;
    struct loop_task hand_task;
    struct loop_io done_io;
    struct spool_batch open;     /* the next write */
    struct spool_batch flying;   /* the current write */
    struct spool_batch withheld; /* without records: the items that may not be spooled */
    struct loop_task withhold_task;
    bool busy;     /* the thread has `flying` */
    int64_t stamp; /* of the last write; see shm/spool_order.h */

    pthread_t thread;
    pthread_mutex_t lock; /* guards what follows */
    pthread_cond_t work;
    bool handed, stopping;
    bool ok; /* the last write has succeeded */
    struct err why;

    struct spool_writer writer; /* only the thread uses it */
};

static void wait_for_work(struct push_spool *spool)
{
    struct timespec until;
    if (spool->writer.fd < 0) {
        (void)pthread_cond_wait(&spool->work, &spool->lock);
        return;
    }
    (void)clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += IDLE_CLOSE_S;
    if (pthread_cond_timedwait(&spool->work, &spool->lock, &until) == ETIMEDOUT && !spool->handed)
        spool_writer_close(&spool->writer);
}

static void *push_spool_thread(void *owner)
{
    struct push_spool *spool = owner;
    (void)pthread_mutex_lock(&spool->lock);
    while (!spool->stopping) {
        if (!spool->handed) {
            wait_for_work(spool);
            continue;
        }
        (void)pthread_mutex_unlock(&spool->lock);
        struct err err = {0};
        bool ok = spool_writer_append(&spool->writer, &spool->flying.records, &err);
        (void)pthread_mutex_lock(&spool->lock);
        spool->handed = false;
        spool->ok = ok;
        spool->why = err;
        uint64_t one = 1;
        (void)!write(spool->done_io.fd, &one, sizeof one);
    }
    (void)pthread_mutex_unlock(&spool->lock);
    return NULL;
}

static void push_spool_hand_over(struct loop_task *task)
{
    struct push_spool *spool = TABLE_OWNER(task, struct push_spool, hand_task);
    if (spool->busy || spool->open.count == 0)
        return;
    struct spool_batch empty = spool->flying;
    spool->flying = spool->open;
    spool->open = empty;
    spool->busy = true;
    (void)pthread_mutex_lock(&spool->lock);
    spool->handed = true;
    (void)pthread_cond_signal(&spool->work);
    (void)pthread_mutex_unlock(&spool->lock);
}

static void push_spool_settle(struct push_spool *spool, bool ok, const char *why)
{
    struct worker *w = spool->w;
    struct spool_batch *batch = &spool->flying;
    atomic_store(&w->slot.counters->spool_broken, ok ? 0 : 1);
    if (!ok)
        logger_error("push", "cannot spool %zu messages: %s", batch->count, why);
    for (size_t i = 0; ok && i < batch->count; i++)
        spool_order_mark(w->shm, batch->items[i]->queue,
                         partition_label(batch->items[i]->partition));
    push_items_settle(batch->items, batch->count,
                      ok ? (struct push_verdict){.status = PUSH_BUFFERED}
                         : (struct push_verdict){.status = PUSH_FAILED, .failure = why});
    spool->stamp = spool_order_stamp(w->shm);
    batch->count = 0;
    buf_free(&batch->records); /* one large push must not keep its memory */
}

static void push_spool_done(struct loop_io *io, uint32_t)
{
    struct push_spool *spool = TABLE_OWNER(io, struct push_spool, done_io);
    uint64_t count;
    if (read(io->fd, &count, sizeof count) != (ssize_t)sizeof count)
        return;
    (void)pthread_mutex_lock(&spool->lock);
    bool ok = spool->ok;
    struct err why = spool->why;
    (void)pthread_mutex_unlock(&spool->lock);
    push_spool_settle(spool, ok, why.text);
    spool->busy = false;
    if (spool->open.count > 0)
        loop_task_queue(spool->w->loop, &spool->hand_task);
}

static void batch_add(struct spool_batch *batch, struct push_item *item)
{
    batch->items = mem_grow(batch->items, batch->count, sizeof *batch->items);
    batch->items[batch->count++] = item;
}

/* A call may add items while this runs, so the batch may grow and move. */
static void push_spool_settle_withheld(struct loop_task *task)
{
    struct spool_batch *batch = &TABLE_OWNER(task, struct push_spool, withhold_task)->withheld;
    for (size_t i = 0; i < batch->count; i++) {
        struct push_item *item = batch->items[i];
        push_items_settle(&item, 1,
                          (struct push_verdict){.status = PUSH_FAILED,
                                                .withheld = item->withheld,
                                                .barred = !item->withheld});
    }
    batch->count = 0;
}

/* A job has no order, nor has a message whose queue chooses its partition. In an outage, an item
 * gets that partition only at the drain, so the worker's last list of such queues decides. */
static bool item_is_ordered(const struct push_item *item)
{
    const struct push_call *push = item->request;
    if (item->spread || slice_is(item->partition, JOB_PARTITION))
        return false;
    return !slice_is(item->partition, DEFAULT_PARTITION) ||
           (!push->of_task && queue_list_spread(push->w->spread_queues, item->queue) == 0);
}

static bool push_is_ordered(const struct push_call *push)
{
    for (size_t i = 0; i < push->count; i++)
        if (item_is_ordered(&push->items[i]))
            return true;
    return false;
}

static bool host_is_alone(const struct settings *settings)
{
    return spool_has_note(settings, SPOOL_HAS_LOOKED) && !spool_has_note(settings, SPOOL_HAS_PEERS);
}

const char *push_spool_bar(const struct push_call *push)
{
    const struct settings *settings = &push->w->settings;
    if (!settings->spool)
        return push->maintenance ? "push maintenance is on, and the spool is off"
                                 : "PostgreSQL cannot take the push now, and the spool is off";
    if (!worker_has_key(push->w) && queue_list_age(push->w->encrypted_queues) == LIST_UNREAD &&
        !spool_has_note(settings, SPOOL_NO_KEY))
        return "PostgreSQL cannot say which queues are encrypted, and this host has no "
               "QUEEN_ENCRYPTION_KEY to spool the push with";
    if (push->maintenance || decline_is_exhausted(push->r) || !push_is_ordered(push) ||
        host_is_alone(settings))
        return nullptr;
    return "this host cannot store the push now, and a push through another host could overtake "
           "it in the spool. Send it again, to any host";
}

void push_spool_add(struct worker *w, struct push_item *item)
{
    struct push_spool *spool = w->spool;
    const struct push_call *push = item->request;
    item->withheld = push->may_withhold && decline_is_due(w, push->r);
    if (item->withheld || !push_spool_admits(push)) {
        batch_add(&spool->withheld, item);
        loop_task_queue(w->loop, &spool->withhold_task);
        return;
    }
    struct spool_batch *batch = &spool->open;
    struct spool_record record = {.time_us = spool_order_stamp(w->shm),
                                  .message_id = item->message.id,
                                  .queue = item->queue,
                                  .partition = item->partition,
                                  .transaction_id = item->message.transaction_id,
                                  .payload = item->message.payload};
    spool_put(&batch->records, &record);
    batch_add(batch, item);
    loop_task_queue(w->loop, &spool->hand_task);
}

void push_spool_pending(const struct push_call *push)
{
    for (struct push_item *item = push->items; item < push->items + push->count; item++)
        if (item->leader == NULL && item->status == PUSH_PENDING)
            push_spool_add(push->w, item);
}

bool push_spool_is_drained(const struct worker *w)
{
    const struct push_spool *spool = w->spool;
    return !spool->busy && spool->open.count == 0 && spool_order_reached(w->shm, spool->stamp);
}

static bool spool_has_files(const char *path)
{
    DIR *dir = opendir(path);
    if (dir == NULL)
        return false;
    bool found = false;
    for (const struct dirent *entry; !found && (entry = readdir(dir)) != NULL;)
        found = fnmatch("*" SPOOL_SUFFIX, entry->d_name, 0) == 0;
    (void)closedir(dir);
    return found;
}

bool push_spool_start(struct worker *w, struct err *err)
{
    struct push_spool *spool = mem_zalloc(sizeof *spool);
    char dir[PATH_MAX];
    pthread_condattr_t attr;
    spool->w = w;
    spool->hand_task.run = push_spool_hand_over;
    spool->withhold_task.run = push_spool_settle_withheld;
    w->spool = spool;
    spool_path(&w->settings, dir, sizeof dir);
    if (!spool_writer_open(&spool->writer, dir, err))
        return false;
    spool_order_inherit(w->shm, spool_has_files(dir));
    int fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (fd < 0)
        return err_set(err, "eventfd: %s", strerror(errno));
    if (!loop_watch(w->loop, &spool->done_io, fd, EPOLLIN, push_spool_done, err))
        return false;
    (void)pthread_mutex_init(&spool->lock, NULL);
    (void)pthread_condattr_init(&attr);
    (void)pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&spool->work, &attr);
    (void)pthread_condattr_destroy(&attr);
    int rc = pthread_create(&spool->thread, NULL, push_spool_thread, spool);
    return rc == 0 || err_set(err, "spool thread: %s", strerror(rc));
}

void push_spool_stop(struct worker *w)
{
    struct push_spool *spool = w->spool;
    (void)pthread_mutex_lock(&spool->lock);
    spool->stopping = true;
    (void)pthread_cond_signal(&spool->work);
    (void)pthread_mutex_unlock(&spool->lock);
    (void)pthread_join(spool->thread, NULL);
    spool_writer_close(&spool->writer);
    loop_unwatch(w->loop, &spool->done_io);
    (void)close(spool->done_io.fd);
    loop_task_cancel(w->loop, &spool->hand_task);
    loop_task_cancel(w->loop, &spool->withhold_task);
    buf_free(&spool->open.records);
    buf_free(&spool->flying.records);
    free(spool->open.items);
    free(spool->flying.items);
    free(spool->withheld.items);
    free(spool);
    w->spool = NULL;
}
