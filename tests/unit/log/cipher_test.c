/* Envelopes: a published test vector, alterations, nonces and malformed keys. */
#include "log/cipher.h"

#include "wire/hex.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ZERO_KEY "0000000000000000000000000000000000000000000000000000000000000000"

static struct cipher *cipher_of(const char *key, const char *old_keys)
{
    return cipher_new(&(struct settings){.encryption_key = key, .encryption_old_keys = old_keys},
                      NULL);
}

/* Test case 14 of the GCM specification: key, nonce and one block of zeros. */
static void opens_the_stored_format(void **)
{
    static const char hex[] = "01"
                              "66687aadf862bd77"
                              "000000000000000000000000"
                              "cea7403d4d606b6e074ec5d3baf39d18"
                              "d0d1c8a799996bf0265b98b5d48ab919";
    char envelope[sizeof hex / 2], zeros[16] = {0};
    struct cipher *cipher = cipher_of("", ZERO_KEY);
    struct buf plain = {0};
    assert_true(hex_decode(slice_of(hex), (uint8_t *)envelope));
    for (size_t i = 1; i < sizeof envelope; i++) {
        assert_false(cipher_open(cipher, (struct slice){envelope, i}, &plain, NULL));
        envelope[i] ^= 1;
        assert_false(cipher_open(cipher, (struct slice){envelope, sizeof envelope}, &plain, NULL));
        envelope[i] ^= 1;
    }
    assert_true(cipher_open(cipher, (struct slice){envelope, sizeof envelope}, &plain, NULL));
    assert_true(slice_equal(buf_slice(&plain), (struct slice){zeros, sizeof zeros}));
    buf_free(&plain);
    cipher_free(cipher);
}

static void never_repeats_an_envelope(void **)
{
    struct cipher *cipher = cipher_of(ZERO_KEY, "");
    struct buf all = {0}, plain = {0};
    for (int i = 0; i < 600; i++) {
        size_t start = all.n;
        cipher_seal(cipher, slice_of("true"), &all);
        struct slice envelope = {all.p + start, all.n - start};
        assert_null(memmem(all.p, start, envelope.p, envelope.n));
        buf_clear(&plain);
        assert_true(cipher_open(cipher, envelope, &plain, NULL));
        assert_true(slice_is(buf_slice(&plain), "true"));
    }
    buf_free(&all);
    buf_free(&plain);
    cipher_free(cipher);
}

static void refuses_malformed_keys(void **)
{
    assert_null(cipher_of("abcd", ""));
    assert_null(cipher_of(ZERO_KEY "00", ""));
    assert_null(cipher_of(ZERO_KEY, ZERO_KEY ",x"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(opens_the_stored_format),
        cmocka_unit_test(never_repeats_an_envelope),
        cmocka_unit_test(refuses_malformed_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
