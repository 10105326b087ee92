/* Finds and replaces the characters that XML cannot hold. */
#include "worker/sqs/text.h"

#include "wire/utf8.h"

#include <ctype.h>

/* How many bytes at the start of the text are allowed. */
static size_t text_span(struct slice text)
{
    size_t at = 0;
    while (at < text.n) {
        unsigned char c = (unsigned char)text.p[at];
        if ((c >= ' ' && c < 0x80) || c == '\t' || c == '\n' || c == '\r') {
            at++;
            continue;
        }
        size_t n = utf8_sequence(text.p + at, text.n - at);
        if (n < 2 || (c == 0xef && (unsigned char)text.p[at + 1] == 0xbf &&
                      (unsigned char)text.p[at + 2] >= 0xbe)) /* U+FFFE and U+FFFF */
            break;
        at += n;
    }
    return at;
}

bool sqs_text_check(const char *field, struct slice text, struct err *err)
{
    size_t span = text_span(text);
    return span == text.n ||
           err_set(err,
                   "%s has an invalid character at byte %zu; allowed are tab, line feed, carriage "
                   "return, U+0020 to U+D7FF, U+E000 to U+FFFD and U+10000 to U+10FFFF",
                   field, span + 1);
}

struct slice sqs_text_clean(struct arena *arena, struct slice text)
{
    const struct slice replacement = SLICE_LITERAL("\xef\xbf\xbd");
    size_t span = text_span(text);
    if (span == text.n)
        return text;
    char *start = arena_alloc(arena, text.n * replacement.n), *to = start;
    while (span < text.n) {
        size_t n = utf8_sequence(text.p + span, text.n - span), passed = span + (n > 0 ? n : 1);
        to = mempcpy(mempcpy(to, text.p, span), replacement.p, replacement.n);
        text = (struct slice){text.p + passed, text.n - passed};
        span = text_span(text);
    }
    to = mempcpy(to, text.p, text.n);
    return (struct slice){start, (size_t)(to - start)};
}

bool sqs_text_is_name(struct slice text)
{
    for (size_t i = 0; i < text.n; i++) {
        unsigned char c = (unsigned char)text.p[i];
        bool beyond_ascii = c >= 0x80 && c != 0xc2; /* that byte begins U+0080 to U+00BF */
        if (!beyond_ascii && !isalnum(c) && c != '_' && c != '-' && c != '.')
            return false;
    }
    return text_span(text) == text.n;
}

bool sqs_text_begins(struct slice text, const char *prefix)
{
    size_t n = strlen(prefix);
    return text.n >= n && strncasecmp(text.p, prefix, n) == 0;
}
