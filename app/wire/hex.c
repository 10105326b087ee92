/* Hexadecimal text through OpenSSL. */
#include "wire/hex.h"

#include <ctype.h>
#include <openssl/crypto.h>

/* OPENSSL_hexstr2buf_ex() would need a NUL, and leave bad input in the error queue of TLS. */
bool hex_decode(struct slice text, uint8_t *out)
{
    for (size_t i = 0; i + 1 < text.n; i += 2) {
        int high = OPENSSL_hexchar2int((uint8_t)text.p[i]);
        int low = OPENSSL_hexchar2int((uint8_t)text.p[i + 1]);
        if (high < 0 || low < 0)
            return false;
        out[i / 2] = (uint8_t)(high << 4 | low);
    }
    return text.n % 2 == 0;
}

void hex_encode(const void *bytes, size_t count, struct buf *out)
{
    size_t length = 2 * count;
    buf_reserve(out, length + 1); /* OpenSSL adds a NUL */
    char *text = out->p + out->n;
    (void)OPENSSL_buf2hexstr_ex(text, length + 1, NULL, bytes, count, '\0');
    for (size_t i = 0; i < length; i++)
        text[i] = (char)tolower(text[i]);
    out->n += length;
}
