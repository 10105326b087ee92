/* Sends the wake-up that a stopping client's polls receive as the event `stop`. */
#include "worker/pop/wait/pop_stop.h"

#include "worker/core/scope.h"
#include "worker/wait/wake.h"

#include <openssl/sha.h>

/* Hashes the name that log_recent_changes_v1 reports: the start of worker_key_v1, as a UUID. */
uint64_t pop_stop_key(const struct request *r, struct slice worker_id)
{
    char name[UUID_TEXT_SIZE];
    struct slice scope = scope_text(scope_of(r));
    if (scope.n == 0) {
        uuid_format(&scope_default_tenant, name);
        scope = (struct slice){name, sizeof name};
    }
    struct buf text = {0};
    buf_put_slice(&text, scope);
    buf_putc(&text, '\n');
    buf_put_slice(&text, worker_id);
    unsigned char worker_key[SHA256_DIGEST_LENGTH];
    if (SHA256((const unsigned char *)text.p, text.n, worker_key) == NULL)
        die("libcrypto cannot compute SHA256");
    buf_free(&text);

    struct uuid start;
    memcpy(start.bytes, worker_key, sizeof start.bytes);
    uuid_format(&start, name);
    return table_hash((struct slice){name, sizeof name}, (struct slice){0});
}

void pop_stop_announce(struct worker *w, const struct request *r, struct slice worker_id)
{
    wake_send(w, pop_stop_key(r, worker_id), 0, 0);
}
