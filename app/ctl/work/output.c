/* Escaping for a terminal, and writes that a slow reader cannot hold. */
#include "ctl/work/output.h"

#include "ctl/remote/terminal.h"
#include "ctl/work/deadline.h"
#include "wire/utf8.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

enum { INTERRUPT_SIGNAL = SIGURG, MILLISECOND_NS = 1000000, UTF8_LEAD_MIN = 0xc0 };

static void output_interrupt(int number)
{
    (void)number;
}

void output_prepare(void)
{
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
    buf_put_slice(isatty(output->fd) ? &output->begun : &output->pending, bytes);
    if (output->begun.n == 0)
        return;
    size_t length = bytes.n > 0 ? output_whole_length(buf_slice(&output->begun)) : output->begun.n;
    output_escape(&output->pending, (struct slice){output->begun.p, length});
    output_drop_start(&output->begun, length);
}

/* A timer interrupts the write. O_NONBLOCK would affect every process that shares the file, and
 * after poll() another writer may take the room. */
bool output_flush(struct output *output, int ms)
{
    if (output->pending.n == 0)
        return true;
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = INTERRUPT_SIGNAL};
    event._sigev_un._tid = gettid();
    struct timespec period = {ms / SECOND_MS, (long)(ms % SECOND_MS) * MILLISECOND_NS};
    timer_t timer;
    bool timed = timer_create(CLOCK_MONOTONIC, &event, &timer) == 0;
    if (timed)
        timer_settime(timer, 0, &(struct itimerspec){period, period}, NULL);
    ssize_t written = write(output->fd, output->pending.p, output->pending.n);
    int error = errno;
    if (timed)
        timer_delete(timer);
    if (written >= 0)
        output_drop_start(&output->pending, (size_t)written);
    else if (error == EAGAIN)
        poll(&(struct pollfd){output->fd, POLLOUT, 0}, 1, ms);
    else if (error != EINTR)
        buf_clear(&output->pending);
    return output->pending.n == 0;
}

void output_free(struct output *output)
{
    buf_free(&output->begun);
    buf_free(&output->pending);
}
