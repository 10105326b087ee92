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
#define WHITE_SPACE     " \t\r\n"

static bool signing_add_key(struct signing *signing, struct slice bytes)
{
    EVP_PKEY *key =
        EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, NULL, (const uint8_t *)bytes.p, bytes.n);
    if (key == NULL)
        return terminal_error("OpenSSL cannot use the secret");
    signing->keys = mem_realloc(signing->keys, (signing->count + 1) * sizeof(EVP_PKEY *));
    signing->keys[signing->count++] = key;
    return true;
}

static bool secret_is_encoded(const char *text)
{
    return strncmp(text, BASE64_PREFIX, strlen(BASE64_PREFIX)) == 0;
}

/* White space separates several secrets. */
static bool signing_add_encoded(struct signing *signing, const char *text, const char *source)
{
    struct buf bytes = {0};
    bool done = true;
    while (done && *text != '\0') {
        size_t length = strcspn(text, WHITE_SPACE), prefix = strlen(BASE64_PREFIX);
        buf_clear(&bytes);
        if (!secret_is_encoded(text) ||
            !base64_decode((struct slice){text + prefix, length - prefix}, &bytes))
            done = terminal_error("%s: the secret must be base64 after " BASE64_PREFIX
                                  ", padded and on one line",
                                  source);
        else if (bytes.n == 0)
            done = terminal_error("%s: the secret has nothing after " BASE64_PREFIX, source);
        else
            done = signing_add_key(signing, buf_slice(&bytes));
        text += length + strspn(text + length, WHITE_SPACE);
    }
    buf_free(&bytes);
    return done;
}

static bool signing_add(struct signing *signing, const char *text, const char *source,
                        struct secrets *secrets)
{
    secrets_add_whole(secrets, slice_of(text));
    if (secret_is_encoded(text)) {
        secrets_add(secrets, slice_of(text));
        return signing_add_encoded(signing, text, source);
    }
    const char *stray = settings_secret_stray(SECRET_VARIABLE, text);
    if (stray != NULL)
        terminal_note("queenctl: warning: %s has %s; that becomes part of the key", source, stray);
    terminal_note("queenctl: warning: %s does not start with " BASE64_PREFIX
                  ", so its text is the key. Standard Webhooks libraries would read it as base64: "
                  "give them " BASE64_PREFIX " and the base64 of that text",
                  source);
    return signing_add_key(signing, slice_of(text));
}

/* An unreadable path is not shown: it is the secret itself if somebody typed --secret TEXT. */
static bool signing_add_file(struct signing *signing, const char *file, struct secrets *secrets)
{
    struct buf content = {0};
    struct err err;
    bool done = settings_secret_read(file, &content, &err)
                    ? signing_add(signing, content.p, file, secrets)
                    : terminal_error("cannot read the file of --secret-file: %s", err.text);
    buf_free(&content);
    return done;
}

bool signing_load(struct signing *signing, const struct options *options, struct secrets *secrets)
{
    const char *file, *variable = getenv(SECRET_VARIABLE);
    for (int i = 0; (file = options_value(options, OPT_SECRET_FILE, i)) != NULL; i++)
        if (!signing_add_file(signing, file, secrets))
            return false;
    if (variable != NULL && signing->count > 0)
        terminal_note("queenctl: warning: " SECRET_VARIABLE " is ignored beside --secret-file");
    else if (variable != NULL && *variable == '\0') /* an unset shell variable, probably */
        return terminal_error(SECRET_VARIABLE " is empty");
    else if (variable != NULL && !signing_add(signing, variable, SECRET_VARIABLE, secrets))
        return false;
    if (signing->count == 0)
        terminal_note("queenctl: requests are not signed; --secret-file or " SECRET_VARIABLE
                      " signs them");
    else
        terminal_note("queenctl: requests are signed with %zu secret%s", signing->count,
                      signing->count > 1 ? "s" : "");
    return true;
}

void signing_free(struct signing *signing)
{
    while (signing->count > 0)
        EVP_PKEY_free(signing->keys[--signing->count]);
    free(signing->keys);
}

bool signing_list_headers(const struct signing *signing, struct job *job, struct buf *list)
{
    struct arena *arena = &job->arena;
    struct buf text = {0}, mac = {0}, encoded = {0};
    const char *id = answer_text(arena, job->message, "id");
    long long now = time(NULL);
    buf_printf(&text, "%s.%lld.", id, now);
    buf_put_slice(&text, job_payload(job));
    bool done = true;
    BUF_PUT_LITERAL(&encoded, "Webhook-Signature:");
    for (size_t i = 0; done && i < signing->count; i++) {
        buf_clear(&mac);
        done = signature_mac(signature_algorithm(SLICE_LITERAL("HS256")), signing->keys[i],
                             buf_slice(&text), &mac);
        BUF_PUT_LITERAL(&encoded, " v1,");
        base64_encode(buf_slice(&mac), &encoded);
    }
    const char *lines[] = {
        answer_format(arena, "Webhook-Id: %s", id),
        answer_format(arena, "Webhook-Timestamp: %lld", now),
        arena_cstr(arena, buf_slice(&encoded)),
    };
    buf_put(list, lines, sizeof lines);
    buf_free(&text);
    buf_free(&mac);
    buf_free(&encoded);
    return done;
}
