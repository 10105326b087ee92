/* The stack traces of Python, Node, Java, PHP, Ruby and Go. */
#include "ctl/work/exception.h"

#include <ctype.h>

static bool line_starts(struct slice line, const char *start)
{
    return line.n >= strlen(start) && memcmp(line.p, start, strlen(start)) == 0;
}

static bool line_ends(struct slice line, const char *end)
{
    size_t n = strlen(end);
    return line.n >= n && memcmp(line.p + line.n - n, end, n) == 0;
}

static bool line_has(struct slice line, const char *text)
{
    return memmem(line.p, line.n, text, strlen(text)) != NULL;
}

/* The name in "a.b.Name", "Name: message" or "Name [CODE]: message"; otherwise empty. */
static struct slice line_class(struct slice line)
{
    size_t n = 0;
    while (n < line.n && (isalnum((unsigned char)line.p[n]) || strchr("_.$\\", line.p[n]) != NULL))
        n++;
    struct slice rest = {line.p + n, line.n - n};
    return (struct slice){line.p, rest.n == 0 || line_starts(rest, ": ") || slice_is(rest, ":") ||
                                          line_starts(rest, " [")
                                      ? n
                                      : 0};
}

static bool line_names_exception(struct slice line)
{
    struct slice name = line_class(line);
    return line_ends(name, "Error") || line_ends(name, "Exception") ||
           (line_has(line, ":in ") && line_ends(line, ")")) ||
           line_starts(line, "Exception in thread ") || line_starts(line, "Caused by: ") ||
           line_starts(line, "panic: ") || line_has(line, "Fatal error") ||
           line_has(line, "Parse error");
}

/* An exception of any name is known by its frames: it follows Python's, and precedes the others. */
struct slice exception_find(struct slice output)
{
    struct slice found = {0}, heading = {0}; /* the best line since the last frame */
    bool after_python_frame = false;
    for (size_t start = 0, end = 0; start < output.n; start = ++end) {
        while (end < output.n && output.p[end] != '\n')
            end++;
        struct slice line = slice_trim((struct slice){output.p + start, end - start});
        if (line.n == 0)
            continue;
        const char *margin = output.p + start;
        if (line_starts(line, "| ")) { /* within Python's ExceptionGroup */
            margin = line.p + 2;
            line = slice_trim((struct slice){margin, line.n - 2});
        }
        if (line.p > margin) {
            after_python_frame |= line_starts(line, "File \"");
            if (line_starts(line, "at ") && heading.n > 0) {
                found = heading;
                heading = (struct slice){0};
            }
        } else if (after_python_frame || line_names_exception(line)) {
            found = heading = line;
            after_python_frame = false;
        } else if (line_class(line).n > 0 && (heading.n == 0 || heading.p != found.p)) {
            heading = line;
        }
    }
    return found;
}
