/* The signature is an HMAC-SHA256 of "id.timestamp.body". */
#include "ctl/work/signing.h"

#include "auth/signature.h"
#include "base/settings_secret.h"
#include "ctl/remote/answer.h"
#include "ctl/remote/terminal.h"
#include "wire/base64.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <time.h>

#define SECRET_VARIABLE "QUEENCTL_WORK_SECRET"
#define BASE64_PREFIX   "whsec_"

static bool signing_make_key(const char *secret, EVP_PKEY **key)
{
    struct buf bytes = {0};
    bool encoded = strncmp(secret, BASE64_PREFIX, strlen(BASE64_PREFIX)) == 0;
    if (!encoded)
        buf_put_slice(&bytes, slice_of(secret));
    else if (!base64_decode(slice_of(secret + strlen(BASE64_PREFIX)), &bytes))
        (void)terminal_error("the secret must be base64 after " BASE64_PREFIX);
    else if (bytes.n == 0)
        (void)terminal_error("the secret has nothing after " BASE64_PREFIX);
    if (bytes.n > 0) {
        *key = EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, NULL, (uint8_t *)bytes.p, bytes.n);
        if (*key == NULL)
            (void)terminal_error("OpenSSL cannot use the secret");
    }
    buf_free(&bytes);
    return *key != NULL;
}

bool signing_load(const char *file, EVP_PKEY **key)
{
    struct buf content = {0};
    struct err err;
    const char *secret = getenv(SECRET_VARIABLE);
    if (file == NULL && secret == NULL)
        return true;
    if (file == NULL) /* an unset shell variable must not turn signing off */
        return *secret != '\0' ? signing_make_key(secret, key)
                               : terminal_error(SECRET_VARIABLE " is empty");
    /* The path is not shown: it is the secret itself if somebody typed --secret TEXT. */
    bool done = settings_secret_read(file, &content, &err)
                    ? signing_make_key(content.p, key)
                    : terminal_error("cannot read the file of --secret-file: %s", err.text);
    buf_free(&content);
    return done;
}

bool signing_list_headers(EVP_PKEY *key, struct job *job, struct buf *list)
{
    struct arena *arena = &job->arena;
    struct buf text = {0}, mac = {0}, encoded = {0};
    const char *id = answer_text(arena, job->message, "id");
    long long now = time(NULL);
    buf_printf(&text, "%s.%lld.", id, now);
    buf_put_slice(&text, job_payload(job));
    bool done =
        signature_mac(signature_algorithm(SLICE_LITERAL("HS256")), key, buf_slice(&text), &mac);
    base64_encode(buf_slice(&mac), &encoded);
    const char *lines[] = {
        answer_format(arena, "Webhook-Id: %s", id),
        answer_format(arena, "Webhook-Timestamp: %lld", now),
        answer_format(arena, "Webhook-Signature: v1,%.*s", SLICE_ARGS(buf_slice(&encoded))),
    };
    buf_put(list, lines, sizeof lines);
    buf_free(&text);
    buf_free(&mac);
    buf_free(&encoded);
    return done;
}
