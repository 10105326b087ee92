/* The lines that wait to be printed. */
#include "ctl/work/printer.h"

#include "ctl/remote/terminal.h"

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

enum { BEHIND_BYTES = 256 * 1024 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct buf waiting[PRINTER_STREAMS];
static atomic_size_t unprinted;
static bool closing;
static pthread_t thread;

/* A pipe keeps a write of up to PIPE_BUF bytes together, so other writers split no such line. */
static void printer_write(FILE *file, struct slice lines)
{
    while (lines.n > 0) {
        const char *end = memrchr(lines.p, '\n', lines.n < PIPE_BUF ? lines.n : PIPE_BUF);
        if (end == NULL)
            end = memchr(lines.p, '\n', lines.n);
        size_t length = (size_t)(end - lines.p) + 1;
        (void)fwrite(lines.p, 1, length, file);
        (void)fflush(file);
        lines = (struct slice){end + 1, lines.n - length};
    }
}

static void *printer_run(void *)
{
    pthread_mutex_lock(&lock);
    while (!closing || unprinted > 0) {
        if (unprinted == 0)
            pthread_cond_wait(&changed, &lock);
        for (int stream = 0; stream < PRINTER_STREAMS; stream++) {
            struct buf lines = waiting[stream];
            waiting[stream] = (struct buf){0};
            pthread_mutex_unlock(&lock);
            printer_write(stream == PRINTER_OUT ? stdout : stderr, buf_slice(&lines));
            pthread_mutex_lock(&lock);
            unprinted -= lines.n;
            buf_free(&lines);
        }
    }
    pthread_mutex_unlock(&lock);
    return NULL;
}

int printer_open(void)
{
    return pthread_create(&thread, NULL, printer_run, NULL);
}

void printer_close(void)
{
    pthread_mutex_lock(&lock);
    closing = true;
    pthread_mutex_unlock(&lock);
    pthread_cond_signal(&changed);
    pthread_join(thread, NULL);
}

void printer_add(enum printer_stream stream, struct slice line)
{
    pthread_mutex_lock(&lock);
    size_t before = waiting[stream].n;
    terminal_escape(&waiting[stream], line, 0);
    buf_putc(&waiting[stream], '\n');
    unprinted += waiting[stream].n - before;
    pthread_mutex_unlock(&lock);
    pthread_cond_signal(&changed);
}

bool printer_is_behind(void)
{
    return unprinted > BEHIND_BYTES;
}
