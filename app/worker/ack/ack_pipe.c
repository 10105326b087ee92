/* The way to the flusher and back: records into the ack FIFO, verdicts from this worker's own. A
 * parked ack holds no connection and no thread. */
#include "worker/ack/ack.h"

#include "base/logger.h"
#include "log/job_id.h"
#include "shm/fifo.h"
#include "worker/ack/ack_offsets.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

enum {
    ACK_PIPE_REOPEN_MS = 100,
    ACK_FLUSHER_SILENT_MS = 3000, /* without a heartbeat: stopped, or too busy to be of use */
};

struct ack_pipe {
    struct worker *w;
    struct loop_io out; /* the ack FIFO's writing end, watched for the flusher's death only */
    int out_fd;         /* -1 = no flusher */
    uint64_t reopen_at_ms;
    struct loop_io in;    /* verdicts */
    struct table tickets; /* struct ack_group by ticket */
    uint64_t next_ticket;
    char *verdicts; /* as large as their FIFO */
    size_t verdicts_size;
};

static bool ack_ticket_equal(const struct table_node *node, const void *key)
{
    return TABLE_OWNER(node, const struct ack_group, ticket_node)->ticket == *(const uint64_t *)key;
}

static void ack_ticket_end(struct ack_pipe *pipe, struct ack_group *g)
{
    table_remove(&pipe->tickets, &g->ticket_node);
    loop_timer_cancel(pipe->w->loop, &g->timer);
}

static void ack_commit_here(struct ack_group *g)
{
    if (g->by_hash)
        ack_hash_start(g);
    else
        ack_positional_start(g);
}

/* The flusher may have committed it, or may still do so. */
static void ack_commit_again(struct ack_group *g)
{
    g->pg.unsettled = true;
    pop_piggyback_lost(&g->piggyback);
    ack_commit_here(g);
}

/* The flusher is gone or stuck: what it had not answered may be committed or not. This worker's
 * own statements answer a repeat as they answered the first try, so it asks for every open ticket
 * itself. */
static void ack_pipe_lost(struct ack_pipe *pipe)
{
    loop_unwatch(pipe->w->loop, &pipe->out);
    (void)close(pipe->out_fd);
    pipe->out_fd = -1;
    pipe->reopen_at_ms = loop_now_ms(pipe->w->loop) + ACK_PIPE_REOPEN_MS;
    size_t open = pipe->tickets.count;
    if (open > 0)
        logger_warn("ack-fusion", "flusher gone or stuck with %zu acks open: committing them here",
                    open);
    for (size_t i = 0; i < pipe->tickets.bucket_count; i++) {
        while (pipe->tickets.buckets[i] != NULL) {
            struct ack_group *g =
                TABLE_OWNER(pipe->tickets.buckets[i], struct ack_group, ticket_node);
            ack_ticket_end(pipe, g);
            ack_commit_again(g);
        }
    }
}

static void ack_pipe_error(struct loop_io *io, uint32_t events)
{
    if (events & (EPOLLERR | EPOLLHUP))
        ack_pipe_lost(TABLE_OWNER(io, struct ack_pipe, out));
}

static bool ack_pipe_open(struct ack_pipe *pipe)
{
    struct err err;
    char path[PATH_MAX];
    if (pipe->out_fd >= 0)
        return true;
    /* A flusher with other shared memory than ours does not know whom to answer. */
    if (loop_now_ms(pipe->w->loop) < pipe->reopen_at_ms ||
        slot_flusher_silence_ms(pipe->w->shm) > ACK_FLUSHER_SILENT_MS ||
        shm_is_removed(pipe->w->shm))
        return false;
    pipe->reopen_at_ms = loop_now_ms(pipe->w->loop) + ACK_PIPE_REOPEN_MS;
    fifo_path_ack(pipe->w->settings.run_dir, path, sizeof path);
    pipe->out_fd = fifo_open_writer(path);
    if (pipe->out_fd < 0)
        return false;
    if (!loop_watch(pipe->w->loop, &pipe->out, pipe->out_fd, 0, ack_pipe_error, &err)) {
        logger_error("ack-fusion", "%s", err.text);
        (void)close(pipe->out_fd);
        pipe->out_fd = -1;
        return false;
    }
    return true;
}

void ack_pipe_check(struct worker *w)
{
    if (w->ack->out_fd >= 0 && slot_flusher_silence_ms(w->shm) > ACK_FLUSHER_SILENT_MS)
        ack_pipe_lost(w->ack);
}

static void ack_ticket_late(struct loop_timer *timer)
{
    struct ack_group *g = TABLE_OWNER(timer, struct ack_group, timer);
    ack_ticket_end(g->call->w->ack, g);
    ack_commit_again(g);
}

static char *ack_record_put_item(char *at, const struct ack_item *item)
{
    struct job_mark mark = {.offset = item->offset};
    static_assert(sizeof mark == TXN_HASH_SIZE, "a mark takes the place of a hash");
    if (!item->group->jobs)
        return mempcpy(at, item->hash.bytes, TXN_HASH_SIZE);
    memcpy(mark.hash, item->hash.bytes, sizeof mark.hash);
    return mempcpy(at, &mark, sizeof mark);
}

/* False if it is too large, or cannot describe the offsets. */
static bool ack_record_write(const struct ack_group *g, char message[ACK_RECORD_MAX],
                             size_t *length)
{
    const struct worker *w = g->call->w;
    const struct pop_call *next = g->piggyback.call;
    struct slice group = g->call->consumer_group;
    struct slice scope = g->by_hash ? g->pg.job.scope : (struct slice){0};
    struct slice queue = next != NULL ? next->attempt.target.queue : (struct slice){0};
    size_t hashes = g->by_hash ? g->count : 0;
    *length = sizeof(struct ack_record) + group.n + scope.n + hashes * TXN_HASH_SIZE + queue.n;
    if (*length > ACK_RECORD_MAX)
        return false;
    struct ack_record record = {.length = (uint32_t)*length,
                                .worker_slot = w->slot.index,
                                .worker_generation = w->slot.generation,
                                .message_count = g->part.count,
                                .ticket = g->ticket,
                                .batch_end = g->part.upto,
                                .partition_id = g->partition_id,
                                .lease_id = g->lease_id,
                                .acked_before = g->part.before,
                                .group_length = (uint16_t)group.n,
                                .scope_length = (uint16_t)scope.n,
                                .hashes_length = (uint16_t)(hashes * TXN_HASH_SIZE),
                                .queue_length = (uint16_t)queue.n};
    if (g->by_hash && !ack_offsets_describe(g->items, g->count, &record))
        return false;
    if (g->jobs)
        record.partition_id = job_id_make(&g->partition_id, 0);
    if (next != NULL) {
        record.next_lease_id = next->lease_id;
        record.next_seconds = next->attempt.target.lease_seconds;
    }
    char *at = mempcpy(message, &record, sizeof record);
    at = mempcpy(at, group.p, group.n);
    if (scope.n > 0)
        at = mempcpy(at, scope.p, scope.n);
    for (size_t i = 0; i < hashes; i++)
        at = ack_record_put_item(at, g->items[i]);
    if (queue.n > 0)
        memcpy(at, queue.p, queue.n);
    return true;
}

/* Only a request with one group of acks can lease to its `next` in the same statement. */
static void ack_offer_next(struct ack_group *g)
{
    const struct ack_call *ack = g->call;
    if (g->single && ack->next_pop != NULL && ack->groups->next == NULL)
        pop_piggyback_offer(&g->piggyback, ack->next_pop, g->queue, ack->consumer_group,
                            &g->partition_id, g->part.upto + 1);
}

/* A group that starts late in a large call must not make the call outlast its deadline. */
static uint64_t ack_verdict_deadline_ms(const struct ack_group *g)
{
    const struct worker *w = g->call->w;
    uint64_t at_ms = loop_now_ms(w->loop) + (uint64_t)w->settings.ack_verdict_timeout_ms;
    bool waits_longer = w->settings.ack_verdict_timeout_ms >= w->settings.request_timeout_ms;
    return waits_longer || at_ms < g->pg.job.deadline_ms ? at_ms : g->pg.job.deadline_ms;
}

bool ack_pipe_send(struct ack_group *g)
{
    struct worker *w = g->call->w;
    struct ack_pipe *pipe = w->ack;
    char message[ACK_RECORD_MAX];
    size_t length;
    if (!ack_pipe_open(pipe))
        return false;
    ack_offer_next(g);
    g->ticket = ++pipe->next_ticket;
    enum fifo_result result = ack_record_write(g, message, &length)
                                  ? fifo_write(pipe->out_fd, message, length)
                                  : FIFO_FULL;
    if (result != FIFO_DONE) {
        pop_piggyback_end(&g->piggyback, (struct slice){0});
        if (result == FIFO_GONE)
            ack_pipe_lost(pipe);
        return false;
    }
    table_insert(&pipe->tickets, &g->ticket_node, g->ticket);
    g->timer.fire = ack_ticket_late;
    loop_timer_set(w->loop, &g->timer, ack_verdict_deadline_ms(g));
    WORKER_COUNT(w, ack_fused, g->whole);
    return true;
}

static void ack_verdict(struct ack_pipe *pipe, const struct verdict_record *v, struct slice grant)
{
    struct table_node *node = v->worker_generation != pipe->w->slot.generation
                                  ? NULL
                                  : table_find(&pipe->tickets, v->ticket, &v->ticket);
    if (node == NULL) {
        WORKER_COUNT(pipe->w, ack_verdicts_late, 1);
        return;
    }
    struct ack_group *g = TABLE_OWNER(node, struct ack_group, ticket_node);
    ack_ticket_end(pipe, g);
    if (grant.n > 0) {
        ack_group_granted(g, grant);
        return;
    }
    if (v->verdict != ACK_UNKNOWN)
        pop_piggyback_end(&g->piggyback, grant);
    switch ((enum ack_verdict)v->verdict) {
    case ACK_COMMITTED:
    case ACK_ADVANCED:
        if (g->by_hash) {
            g->queue = v->queue;
            g->releases = v->verdict == ACK_COMMITTED;
        }
        ack_group_committed(g, g->releases);
        break;
    case ACK_REJECTED:
        WORKER_COUNT(pipe->w, ack_rejected, !g->by_hash);
        ack_hash_start(g);
        break;
    case ACK_FLUSH_ERROR:
        if (g->by_hash)
            ack_hash_start(g);
        else
            ack_group_fail(g, ACK_FLUSH_FAILED);
        break;
    case ACK_NOT_TRIED:
        ack_commit_here(g);
        break;
    case ACK_UNKNOWN:
        ack_commit_again(g);
        break;
    }
}

/* Each read empties the FIFO, so it ends with a whole record, and so does a worker that dies. */
static void ack_pipe_read(struct loop_io *io, uint32_t)
{
    struct ack_pipe *pipe = TABLE_OWNER(io, struct ack_pipe, in);
    struct verdict_record v;
    ssize_t n = read(io->fd, pipe->verdicts, pipe->verdicts_size);
    for (ssize_t at = 0; at + (ssize_t)sizeof v <= n; at += (ssize_t)sizeof v + v.grant_length) {
        memcpy(&v, pipe->verdicts + at, sizeof v);
        if (at + (ssize_t)sizeof v + v.grant_length > n)
            die("a verdict ends within its grant");
        ack_verdict(pipe, &v, (struct slice){pipe->verdicts + at + sizeof v, v.grant_length});
    }
}

bool ack_pipe_start(struct worker *w, struct err *err)
{
    struct ack_pipe *pipe = mem_zalloc(sizeof *pipe);
    char path[PATH_MAX];
    pipe->w = w;
    pipe->out_fd = -1;
    pipe->tickets.equal = ack_ticket_equal;
    w->ack = pipe;
    fifo_path_verdict(w->settings.run_dir, w->slot.index, path, sizeof path);
    int fd = fifo_open_reader(path, err);
    if (fd < 0)
        return false;
    int size = fcntl(fd, F_GETPIPE_SZ);
    if (size < 0)
        return err_set(err, "size of %s: %s", path, strerror(errno));
    pipe->verdicts_size = (size_t)size;
    pipe->verdicts = mem_alloc(pipe->verdicts_size);
    return loop_watch(w->loop, &pipe->in, fd, EPOLLIN, ack_pipe_read, err);
}

void ack_pipe_stop(struct worker *w)
{
    struct ack_pipe *pipe = w->ack;
    if (pipe->out_fd >= 0) {
        loop_unwatch(w->loop, &pipe->out);
        (void)close(pipe->out_fd);
    }
    loop_unwatch(w->loop, &pipe->in);
    (void)close(pipe->in.fd);
    table_free(&pipe->tickets);
    free(pipe->verdicts);
    free(pipe);
    w->ack = NULL;
}
