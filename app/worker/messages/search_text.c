/* The Knuth-Morris-Pratt search, over case-folded code points. */
#include "worker/messages/search_text.h"

#include "wire/json.h"
#include "wire/utf8.h"

#include <locale.h>
#include <wctype.h>

enum { ASCII_END = 0x80, REPLACEMENT_CHARACTER = 0xfffd };

struct search_text {
    unsigned *letters; /* folded */
    size_t *fallback;  /* [i]: the longest proper prefix that letters[0 .. i] end with */
    size_t count;
    bool loose;           /* it has punctuation, so white space beside that is skipped */
    struct slice escaped; /* the text if it has a backslash: it may be copied from JSON */
    bool may_start[256];  /* by the first byte of a character */
};

/* On a system without the locale C.UTF-8, only ASCII letters are folded. */
static unsigned letter_fold(unsigned letter)
{
    static locale_t unicode;
    static bool looked;
    if (letter < ASCII_END)
        return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
    if (!looked) {
        unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
        looked = true;
    }
    /* Through the capital, because some have two small forms. */
    return unicode == (locale_t)0 ? letter : towlower_l(towupper_l(letter, unicode), unicode);
}

static unsigned letter_read(const char **p, const char *end)
{
    unsigned letter = (unsigned char)**p;
    size_t n = letter < ASCII_END ? 1 : utf8_sequence(*p, (size_t)(end - *p));
    if (n <= 1) {
        ++*p;
        return n == 1 ? letter : REPLACEMENT_CHARACTER;
    }
    letter &= 0x7fU >> n;
    for (size_t i = 1; i < n; i++)
        letter = letter << 6 | ((unsigned char)(*p)[i] & 0x3fU);
    *p += n;
    return letter;
}

static bool letter_is_space(unsigned letter)
{
    return letter == ' ' || letter == '\t' || letter == '\n' || letter == '\r';
}

/* The marks around which JSON allows white space. */
static bool letter_is_mark(unsigned letter)
{
    return letter == ':' || letter == ',' || letter == '{' || letter == '}' || letter == '[' ||
           letter == ']';
}

struct reader {
    const char *p, *end;
    bool decodes, loose;
    unsigned previous;
};

static unsigned reader_take(struct reader *r)
{
    return r->decodes && *r->p == '\\' ? json_unescape(&r->p, r->end) : letter_read(&r->p, r->end);
}

/* The next letter; the reader is not at its end. A loose reader skips white space beside a mark,
 * also within strings, because a search text does not show where those begin. */
static unsigned reader_next(struct reader *r)
{
    unsigned letter = reader_take(r);
    if (r->loose && letter_is_space(letter) && !letter_is_space(r->previous)) {
        struct reader ahead = *r;
        unsigned next = letter;
        while (letter_is_space(next) && ahead.p < ahead.end)
            next = reader_take(&ahead);
        if (letter_is_mark(r->previous) || letter_is_mark(next)) {
            r->p = ahead.p;
            letter = next;
        }
    }
    r->previous = letter;
    return letter_fold(letter);
}

/* How many letters match after one more has been read. */
static size_t text_advance(const struct search_text *text, size_t matched, unsigned letter)
{
    while (matched > 0 && text->letters[matched] != letter)
        matched = text->fallback[matched - 1];
    return text->letters[matched] == letter ? matched + 1 : 0;
}

struct search_text *search_text_new(struct arena *arena, struct slice text)
{
    struct search_text *out = arena_zarray(arena, 1, sizeof *out);
    out->letters = arena_zarray(arena, text.n, sizeof *out->letters);
    out->fallback = arena_zarray(arena, text.n, sizeof *out->fallback);
    for (size_t i = 0; i < text.n; i++)
        out->loose |= letter_is_mark((unsigned char)text.p[i]);
    struct slice wanted = out->loose ? slice_trim(text) : text;
    for (struct reader r = {wanted.p, wanted.p + wanted.n, .loose = out->loose}; r.p < r.end;)
        out->letters[out->count++] = reader_next(&r);
    for (size_t i = 1; i < out->count; i++)
        out->fallback[i] = text_advance(out, out->fallback[i - 1], out->letters[i]);
    for (unsigned byte = 0; byte < sizeof out->may_start; byte++)
        out->may_start[byte] =
            byte >= ASCII_END || byte == '\\' || letter_fold(byte) == out->letters[0];
    if (memchr(text.p, '\\', text.n) != NULL)
        out->escaped = text;
    return out;
}

bool search_text_finds(const struct search_text *text, struct slice json)
{
    if (json.n == 0)
        return false;
    size_t matched = 0;
    for (struct reader r = {json.p, json.p + json.n, .decodes = true, .loose = text->loose};
         r.p < r.end;) {
        if (matched == 0 && !text->may_start[(unsigned char)*r.p]) {
            r.p++;
            continue;
        }
        matched = text_advance(text, matched, reader_next(&r));
        if (matched == text->count)
            return true;
    }
    return text->escaped.n > 0 && memmem(json.p, json.n, text->escaped.p, text->escaped.n) != NULL;
}
