/* execve() gives the same errno for a script and for its interpreter, so the #! line is read. */
#include "ctl/work/program.h"

#include "base/settings_syntax.h"
#include "ctl/work/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

struct first_line {
    char text[256];                     /* as much as the kernel reads */
    const char *interpreter, *argument; /* in the text, or NULL */
    bool more;                          /* further words follow */
};

static int program_check_file(int directory, const char *path)
{
    struct stat file;
    if (fstatat(directory, path, &file, 0) != 0 || faccessat(directory, path, X_OK, 0) != 0)
        return errno;
    return S_ISREG(file.st_mode) ? 0 : S_ISDIR(file.st_mode) ? EISDIR : EACCES;
}

/* `path` becomes a C string. */
static int program_locate(int directory, const char *name, struct buf *path)
{
    if (strchr(name, '/') != NULL) {
        buf_put(path, name, strlen(name) + 1);
        return program_check_file(directory, name);
    }
    int error = ENOENT;
    const char *folder = getenv("PATH");
    if (folder == NULL)
        folder = "/bin:/usr/bin";
    do {
        int length = (int)strcspn(folder, ":");
        buf_clear(path);
        buf_printf(path, "%.*s%s%s%c", length, folder, length > 0 ? "/" : "", name, '\0');
        int found = program_check_file(directory, path->p);
        if (found == 0 || found == EACCES)
            error = found;
        folder += length;
    } while (error != 0 && *folder++ != '\0');
    return error;
}

static const char *program_hint(const struct program *program, const char *name, int error)
{
    if (error == EACCES)
        return " (it must be executable for this user: see chmod +x)";
    if (error != ENOENT)
        return "";
    if (faccessat(program->directory, name, F_OK, 0) == 0)
        return " (a file in the working directory needs ./ before its name)";
    return strchr(name, ' ') != NULL ? " (give its arguments as separate words, or use sh -c)" : "";
}

bool program_open(struct program *program, const char *name, struct err *err)
{
    *program = (struct program){0};
    if (!directory_open(&program->directory, err))
        return false;
    int error = program_locate(program->directory, name, &program->path);
    return error == 0 || err_set(err, "%s%s", strerror(error), program_hint(program, name, error));
}

static void program_read_line(const struct program *program, struct first_line *line)
{
    *line = (struct first_line){0};
    int fd = openat(program->directory, program->path.p, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    if (read(fd, line->text, sizeof line->text - 1) > 2 && strncmp(line->text, "#!", 2) == 0) {
        char *rest;
        line->text[strcspn(line->text, "\n")] = '\0';
        line->interpreter = strtok_r(line->text + 2, " \t", &rest);
        line->argument = strtok_r(NULL, " \t", &rest);
        line->more = strtok_r(NULL, " \t", &rest) != NULL;
    }
    close(fd);
}

static bool interpreter_explain(const char *name, int error, struct err *err)
{
    if (strchr(name, '\r') != NULL)
        return err_set(err, "its #! line ends in CRLF (save the file with Unix line ends)");
    return err_set(err, "its interpreter %s: %s", name, strerror(error));
}

bool program_check_env(const struct program *program, struct err *err)
{
    struct first_line line;
    program_read_line(program, &line);
    if (line.argument == NULL || strcmp(basename(line.interpreter), "env") != 0 ||
        *line.argument == '-' || strchr(line.argument, '=') != NULL)
        return true;
    if (line.more)
        return err_set(err, "its #! line needs env -S to give arguments to %s", line.argument);
    struct buf path = {0};
    int error = program_locate(program->directory, line.argument, &path);
    buf_free(&path);
    return error == 0 || interpreter_explain(line.argument, error, err);
}

bool program_explain(const struct program *program, int error, struct err *err)
{
    struct first_line line;
    const char *hint = "";
    program_read_line(program, &line);
    if (line.interpreter != NULL && (error == ENOENT || error == EACCES || error == ENOEXEC))
        return interpreter_explain(line.interpreter, error, err);
    if (strncmp(line.text, "\177ELF", 4) == 0 && (error == ENOENT || error == ENOEXEC))
        hint = " (it was built for another processor or C library)";
    else if (error == ENOEXEC && strncmp(line.text, SETTINGS_BOM, strlen(SETTINGS_BOM)) == 0)
        hint = " (save the file without a byte order mark)";
    else if (error == ENOEXEC)
        hint = " (a script needs a #! line)";
    return err_set(err, "%s%s", strerror(error), hint);
}

void program_close(struct program *program)
{
    if (program->directory >= 0)
        close(program->directory);
    buf_free(&program->path);
}
