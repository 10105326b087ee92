/* Reads a secret's file, and finds what editors and shells leave in one. */
#include "base/settings_secret.h"

#include "base/settings_syntax.h"

#include <ctype.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

enum { SECRET_MAX_BYTES = 65536 };

bool settings_secret_read(const char *path, struct buf *storage, struct err *err)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return err_set(err, "%s", strerror(errno));
    buf_reserve(storage, SECRET_MAX_BYTES + 2);
    size_t n = fread(storage->p, 1, SECRET_MAX_BYTES + 1, file);
    bool whole = feof(file);
    (void)fclose(file);
    while (n > 0 && (storage->p[n - 1] == '\n' || storage->p[n - 1] == '\r'))
        n--;
    storage->p[n] = '\0';
    if (whole && n > 0 && strlen(storage->p) == n)
        return true;
    if (settings_syntax_is_utf16((struct slice){storage->p, n}))
        return err_set(err, "the text is UTF-16: save the file as UTF-8");
    return err_set(err, "expected a file with 1 to %d bytes of text", SECRET_MAX_BYTES);
}

const char *settings_secret_stray(const char *name, const char *content)
{
    static const char zero_width_space[] = "\xe2\x80\x8b";
    size_t n = strlen(content), name_n = strlen(name);
    if (strstr(content, SETTINGS_BOM) != NULL)
        return "a byte order mark";
    if (settings_syntax_expects_shell(content))
        return "shell syntax such as $(...), which is not expanded";
    if (n > 1 && (*content == '"' || *content == '\'') && content[n - 1] == *content)
        return "quotes around its text";
    if (strncmp(content, name, name_n) == 0 && content[name_n] == '=')
        return "the setting's name before its value";
    if (strstr(content, SETTINGS_NO_BREAK_SPACE) != NULL ||
        strstr(content, zero_width_space) != NULL)
        return "an invisible character";
    /* White space means nothing in PEM text, and separates the entries of a list. */
    if (strcmp(name, "JWT_PUBLIC_KEY") == 0 || strstr(name, "_OLD_") != NULL)
        return NULL;
    if (slice_trim(slice_of(content)).n < n)
        return "white space at its start or end";
    if (strpbrk(content, "\r\n") != NULL)
        return "more than one line";
    for (size_t i = 0; i < n; i++)
        if (iscntrl((unsigned char)content[i]))
            return "a control character";
    return NULL;
}

bool settings_secret_is_comment(const char *value)
{
    return strncmp(value + strspn(value, " \t"), "# ", 2) == 0 && strchr(value, '\n') == NULL;
}

bool settings_secret_names_file(const char *value)
{
    /* A slash alone says nothing, because base64 has it too. */
    static const char *const shapes[] = {"*.pem", "*.pub",  "*.crt",  "*.key",  "*.txt", "./*",
                                         "~/*",   "file:*", "/etc/*", "/run/*", "/var/*"};
    struct stat file;
    if (strpbrk(value, "=\n") != NULL) /* a connection string may end in a certificate's path */
        return false;
    for (size_t i = 0; i < sizeof shapes / sizeof *shapes; i++)
        if (fnmatch(shapes[i], value, 0) == 0)
            return true;
    return *value == '/' && stat(value, &file) == 0 && S_ISREG(file.st_mode);
}
