/* Base64 through OpenSSL, and base64url on top of it. */
#include "wire/base64.h"

#include "base/err.h"

#include <limits.h>
#include <openssl/evp.h>

/* OpenSSL counts in int. */
static constexpr size_t TEXT_MAX = INT_MAX;

void base64_encode(struct slice bytes, struct buf *out)
{
    size_t length = (bytes.n + 2) / 3 * 4;
    if (length > TEXT_MAX)
        die("%zu bytes are too many for base64", bytes.n);
    buf_reserve(out, length + 1); /* OpenSSL adds a NUL */
    (void)EVP_EncodeBlock((uint8_t *)out->p + out->n, (const uint8_t *)bytes.p, (int)bytes.n);
    out->n += length;
}

static bool base64_is_text_of(struct slice text, struct slice bytes)
{
    struct buf encoded = {};
    base64_encode(bytes, &encoded);
    bool equal = slice_equal(buf_slice(&encoded), text);
    buf_free(&encoded);
    return equal;
}

/* OpenSSL overlooks white space, misplaced padding and spare bits. So that a value has only one
 * text, the bytes must encode to the given one. */
bool base64_decode(struct slice text, struct buf *out)
{
    if (text.n == 0)
        return true;
    if (text.n % 4 != 0 || text.n > TEXT_MAX)
        return false;
    size_t padded = text.n / 4 * 3;
    buf_reserve(out, padded);
    char *bytes = out->p + out->n;
    if (EVP_DecodeBlock((uint8_t *)bytes, (const uint8_t *)text.p, (int)text.n) != (int)padded)
        return false;
    size_t length = padded - (text.p[text.n - 1] == '=') - (text.p[text.n - 2] == '=');
    if (!base64_is_text_of(text, (struct slice){bytes, length}))
        return false;
    out->n += length;
    return true;
}

/* Converts between the two alphabets, in either direction. */
static void base64_swap_alphabet(char *text, size_t n)
{
    static const char from[] = "+/-_", to[] = "-_+/";
    for (size_t i = 0; i < n; i++) {
        const char *found = strchr(from, text[i]);
        if (found != NULL)
            text[i] = to[found - from];
    }
}

void base64url_encode(struct slice bytes, struct buf *out)
{
    size_t start = out->n;
    base64_encode(bytes, out);
    while (out->n > start && out->p[out->n - 1] == '=')
        out->n--;
    base64_swap_alphabet(out->p + start, out->n - start);
}

bool base64url_decode(struct slice text, struct buf *out)
{
    if (text.n == 0 || text.p[text.n - 1] == '=')
        return false;
    struct buf standard = {};
    buf_put_slice(&standard, text);
    base64_swap_alphabet(standard.p, standard.n);
    while (standard.n % 4 != 0)
        buf_putc(&standard, '=');
    bool decoded = base64_decode(buf_slice(&standard), out);
    buf_free(&standard);
    return decoded;
}
