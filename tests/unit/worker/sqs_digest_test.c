/* The checksums of SQS on a host whose OpenSSL offers no MD5.
 * objects: worker/sqs/digest */
#include "worker/sqs/digest.h"

#include <openssl/evp.h>
#include <openssl/provider.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* A configuration for FIPS names its providers, and so leaves out the default one. */
static void md5_needs_no_configured_provider(void **)
{
    assert_int_equal(OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL), 1);
    OSSL_PROVIDER *base = OSSL_PROVIDER_load(NULL, "base");
    assert_non_null(base);

    struct buf text = {0};
    sqs_digest_write(SQS_MD5, SLICE_LITERAL("abc"), &text);
    buf_putc(&text, '\0');
    assert_string_equal(text.p, "900150983cd24fb0d6963f7d28e17f72");
    assert_null(EVP_MD_fetch(NULL, "MD5", "-fips")); /* the rest of the process still has none */

    buf_free(&text);
    assert_int_equal(OSSL_PROVIDER_unload(base), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(md5_needs_no_configured_provider)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
