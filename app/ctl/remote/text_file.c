/* Reads a file up to a limit, and decodes it. */
#include "ctl/remote/text_file.h"

#include "wire/text_decoder.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum { READ_BYTES = 1 << 16 };

static bool descriptor_read(int fd, int max_mib, struct buf *text, struct err *err)
{
    while (text->n <= (size_t)max_mib << 20) {
        buf_reserve(text, READ_BYTES);
        ssize_t got = read(fd, text->p + text->n, READ_BYTES);
        if (got <= 0)
            return got == 0 || err_set(err, "%s", strerror(errno));
        text->n += (size_t)got;
    }
    return err_set(err, "it has more than %d MiB", max_mib);
}

bool text_file_read(const char *path, int max_mib, struct buf *text, struct err *err)
{
    int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : STDIN_FILENO;
    if (fd < 0)
        return err_set(err, "%s", strerror(errno));
    bool done = descriptor_read(fd, max_mib, text, err);
    if (path != NULL)
        close(fd);
    if (!done)
        return false;
    text_decode(&(struct text_decoder){0}, text, 0, true);
    return slice_trim(buf_slice(text)).n > 0 || err_set(err, "it is empty");
}
