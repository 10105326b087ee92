/* Reads and writes the small files of the run directory. */
#include "base/run_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char *run_file_path(const struct settings *s, const char *name, char path[PATH_MAX])
{
    (void)snprintf(path, PATH_MAX, "%s/%s", s->run_dir, name);
    return path;
}

bool run_file_exists(const struct settings *s, const char *name)
{
    char path[PATH_MAX];
    return access(run_file_path(s, name, path), F_OK) == 0;
}

bool run_file_write(const struct settings *s, const char *name, const char *text, struct err *err)
{
    char path[PATH_MAX], draft[PATH_MAX + 16];
    (void)snprintf(draft, sizeof draft, "%s.%d", run_file_path(s, name, path), (int)getpid());
    FILE *file = fopen(draft, "we");
    if (file != NULL) {
        bool written = fputs(text, file) != EOF;
        if (fclose(file) == 0 && written && rename(draft, path) == 0)
            return true;
    }
    int cause = errno;
    (void)unlink(draft);
    return err_set(err, "cannot write %s: %s", path, strerror(cause));
}

bool run_file_read(const struct settings *s, const char *name, char *out, size_t size)
{
    char path[PATH_MAX];
    FILE *file = fopen(run_file_path(s, name, path), "re");
    if (file == NULL)
        return false;
    bool found = fgets(out, (int)size, file) != NULL;
    (void)fclose(file);
    return found;
}

void run_file_remove(const struct settings *s, const char *name)
{
    char path[PATH_MAX];
    (void)unlink(run_file_path(s, name, path));
}
