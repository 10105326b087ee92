/* Recognises a byte order mark, and converts UTF-16 as its bytes arrive. */
#include "wire/text_decoder.h"

enum { HIGH_SURROGATE = 0xd800, LOW_SURROGATE = 0xdc00, SURROGATE_MASK = 0xfc00 };

/* Returns the length of the mark. The encoding stays unknown while more bytes could change it. */
static size_t decoder_detect(struct text_decoder *decoder, struct slice raw, bool last)
{
    static const struct {
        struct slice mark;
        int encoding;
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

static uint32_t decoder_unit(const struct text_decoder *decoder, const char *p)
{
    bool big = decoder->encoding == TEXT_UTF16_BE;
    return (uint32_t)(uint8_t)p[!big] << 8 | (uint8_t)p[big];
}

static void code_point_write(struct buf *out, uint32_t code)
{
    static const uint8_t leads[] = {0, 0xc0, 0xe0, 0xf0};
    int more = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
    buf_putc(out, (char)(leads[more] | code >> 6 * more));
    while (more-- > 0)
        buf_putc(out, (char)(0x80 | (code >> 6 * more & 0x3f)));
}

/* Converts whole characters from `at` on, and returns where they end. */
static size_t decoder_convert(const struct text_decoder *decoder, struct slice raw, size_t at,
                              struct buf *out)
{
    for (; at + 2 <= raw.n; at += 2) {
        uint32_t code = decoder_unit(decoder, raw.p + at);
        if ((code & SURROGATE_MASK) == HIGH_SURROGATE) {
            if (raw.n - at < 4)
                break;
            uint32_t low = decoder_unit(decoder, raw.p + at + 2);
            if ((low & SURROGATE_MASK) == LOW_SURROGATE) {
                code = 0x10000 + ((code - HIGH_SURROGATE) << 10) + (low - LOW_SURROGATE);
                at += 2;
            }
        }
        code_point_write(out, code);
    }
    return at;
}

void text_decode(struct text_decoder *decoder, struct buf *text, size_t from, bool last)
{
    if (decoder->encoding == TEXT_UTF8 || (decoder->held_count == 0 && text->n <= from))
        return;
    struct buf raw = {0};
    buf_reserve(&raw, sizeof decoder->held + text->n - from);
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
        buf_putc(text, '\xff'); /* the text ends inside a character */
    decoder->held_count = last ? 0 : raw.n - at;
    if (decoder->held_count > 0)
        memcpy(decoder->held, raw.p + at, decoder->held_count);
    buf_free(&raw);
}
