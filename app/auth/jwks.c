/* Downloads the JWKS with libcurl: at start, at intervals and on demand. */
#include "auth/jwks.h"

#include "base/logger.h"
#include "base/table.h"
#include "base/version.h"

#include <curl/curl.h>
#include <openssl/crypto.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>

enum {
    JWKS_MAX_BYTES = 1 << 20,
    JWKS_PAUSE_MS = 5000, /* after a failure or an empty set, and between downloads on demand */
};

struct jwks {
    struct jwks_config config;
    struct loop *loop;
    struct loop_timer refresh;
    struct loop_io done; /* an eventfd that the thread writes as its last step */
    uint64_t next_demand_ms[JWKS_REASONS];
    bool running, current;
    pthread_t thread;
    /* The thread owns these while it runs. */
    struct buf document;
    bool downloaded;
    struct err err;
};

static size_t jwks_receive(const char *data, size_t size, size_t count, void *owner)
{
    struct buf *document = owner;
    if (size * count > JWKS_MAX_BYTES - document->n)
        return 0;
    buf_put(document, data, size * count);
    return size * count;
}

bool jwks_download(const struct settings *settings, struct buf *document, struct err *err)
{
    CURL *curl = curl_easy_init();
    if (curl == NULL)
        return err_set(err, "libcurl cannot start a transfer");
    (void)curl_easy_setopt(curl, CURLOPT_URL, settings->jwt_jwks_url);
    (void)curl_easy_setopt(curl, CURLOPT_USERAGENT, "queen/" QUEEN_VERSION);
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)settings->jwt_jwks_timeout_ms);
    (void)curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, jwks_receive);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, document);
    if (*settings->jwt_jwks_ca_file != '\0') {
        (void)curl_easy_setopt(curl, CURLOPT_CAINFO, settings->jwt_jwks_ca_file);
        (void)curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    }
    CURLcode code = curl_easy_perform(curl);
    long status = 0;
    (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_cleanup(curl);
    if (code == CURLE_WRITE_ERROR)
        return err_set(err, "the answer is over %d bytes", JWKS_MAX_BYTES);
    if (code == CURLE_PEER_FAILED_VERIFICATION)
        return err_set(err, "the server's certificate is not trusted, has expired or is for "
                            "another name; a private CA belongs in JWT_JWKS_CA_FILE");
    if (code != CURLE_OK)
        return err_set(err, "%s", curl_easy_strerror(code));
    return status == 200 || err_set(err, "HTTP status %ld", status);
}

static void *jwks_thread(void *owner)
{
    struct jwks *jwks = owner;
    jwks->downloaded = jwks_download(jwks->config.settings, &jwks->document, &jwks->err);
    (void)eventfd_write(jwks->done.fd, 1);
    return NULL;
}

static void jwks_refresh(struct loop_timer *timer)
{
    struct jwks *jwks = TABLE_OWNER(timer, struct jwks, refresh);
    loop_timer_cancel(jwks->loop, timer);
    int error = pthread_create(&jwks->thread, NULL, jwks_thread, jwks);
    jwks->running = error == 0;
    if (error != 0) {
        logger_error("auth", "cannot start the JWKS download: %s", strerror(error));
        loop_timer_set(jwks->loop, timer, loop_now_ms(jwks->loop) + JWKS_PAUSE_MS);
    }
}

static void jwks_done(struct loop_io *io, uint32_t)
{
    struct jwks *jwks = TABLE_OWNER(io, struct jwks, done);
    struct key_set *keys = jwks->config.keys;
    eventfd_t count;
    if (eventfd_read(io->fd, &count) != 0)
        return;
    (void)pthread_join(jwks->thread, NULL);
    jwks->running = false;
    bool replaced =
        jwks->downloaded && key_set_update(keys, buf_slice(&jwks->document), &jwks->err);
    buf_free(&jwks->document);
    jwks->current = replaced;
    if (!replaced)
        logger_warn("auth", "cannot load JWT_JWKS_URL, keeping %zu keys: %s",
                    keys->count - keys->configured, jwks->err.text);
    else if (keys->count == keys->configured)
        logger_warn("auth", "JWT_JWKS_URL lists no supported signature key");
    uint64_t pause_ms = (uint64_t)jwks->config.settings->jwt_jwks_refresh_interval * 1000;
    if ((!replaced || keys->count == keys->configured) && pause_ms > JWKS_PAUSE_MS)
        pause_ms = JWKS_PAUSE_MS;
    loop_timer_set(jwks->loop, &jwks->refresh, loop_now_ms(jwks->loop) + pause_ms);
    jwks->config.finished(jwks->config.owner, replaced);
}

struct jwks *jwks_start(struct loop *loop, const struct jwks_config *config, struct err *err)
{
    /* The process may exit during a download, so OpenSSL must not clean up at exit. */
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
        err_set(err, "cannot initialise libcurl");
        return NULL;
    }
    struct jwks *jwks = mem_alloc(sizeof *jwks);
    *jwks = (struct jwks){.config = *config, .loop = loop, .refresh.fire = jwks_refresh};
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (!loop_watch(loop, &jwks->done, fd, EPOLLIN, jwks_done, err)) {
        free(jwks);
        return NULL;
    }
    jwks_refresh(&jwks->refresh);
    return jwks;
}

void jwks_await(struct jwks *jwks, int timeout_ms)
{
    if (poll(&(struct pollfd){.fd = jwks->done.fd, .events = POLLIN}, 1, timeout_ms) == 1)
        jwks_done(&jwks->done, EPOLLIN);
}

bool jwks_demand(struct jwks *jwks, enum jwks_reason reason)
{
    uint64_t now = loop_now_ms(jwks->loop);
    if (!jwks->running && now >= jwks->next_demand_ms[reason]) {
        jwks->next_demand_ms[reason] = now + JWKS_PAUSE_MS;
        jwks_refresh(&jwks->refresh);
    }
    return jwks->running;
}

bool jwks_is_current(const struct jwks *jwks)
{
    return jwks->current;
}
