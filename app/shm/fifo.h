/* FIFOs between the processes of one host, and the records on them. Every record is shorter than
 * PIPE_BUF, so a write is atomic (pipe(7)). Paths are under the run directory, mode 0600/0660.
 * An upgrade by reload mixes processes of two releases on them, so a record keeps its size. */
#ifndef SHM_FIFO_H
#define SHM_FIFO_H

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "base/uuid.h"

#include <limits.h>
#include <stdint.h>

/* Worker to flusher: advance one cursor. Followed by group_length bytes of group name.
 * The scope and the hashes of an ack by hash follow the group. If it names offsets, they are
 * consecutive: batch_end is the last and message_count their number. Otherwise both are 0.
 * An ack of jobs has the id of any job of their partition, and a struct job_mark for each hash.
 * If a pop is to get the next lease, the name of its queue follows instead. */
struct ack_record {
    uint32_t length; /* of the whole record, this header included */
    uint32_t worker_slot;
    uint32_t worker_generation;
    uint32_t message_count;
    uint64_t ticket;   /* the worker's; echoed in the verdict */
    int64_t batch_end; /* the last offset that it completes */
    struct uuid partition_id;
    struct uuid lease_id;
    struct uuid next_lease_id;
    int32_t next_seconds;
    uint32_t acked_before; /* messages of the batch that earlier acks have completed */
    uint16_t group_length; /* 0..512 */
    uint16_t scope_length;
    uint16_t hashes_length; /* bytes; 0 = a positional ack */
    uint16_t queue_length;  /* 0 = no pop follows */
};
#define ACK_RECORD_MAX PIPE_BUF

enum ack_verdict {
    ACK_COMMITTED = 1, /* the cursor is durable; by hash: and the lease released */
    ACK_REJECTED, /* PostgreSQL refused this row (stale lease, beyond batch): take the hash path */
    ACK_FLUSH_ERROR, /* the whole flush failed and nothing was committed */
    ACK_UNKNOWN,   /* the connection broke after the commit was sent and it could not be settled */
    ACK_NOT_TRIED, /* nothing happened: rows are locked, or the flusher's time was up */
    ACK_ADVANCED,  /* by hash: the cursor is durable, and the lease still holds messages */
};

/* Flusher to worker. Followed by a grant if the next lease was made: the columns of
 * log_ack_lease_v1 after its ordinal, each as grant_put() writes it. */
struct verdict_record {
    uint64_t ticket;
    uint32_t worker_generation;
    uint16_t verdict; /* enum ack_verdict */
    uint16_t grant_length;
    uint64_t queue; /* ACK_COMMITTED by hash: as in struct wake_record; otherwise 0 */
};

/* For a grant's partition name and blob. The rest of a record is smaller than what is left. */
enum { GRANT_MOST_BYTES = PIPE_BUF - 128 };

void grant_put(struct buf *grant, struct slice column);
/* Takes the next column. */
struct slice grant_take(struct slice *grant);

/* Any process to a worker, or a worker to the keeper: look again, there may be work. Hashes are
 * table_hash(). */
struct wake_record {
    uint64_t queue;     /* table_hash(queue name, ""); 0 = every queue */
    uint64_t partition; /* table_hash(partition name, ""); 0 = any of the queue */
    uint64_t group;     /* table_hash(group, ""); 0 = every group; WAKE_TURN */
};
/* To a worker that waits for its turn to push (turn.h); not about pops. */
#define WAKE_TURN UINT64_MAX
/* In place of the group too: the worker reads its lists of queues now. */
#define WAKE_LISTS (UINT64_MAX - 1)
/* To the keeper, in place of the group: a source of a reading queue may have work (sources.h). */
#define WAKE_READERS (UINT64_MAX - 2)
/* In place of the partition that messages were stored in, if that is not known. */
#define WAKE_SOME_PARTITION UINT64_MAX

/* To the keeper, in place of the partition: the next record of the same write is a wake_detail.
 * Together they are a struct board_event. */
#define WAKE_DETAIL_FOLLOWS (UINT64_MAX - 1)
struct wake_detail {
    struct uuid partition;
    int64_t last;
};
static_assert(sizeof(struct wake_detail) == sizeof(struct wake_record), "it takes one's place");

/* A record with a partition and no group tells only of new messages. */
static inline bool wake_is_push(uint64_t partition, uint64_t group)
{
    return partition != 0 && group == 0;
}

/* Whether a record's partition may be this one. */
static inline bool wake_covers(uint64_t named, uint64_t partition)
{
    return named == 0 || named == WAKE_SOME_PARTITION || named == partition;
}

/* Worker to keeper: a timer is due then. */
struct timer_record {
    uint64_t due_ms; /* clock_mono_ms(); odd if the timer is paced */
};

/* As due_ms: a request waits for the outbox. */
enum { TIMER_RECORD_OUTBOX = 0 };

/* paced: it is a delayed push, which may wait for others (keeper/pace.h). The time is rounded up.
 */
static inline struct timer_record timer_record_of(uint64_t due_ms, bool paced)
{
    return (struct timer_record){due_ms + ((due_ms & 1) != paced)};
}

static inline bool timer_record_is_paced(struct timer_record record)
{
    return (record.due_ms & 1) != 0;
}

/* "<run_dir>/timers.fifo" */
void fifo_path_timers(const char *run_dir, char *out, size_t size);
/* "<run_dir>/ack.fifo", "<run_dir>/verdict.<slot>.fifo", "<run_dir>/wake.<slot>.fifo" */
void fifo_path_ack(const char *run_dir, char *out, size_t size);
void fifo_path_verdict(const char *run_dir, uint32_t slot, char *out, size_t size);
void fifo_path_wake(const char *run_dir, uint32_t slot, char *out, size_t size);

/* Makes the FIFO if needed (0600) and opens the reading end, non-blocking. The descriptor is
 * opened O_RDWR so that the last writer's close is no end of file; what an earlier reader left in
 * the FIFO is read by this one. -1 with err. */
[[nodiscard]] int fifo_open_reader(const char *path, struct err *err);

/* Whether the name of a FIFO that this process reads is gone: no writer that comes later finds it.
 */
bool fifo_is_removed(void);

/* Opens the writing end, O_WRONLY|O_NONBLOCK: -1 (no err text needed) when nobody reads. */
int fifo_open_writer(const char *path);

enum fifo_result { FIFO_DONE, FIFO_FULL, FIFO_GONE };
/* One atomic write of at most PIPE_BUF bytes; the process ignores SIGPIPE. FIFO_GONE: no reader any
 * more; close and reopen. */
[[nodiscard]] enum fifo_result fifo_write(int fd, const void *record, size_t n);

#endif
