/* Keeps one libcrypto context for each digest, because fetching an algorithm costs more than
 * hashing a small message. */
#include "worker/sqs/digest.h"

#include "wire/hex.h"

#include <openssl/evp.h>
#include <openssl/provider.h>

static const char *const names[SQS_DIGESTS] = {[SQS_MD5] = "MD5", [SQS_SHA256] = "SHA256"};
static EVP_MD *algorithms[SQS_DIGESTS];
static EVP_MD_CTX *contexts[SQS_DIGESTS];

static void digest_check(enum sqs_digest kind, bool done)
{
    if (!done)
        die("libcrypto cannot compute %s, which SQS needs", names[kind]);
}

/* These are checksums, so they need not be among the algorithms that the host's configuration
 * offers, as MD5 is not in FIPS mode. The default provider is built into libcrypto. */
static EVP_MD *algorithm_fetch(enum sqs_digest kind)
{
    static OSSL_LIB_CTX *library;
    if (library == NULL) {
        library = OSSL_LIB_CTX_new();
        digest_check(kind, library != NULL && OSSL_PROVIDER_load(library, "default") != NULL);
    }
    return EVP_MD_fetch(library, names[kind], "-fips");
}

void sqs_digest_begin(enum sqs_digest kind)
{
    if (contexts[kind] == NULL) {
        algorithms[kind] = algorithm_fetch(kind);
        contexts[kind] = EVP_MD_CTX_new();
        digest_check(kind, algorithms[kind] != NULL && contexts[kind] != NULL);
    }
    digest_check(kind, EVP_DigestInit_ex(contexts[kind], algorithms[kind], NULL) == 1);
}

void sqs_digest_add(enum sqs_digest kind, struct slice bytes)
{
    digest_check(kind, EVP_DigestUpdate(contexts[kind], bytes.p, bytes.n) == 1);
}

void sqs_digest_end(enum sqs_digest kind, struct buf *out)
{
    unsigned char bytes[EVP_MAX_MD_SIZE];
    unsigned count = 0;
    digest_check(kind, EVP_DigestFinal_ex(contexts[kind], bytes, &count) == 1);
    hex_encode(bytes, count, out);
}

void sqs_digest_write(enum sqs_digest kind, struct slice bytes, struct buf *out)
{
    sqs_digest_begin(kind);
    sqs_digest_add(kind, bytes);
    sqs_digest_end(kind, out);
}
