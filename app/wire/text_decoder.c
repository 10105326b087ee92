/* Recognises a byte order mark, and converts UTF-16 as its bytes arrive. */
#include "wire/text_decoder.h"

#include "base/err.h"

#include <errno.h>
#include <iconv.h>

static constexpr char NEVER_IN_UTF8 = '\xff';

/* Returns the length of the mark. The encoding stays unknown while more bytes could change it. */
static size_t decoder_detect(struct text_decoder *decoder, struct slice raw, bool last)
{
    static const struct {
        struct slice mark;
        enum text_encoding encoding;
        size_t skipped;
    } marks[] = {
        {{"\xff\xfe\0\0", 4}, TEXT_UTF8, 0}, /* UTF-32 stays as it is, so that an error names it */
        {{"\xff\xfe", 2}, TEXT_UTF16_LE, 2},
        {{"\xfe\xff", 2}, TEXT_UTF16_BE, 2},
        {{"\xef\xbb\xbf", 3}, TEXT_UTF8, 3},
    };
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        size_t n = raw.n < marks[i].mark.n ? raw.n : marks[i].mark.n;
        if (!slice_equal((struct slice){raw.p, n}, (struct slice){marks[i].mark.p, n}))
            continue;
        if (n == marks[i].mark.n) {
            decoder->encoding = marks[i].encoding;
            return marks[i].skipped;
        }
        if (!last)
            return 0;
    }
    decoder->encoding = TEXT_UTF8;
    return 0;
}

/* Converts whole characters from `at` on, and returns where they end. */
static size_t decoder_convert(const struct text_decoder *decoder, struct slice raw, size_t at,
                              struct buf *out)
{
    iconv_t converter =
        iconv_open("UTF-8", decoder->encoding == TEXT_UTF16_BE ? "UTF-16BE" : "UTF-16LE");
    if ((intptr_t)converter == -1)
        die("cannot convert UTF-16: %s", strerror(errno));
    char *from = (char *)raw.p + at;
    size_t left = raw.n - at;
    size_t room = left / 2 * 3; /* a unit becomes at most three bytes */
    buf_reserve(out, room + 1);
    char *to = out->p + out->n;
    while (iconv(converter, &from, &left, &to, &room) == (size_t)-1 && errno == EILSEQ) {
        /* A lone surrogate. */
        *to++ = NEVER_IN_UTF8;
        room--;
        from += 2;
        left -= 2;
    }
    out->n = (size_t)(to - out->p);
    (void)iconv_close(converter);
    return raw.n - left;
}

void text_decode(struct text_decoder *decoder, struct buf *text, size_t from, bool last)
{
    if (decoder->encoding == TEXT_UTF8 || (decoder->held_count == 0 && text->n <= from))
        return;
    struct buf raw = {0};
    /* Unlike buf_reserve(), this never leaves raw.p NULL. */
    buf_grow(&raw, sizeof decoder->held + text->n - from);
    buf_put(&raw, decoder->held, decoder->held_count);
    if (text->n > from)
        buf_put(&raw, text->p + from, text->n - from);
    text->n = from;
    size_t at = 0;
    if (decoder->encoding == TEXT_UNKNOWN)
        at = decoder_detect(decoder, buf_slice(&raw), last);
    if (decoder->encoding == TEXT_UTF8) {
        buf_put(text, raw.p + at, raw.n - at);
        at = raw.n;
    } else if (decoder->encoding != TEXT_UNKNOWN) {
        at = decoder_convert(decoder, buf_slice(&raw), at, text);
    }
    if (last && at < raw.n)
        buf_putc(text, NEVER_IN_UTF8); /* the text ends inside a character */
    decoder->held_count = last ? 0 : raw.n - at;
    if (decoder->held_count > 0)
        memcpy(decoder->held, raw.p + at, decoder->held_count);
    buf_free(&raw);
}
