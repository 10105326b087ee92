/* Turns the text of a settings file into assignments. */
#include "base/settings_syntax.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>
#include <unistd.h>

struct reader {
    struct slice rest;
    unsigned line; /* the one that was taken last */
};

static struct slice after(struct slice text, size_t n)
{
    return (struct slice){text.p + n, text.n - n};
}

static bool begins_with(struct slice text, const char *start)
{
    return text.n >= strlen(start) && memcmp(text.p, start, strlen(start)) == 0;
}

/* A crash can leave NUL bytes at the end of a file. */
static struct slice trimmed(struct slice text)
{
    while (text.n > 0 && (text.p[text.n - 1] == '\0' || isspace((unsigned char)text.p[text.n - 1])))
        text.n--;
    return slice_trim(text);
}

/* A line ends with LF, CRLF or CR. */
static struct slice line_take(struct reader *r)
{
    struct slice line = {r->rest.p, 0};
    while (line.n < r->rest.n && line.p[line.n] != '\n' && line.p[line.n] != '\r')
        line.n++;
    r->rest = after(r->rest, line.n);
    r->rest = after(r->rest, begins_with(r->rest, "\r\n") ? 2 : r->rest.n > 0);
    r->line++;
    return line;
}

/* The text before the comment. In NAME=#text, the # belongs to the value, as it does in a shell. */
static struct slice unquoted_value(struct slice text)
{
    if (slice_is(text, "#") || begins_with(text, "# ") || begins_with(text, "#\t"))
        text.n = 0;
    for (size_t i = 0; i < text.n; i++) {
        struct slice rest = after(text, i);
        if (begins_with(rest, " #") || begins_with(rest, "\t#") ||
            begins_with(rest, SETTINGS_NO_BREAK_SPACE "#"))
            text.n = i;
    }
    return trimmed(text);
}

/* The closing quote is the first one that the end of the line or a comment follows. */
static bool quoted_value(struct slice text, struct slice *value)
{
    for (size_t i = 1; i < text.n; i++) {
        if (text.p[i] != text.p[0])
            continue;
        struct slice rest = slice_trim(after(text, i + 1));
        if (rest.n == 0 || (*rest.p == '#' && rest.p > text.p + i + 1)) {
            *value = (struct slice){text.p + 1, i - 1};
            return true;
        }
    }
    return false;
}

/* Extends quoted PEM text to the line that has its closing quote. */
static struct slice pem_lines(struct reader *r, struct slice text)
{
    while (r->rest.n > 0 && memchr(text.p + 1, *text.p, text.n - 1) == NULL) {
        struct slice line = line_take(r);
        text.n = (size_t)(line.p + line.n - text.p);
    }
    return trimmed(text);
}

static bool name_is_secret(const char *name)
{
    static const char *const patterns[] = {
#define FLAG(...)
#define NUMBER(...)
#define TEXT(...)
#define SECRET(field, name, ...) name,
#include "base/settings.def"
        "*PASSWORD", "*SECRET", "*DATABASE_URL"}; /* of libpq, and of what `queenctl exec` runs */
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], name, 0) == 0)
            return strcmp(name, "JWT_PUBLIC_KEY") != 0;
    return false;
}

/* Cutting a secret would change a key or a password, and cutting the name of a directory that is in
 * use would leave its data behind. a->value still has its comment. */
static const char *reason_to_keep_comment(const struct assignment *a, struct slice without)
{
    if (without.n > 0 && name_is_secret(a->name))
        return "keeps \" #\" and the text after it, because a secret or a connection string may "
               "contain them: quote the value, or put the comment on a line of its own";
    if (without.n > 0 && *a->value == '/' && access(a->value, F_OK) == 0 &&
        (fnmatch("*_DIR", a->name, 0) == 0 || fnmatch("*_FILE", a->name, 0) == 0))
        return "keeps \" #\" and the text after it, because a path of that name exists: quote the "
               "value, or rename the path";
    return NULL;
}

static bool assignment_add(struct reader *r, struct slice name, struct slice text,
                           struct assignment **list, struct err *err)
{
    unsigned line = r->line;
    struct slice whole = trimmed(text), value = unquoted_value(text);
    bool quoted = begins_with(whole, "\"") || begins_with(whole, "'");
    if (quoted) {
        if (begins_with(after(whole, 1), "-----BEGIN"))
            whole = pem_lines(r, whole);
        if (!quoted_value(whole, &value))
            return err_set(err, "the line must end with the closing quote, or with a comment");
        whole = whole.p[whole.n - 1] == *whole.p ? (struct slice){whole.p + 1, whole.n - 2} : value;
    }
    struct assignment *a = mem_zalloc(sizeof *a + name.n + whole.n + 2);
    char *copy = memcpy(a->name + name.n + 1, whole.p, whole.n);
    memcpy(a->name, name.p, name.n);
    a->value = copy;
    a->line = line;
    a->comment_only = value.n == 0 && whole.n > 0;
    if (value.n < whole.n && (a->doubt = reason_to_keep_comment(a, value)) == NULL)
        copy[value.n] = '\0';
    if (a->comment_only && name_is_secret(a->name))
        a->doubt = "is empty, because only a comment follows the =";
    else if (!quoted && strstr(copy, "# ") != NULL && !name_is_secret(a->name) && a->doubt == NULL)
        a->doubt = "includes the text after its #: a comment needs a space before the #";
    a->next = *list;
    *list = a;
    return true;
}

static bool line_parse(struct reader *r, struct assignment **list, struct err *err)
{
    struct slice line = line_take(r);
    if (begins_with(line, SETTINGS_BOM)) /* on any line, because files get joined */
        line = after(line, strlen(SETTINGS_BOM));
    line = trimmed(line);
    if (settings_syntax_is_utf16(line))
        return err_set(err, "the text is UTF-16: save the file as UTF-8");
    if (line.n == 0 || *line.p == '#')
        return true;
    if (memchr(line.p, '\0', line.n) != NULL)
        return err_set(err, "the line has a NUL byte: save the file as UTF-8");
    if (begins_with(line, "export ") || begins_with(line, "export\t"))
        line = slice_trim(after(line, strlen("export")));
    struct slice name = {line.p, 0};
    while (name.n < line.n && strchr("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_", line.p[name.n]))
        name.n++;
    struct slice rest = slice_trim(after(line, name.n));
    if (!isupper((unsigned char)*line.p) || !begins_with(rest, "="))
        return err_set(err, "expected NAME=value, with the name in capitals");
    return assignment_add(r, name, after(rest, 1), list, err);
}

bool settings_syntax_parse(struct slice text, struct assignment **list, struct err *err)
{
    for (struct reader r = {text, 0}; r.rest.n > 0;) {
        unsigned line = r.line + 1;
        if (!line_parse(&r, list, err))
            return err_prefix(err, "line %u", line);
    }
    return true;
}

bool settings_syntax_is_utf16(struct slice text)
{
    return begins_with(text, "\xff\xfe") || begins_with(text, "\xfe\xff") ||
           (text.n >= 4 && (text.p[0] == '\0') != (text.p[1] == '\0') &&
            (text.p[0] == '\0' ? text.p[2] : text.p[3]) == '\0');
}

bool settings_syntax_expects_shell(const char *value)
{
    return fnmatch("*$(*)*", value, 0) == 0 || fnmatch("*${*}*", value, 0) == 0 ||
           fnmatch("`*`", value, 0) == 0;
}
