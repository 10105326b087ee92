/* Whole lines, escaping for a terminal, and writes that a slow reader cannot hold. */
#include "ctl/work/output.h"

#include "ctl/remote/terminal.h"
#include "ctl/work/deadline.h"
#include "wire/utf8.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

enum { INTERRUPT_SIGNAL = SIGURG, MILLISECOND_NS = 1000000, UTF8_LEAD_MIN = 0xc0 };
enum { LINE_MAX_BYTES = 1 << 20 }; /* a longer one is written in pieces */

static pthread_mutex_t stdout_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_mutex_t stderr_lock = PTHREAD_MUTEX_INITIALIZER;
static bool same_file; /* as after 2>&1 */

static void output_interrupt(int) {}

void output_prepare(void)
{
    struct stat out, error;
    same_file = fstat(STDOUT_FILENO, &out) == 0 && fstat(STDERR_FILENO, &error) == 0 &&
                out.st_dev == error.st_dev && out.st_ino == error.st_ino;
    sigaction(INTERRUPT_SIGNAL, &(struct sigaction){.sa_handler = output_interrupt}, NULL);
}

/* The length without a last character whose other bytes may follow. */
static size_t output_whole_length(struct slice text)
{
    for (size_t back = 1; back <= 3 && back <= text.n; back++)
        if ((uint8_t)text.p[text.n - back] >= UTF8_LEAD_MIN)
            return utf8_sequence(text.p + text.n - back, back) == 0 ? text.n - back : text.n;
    return text.n;
}

static void output_escape(struct buf *out, struct slice text)
{
    size_t start = 0;
    for (size_t at = 0; at < text.n; at++) {
        if (text.p[at] != '\n' && text.p[at] != '\t')
            continue;
        terminal_escape(out, (struct slice){text.p + start, at - start}, 0);
        buf_putc(out, text.p[at]);
        start = at + 1;
    }
    terminal_escape(out, (struct slice){text.p + start, text.n - start}, 0);
}

static void output_drop_start(struct buf *bytes, size_t count)
{
    bytes->n -= count;
    memmove(bytes->p, bytes->p + count, bytes->n);
}

void output_add(struct output *output, struct slice bytes)
{
    struct buf *begun = &output->begun;
    if (bytes.n == 0 && output->by_line && output->in_line)
        bytes = SLICE_LITERAL("\n");
    output->in_line = bytes.n > 0 && bytes.p[bytes.n - 1] != '\n';
    buf_put_slice(begun, bytes);
    if (begun->n == 0)
        return;
    bool terminal = isatty(output->fd);
    size_t length = terminal && bytes.n > 0 ? output_whole_length(buf_slice(begun)) : begun->n;
    if (output->by_line && output->in_line) {
        const char *newline = memrchr(begun->p + begun->n - bytes.n, '\n', bytes.n);
        if (newline != NULL)
            length = (size_t)(newline + 1 - begun->p);
        else if (begun->n <= LINE_MAX_BYTES)
            return;
    }
    if (terminal)
        output_escape(&output->pending, (struct slice){begun->p, length});
    else
        buf_put(&output->pending, begun->p, length);
    output_drop_start(begun, length);
}

/* A pipe never splits a write of up to PIPE_BUF bytes. That keeps the worker's own messages, which
 * take no lock, out of all shorter lines. */
static size_t output_write_length(const struct output *output)
{
    const struct buf *pending = &output->pending;
    if (!output->by_line || pending->n <= PIPE_BUF)
        return pending->n;
    const char *newline = memrchr(pending->p, '\n', PIPE_BUF);
    if (newline == NULL)
        newline = memchr(pending->p, '\n', pending->n);
    return newline != NULL ? (size_t)(newline + 1 - pending->p) : pending->n;
}

/* A timer interrupts the write. O_NONBLOCK would affect every process that shares the file, and
 * after poll() another writer may take the room. */
static void output_write(struct output *output, int ms)
{
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = INTERRUPT_SIGNAL};
    event._sigev_un._tid = gettid();
    struct timespec period = {ms / SECOND_MS, (long)(ms % SECOND_MS) * MILLISECOND_NS};
    timer_t timer;
    bool timed = timer_create(CLOCK_MONOTONIC, &event, &timer) == 0;
    if (timed)
        timer_settime(timer, 0, &(struct itimerspec){period, period}, NULL);
    ssize_t written = write(output->fd, output->pending.p, output_write_length(output));
    int error = errno;
    if (timed)
        timer_delete(timer);
    if (written >= 0)
        output_drop_start(&output->pending, (size_t)written);
    else if (error == EAGAIN)
        poll(&(struct pollfd){output->fd, POLLOUT, 0}, 1, ms);
    else if (error != EINTR)
        buf_clear(&output->pending);
}

bool output_flush(struct output *output, int ms)
{
    pthread_mutex_t *lock = output->fd == STDERR_FILENO || same_file ? &stderr_lock : &stdout_lock;
    struct timespec end = deadline_after(ms);
    uint64_t end_ms = clock_mono_ms() + (uint64_t)ms;
    if (output->pending.n > 0 && !output->locked)
        output->locked = pthread_mutex_clocklock(lock, CLOCK_MONOTONIC, &end) == 0;
    while (output->locked && output->pending.n > 0) {
        output_write(output, ms);
        if (clock_mono_ms() >= end_ms)
            break;
    }
    if (output->locked && output->pending.n == 0) {
        output->locked = false;
        pthread_mutex_unlock(lock);
    }
    return output->pending.n == 0;
}

void output_free(struct output *output)
{
    buf_free(&output->begun);
    buf_free(&output->pending);
}
