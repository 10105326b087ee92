/* The characters and patterns that betray a pasted or unexpanded value. */
#include "wire/typed.h"

#include "wire/utf8.h"

#include <ctype.h>

static struct slice text_from(struct slice text, size_t at)
{
    return (struct slice){text.p + at, text.n - at};
}

static size_t first_among(struct slice text, const char *characters)
{
    size_t n = utf8_sequence(text.p, text.n);
    return n > 1 && memmem(characters, strlen(characters), text.p, n) != NULL ? n : 0;
}

size_t typed_dash(struct slice text)
{
    return first_among(text, "\u2010\u2011\u2012\u2013\u2014\u2212");
}

size_t typed_curly_quote(struct slice text)
{
    return first_among(text, "\u2018\u2019\u201a\u201c\u201d\u201e\u00ab\u00bb");
}

/* Joiners and direction marks are left out, because some scripts and emoji need them. */
size_t typed_invisible(struct slice text)
{
    return first_among(text, "\u00a0\u00ad\u2007\u2009\u200b\u202f\u2060\ufeff");
}

struct slice typed_trim(struct slice text)
{
    for (size_t before = text.n + 1; text.n > 0 && text.n < before;) {
        before = text.n;
        text = slice_trim(text_from(text, typed_invisible(text)));
        for (size_t n = 2; n <= 3 && n <= text.n; n++)
            if (typed_invisible(text_from(text, text.n - n)) == n)
                text.n -= n;
    }
    return text;
}

char *typed_plain(struct slice text, char *out)
{
    text = slice_trim(utf8_plain_spaces(text, out));
    size_t used = 0;
    for (size_t at = 0; at < text.n; used++) {
        size_t dash = typed_dash(text_from(text, at));
        out[used] = text.p[at];
        if (dash > 0)
            out[used] = '-';
        at += dash > 0 ? dash : 1;
    }
    out[used] = '\0';
    return out;
}

bool typed_is_variable(struct slice text)
{
    if (text.n < 3)
        return false;
    if (*text.p == '$')
        return text.p[1] == '{' || text.p[1] == '(' || isalpha((unsigned char)text.p[1]);
    if (*text.p == '{')
        return text.p[1] == '{' && memmem(text.p, text.n, "}}", 2) != NULL;
    size_t end = 1;
    while (*text.p == '%' && end < text.n &&
           (isupper((unsigned char)text.p[end]) || text.p[end] == '_'))
        end++;
    return end > strlen("%AB") && end < text.n && text.p[end] == '%'; /* %AB%CD is an escape */
}

static bool name_is_quoted(struct slice name)
{
    return name.n > 2 && (*name.p == '"' || *name.p == '\'') &&
           memchr(name.p + 1, *name.p, name.n - 1) == name.p + name.n - 1;
}

const char *typed_doubt(struct slice name)
{
    if (name.n == 0)
        return NULL;
    if (name.p[name.n - 1] == '\r')
        return "a carriage return at its end, as from a file with Windows line endings";
    if (slice_trim(name).n < name.n)
        return "white space at its start or end";
    if (name_is_quoted(name))
        return "quotes around it";
    if (typed_curly_quote(name) > 0)
        return "curly quotes";
    for (size_t at = 0; at < name.n; at++) {
        struct slice rest = text_from(name, at);
        bool in_word = at > 0 && isalnum((unsigned char)name.p[at - 1]) && rest.n > 1 &&
                       isalpha((unsigned char)rest.p[1]) && *rest.p == '$'; /* Outer$Inner */
        if (!in_word && typed_is_variable(rest))
            return "an unexpanded variable";
        if (typed_invisible(rest) > 0)
            return "a non-breaking space or an invisible character";
        if (typed_dash(rest) > 0)
            return "a typographic dash instead of a hyphen";
    }
    return NULL;
}

const char *typed_new_queue_doubt(struct slice name)
{
    if (name.n == 0 || typed_doubt(name) != NULL)
        return typed_doubt(name);
    if (memchr(name.p, ',', name.n) != NULL)
        return "a comma, but it is one name and not a list";
    if (strchr("-.", *name.p) != NULL || strchr("-.", name.p[name.n - 1]) != NULL)
        return "a hyphen or dot at its start or end, as an empty variable leaves it";
    return NULL;
}
