/* An OpenSSL provider with all the algorithms of the default one but MD5. It stands for the FIPS
 * provider, which Debian 12 lacks. Its functions come from the libcrypto that loads it. */
#include <openssl/core_dispatch.h>
#include <openssl/crypto.h>
#include <openssl/provider.h>
#include <string.h>

enum { DIGESTS_MAX = 256 };

static OSSL_PROVIDER *usual;
static OSSL_ALGORITHM digests[DIGESTS_MAX + 1];

static const OSSL_ALGORITHM *operation_query(void *, int operation, int *no_cache)
{
    const OSSL_ALGORITHM *all = OSSL_PROVIDER_query_operation(usual, operation, no_cache);
    if (operation != OSSL_OP_DIGEST)
        return all;
    for (size_t count = 0; all->algorithm_names != NULL && count < DIGESTS_MAX; all++)
        if (strstr(all->algorithm_names, "MD5") == NULL)
            digests[count++] = *all;
    return digests;
}

int OSSL_provider_init(const OSSL_CORE_HANDLE *, const OSSL_DISPATCH *, const OSSL_DISPATCH **out,
                       void **provctx)
{
    static const OSSL_DISPATCH functions[] = {
        {OSSL_FUNC_PROVIDER_QUERY_OPERATION, (void (*)(void))operation_query}, {0, NULL}};
    usual = OSSL_PROVIDER_load(OSSL_LIB_CTX_new(), "default");
    if (usual == NULL)
        return 0;
    *provctx = OSSL_PROVIDER_get0_provider_ctx(usual);
    *out = functions;
    return 1;
}
