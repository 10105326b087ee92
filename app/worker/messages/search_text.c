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
    for (const char *p = text.p, *end = p + text.n; p < end;)
        out->letters[out->count++] = letter_fold(letter_read(&p, end));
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
    for (const char *p = json.p, *end = p + json.n; p < end;) {
        if (matched == 0 && !text->may_start[(unsigned char)*p]) {
            p++;
            continue;
        }
        unsigned letter = *p == '\\' ? json_unescape(&p, end) : letter_read(&p, end);
        matched = text_advance(text, matched, letter_fold(letter));
        if (matched == text->count)
            return true;
    }
    return text->escaped.n > 0 && memmem(json.p, json.n, text->escaped.p, text->escaped.n) != NULL;
}
