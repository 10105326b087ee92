/* Delivers log lines. spawn-fcgi points stderr at /dev/null, so every output has a fallback. */
#include "base/logger_output.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

struct log_file {
    char path[PATH_MAX]; /* empty if unused */
    int fd;              /* -1 unless it was opened at the start */
};

static struct log_file selected_file = {.fd = -1}, fallback_file = {.fd = -1};
static struct sockaddr_un syslog_address = {.sun_family = AF_UNIX, .sun_path = _PATH_LOG};
static bool syslog_selected, stderr_discarded;

static bool line_write(int fd, const struct logger_line *line)
{
    return fd >= 0 && write(fd, line->text, line->n) == (ssize_t)line->n;
}

static int file_open(const struct log_file *file)
{
    return open(file->path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, 0640);
}

/* Opening the file for each line follows a rotation without a signal. The kept descriptor serves
 * a process that has run out of descriptors. */
static bool file_write(const struct log_file *file, const struct logger_line *line)
{
    if (file->path[0] == '\0')
        return false;
    int fd = file_open(file);
    if (fd < 0)
        return (errno == EMFILE || errno == ENFILE) && line_write(file->fd, line);
    bool written = line_write(fd, line);
    if (file->fd >= 0)
        (void)dup3(fd, file->fd, O_CLOEXEC);
    (void)close(fd);
    return written;
}

/* syslog(3) would hide a missing daemon, and a slow one would block the event loop. */
static bool syslog_write(const struct logger_entry *entry, const struct logger_line *line)
{
    static const int severities[] = {LOG_ERR, LOG_WARNING, LOG_INFO, LOG_DEBUG};
    char packet[sizeof line->text + 128];
    int n = snprintf(packet, sizeof packet, "<%d>%.64s[%d]: %.*s",
                     LOG_DAEMON | severities[entry->level], entry->program, getpid(),
                     (int)(line->n - line->prefix_n - 1), line->text + line->prefix_n);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return false;
    bool sent = sendto(fd, packet, (size_t)n, 0, (const struct sockaddr *)&syslog_address,
                       sizeof syslog_address) == n;
    (void)close(fd);
    return sent;
}

static bool stderr_is_discarded(void)
{
    struct stat own, null;
    return fstat(STDERR_FILENO, &own) != 0 ||
           (S_ISCHR(own.st_mode) && stat("/dev/null", &null) == 0 && own.st_rdev == null.st_rdev);
}

static bool output_select(const char *output, struct err *err)
{
    if (output[0] == '/' && strlen(output) < sizeof selected_file.path) {
        (void)snprintf(selected_file.path, sizeof selected_file.path, "%s", output);
        selected_file.fd = file_open(&selected_file);
        return selected_file.fd >= 0 ||
               err_set(err, "QUEEN_LOG_OUTPUT: cannot open %s: %s", output, strerror(errno));
    }
    if (strncmp(output, "syslog:/", strlen("syslog:/")) == 0) {
        const char *path = strchr(output, '/');
        if (strlen(path) >= sizeof syslog_address.sun_path)
            return err_set(err, "QUEEN_LOG_OUTPUT: a socket's path may have %zu bytes at most",
                           sizeof syslog_address.sun_path - 1);
        (void)snprintf(syslog_address.sun_path, sizeof syslog_address.sun_path, "%s", path);
        output = "syslog";
    }
    syslog_selected = strcmp(output, "syslog") == 0;
    return syslog_selected || strcmp(output, "stderr") == 0 ||
           err_set(
               err,
               "QUEEN_LOG_OUTPUT=\"%s\" is not stderr, syslog, syslog:/socket or an absolute path",
               output);
}

bool logger_output_open(const char *output, const char *run_dir, struct err *err)
{
    (void)snprintf(fallback_file.path, sizeof fallback_file.path, "%s/queen.log", run_dir);
    stderr_discarded = stderr_is_discarded();
    bool selected = output_select(output, err);
    if (stderr_discarded && selected_file.fd < 0)
        fallback_file.fd = file_open(&fallback_file);
    return selected;
}

void logger_output_write(const struct logger_entry *entry, const struct logger_line *line)
{
    if (syslog_selected ? syslog_write(entry, line) : file_write(&selected_file, line))
        return;
    if (!stderr_discarded && line_write(STDERR_FILENO, line))
        return;
    if (!file_write(&fallback_file, line))
        (void)syslog_write(entry, line);
}
