/* Looks at the first line of an invalid text, and at the bytes around its fault. */
#include "wire/json_cause.h"

#include "wire/typed.h"
#include "wire/utf8.h"

#include <ctype.h>

/* The text may be a large body, so no search reaches further than this. */
enum { REACH_BYTES = 4096 };

static struct slice text_from(struct slice text, size_t at)
{
    return (struct slice){text.p + at, text.n - at};
}

static bool starts_with(struct slice text, const char *start)
{
    return text.n >= strlen(start) && memcmp(text.p, start, strlen(start)) == 0;
}

/* 0 beyond either end. */
static int byte_at(struct slice text, size_t at)
{
    return at < text.n ? (unsigned char)text.p[at] : 0;
}

static size_t word_end(struct slice text, size_t at)
{
    while (isalnum(byte_at(text, at)) || byte_at(text, at) == '_')
        at++;
    return at;
}

/* The first line that is neither blank nor a # comment. */
static struct slice first_line(struct slice text)
{
    for (;;) {
        text = slice_trim(text);
        const char *end = text.n > 0 ? memchr(text.p, '\n', text.n) : NULL;
        if (end == NULL)
            return text;
        if (*text.p != '#')
            return slice_trim((struct slice){text.p, (size_t)(end - text.p)});
        text = text_from(text, (size_t)(end - text.p));
    }
}

static const char *cause_of_format(struct slice text)
{
    struct slice line = first_line(text);
    bool named = isalpha(byte_at(line, 0));
    struct slice after = slice_trim(text_from(line, word_end(line, 0)));
    if (starts_with(line, "---") || starts_with(line, "%YAML") || starts_with(line, "- ") ||
        (named && (slice_is(after, ":") || starts_with(after, ": "))))
        return "this looks like YAML, so convert it to JSON";
    if ((named && starts_with(after, "= ")) ||
        (byte_at(line, 0) == '[' && isalpha(byte_at(line, 1)) &&
         (byte_at(line, word_end(line, 1)) == '.' || word_end(line, 1) + 1 == line.n) &&
         line.p[line.n - 1] == ']' && line.n < slice_trim(text).n))
        return "this looks like TOML or INI, so convert it to JSON";
    if (starts_with(line, "```"))
        return "this is a Markdown code fence, so remove the lines with backticks";
    if (starts_with(line, "{\\rtf"))
        return "this is rich text, so save it as plain text";
    return starts_with(line, "<") ? "this looks like HTML or XML" : NULL;
}

static const char *cause_of_character(struct slice rest)
{
    if (starts_with(rest, "//") || starts_with(rest, "/*") || starts_with(rest, "#"))
        return "JSON has no comments, so remove this one";
    if (typed_curly_quote(rest) > 0)
        return "this is a curly quote, so replace it by a straight double quote";
    if (starts_with(rest, "'"))
        return "JSON needs double quotes instead of single quotes";
    if (typed_invisible(rest) > 0)
        return "this is a non-breaking space or an invisible character, so remove it";
    if (typed_dash(rest) > 0)
        return "this is a typographic dash, so replace it by a hyphen";
    if (typed_is_variable(rest))
        return "this is an unexpanded variable";
    if (rest.n > 0 && utf8_sequence(rest.p, rest.n) == 0)
        return "save the text as UTF-8";
    struct slice word = {rest.p, word_end(rest, 0)};
    if (slice_is(word, "True") || slice_is(word, "False") || slice_is(word, "None") ||
        slice_is(word, "TRUE") || slice_is(word, "FALSE") || slice_is(word, "NULL"))
        return "JSON writes true, false and null";
    if (slice_is(word, "NaN") || slice_is(word, "Infinity") || slice_is(word, "undefined"))
        return "JSON has no NaN, Infinity or undefined, so write null or a string";
    return NULL;
}

/* A string that a curly quote was meant to close runs on, so its fault lies further right. */
static bool line_has_curly_quote(struct slice before)
{
    for (size_t at = before.n; at-- > 0 && before.p[at] != '\n';)
        if (typed_curly_quote(text_from(before, at)) > 0)
            return true;
    return false;
}

static const char *cause_of_neighbours(struct slice before, struct slice rest)
{
    struct slice trimmed = slice_trim(before);
    int previous = byte_at(trimmed, trimmed.n - 1), adjacent = byte_at(before, before.n - 1);
    int next = byte_at(rest, 0);
    if (previous == ',' && (next == '}' || next == ']'))
        return "JSON allows no trailing comma, so remove the last comma before this bracket";
    if (isdigit(next) && isdigit(byte_at(trimmed, trimmed.n - 1 - (adjacent == ','))) &&
        (adjacent == ',' || adjacent == ' ') && isdigit(byte_at(rest, 2)))
        return "write a number without thousands separators";
    if (isdigit(adjacent) && next == '_')
        return "write a number without thousands separators";
    if (isdigit(previous) && (isalpha(next) || next == '%') && adjacent != '\n')
        return "write a number without a unit";
    if (previous == '{' && next == '{')
        return "this may be an unexpanded variable";
    if ((previous == '{' || previous == ',') && isalpha(next) &&
        byte_at(rest, word_end(rest, 0)) == ':')
        return "a member name needs double quotes, which a shell may have removed";
    if (adjacent == '\r' && (previous == '}' || previous == ']') && rest.n > 0)
        return "a carriage return alone does not end a line, so save the text with LF or CRLF";
    return line_has_curly_quote(before)
               ? "a curly quote in this line may be meant as a straight one"
               : NULL;
}

const char *json_cause(struct slice text, size_t fault)
{
    if (text.n == 0)
        return NULL;
    size_t start = fault > REACH_BYTES ? fault - REACH_BYTES : 0;
    struct slice before = {text.p + start, fault - start}, rest = text_from(text, fault);
    rest.n = rest.n < REACH_BYTES ? rest.n : REACH_BYTES;
    const char *cause = start == 0 ? cause_of_format((struct slice){text.p, fault + rest.n}) : NULL;
    if (cause == NULL)
        cause = cause_of_character(rest);
    return cause != NULL ? cause : cause_of_neighbours(before, rest);
}
