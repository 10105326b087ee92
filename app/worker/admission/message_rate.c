/* Charges a request's messages to its token's budget. */
#include "worker/admission/message_rate.h"

#include "base/clock.h"
#include "shm/rates.h"
#include "worker/admission/admission.h"

#include <stdio.h>

enum { US_PER_S = 1000000 };

/* A token with another rate starts with a full budget, or it would inherit a longer period's debt.
 */
static uint64_t budget_key(const struct worker *w, const struct request *r,
                           const struct caller *caller)
{
    const uint64_t owner[] = {rates_salt(w->shm), admission_tenant(r), (uint64_t)caller->rate.count,
                              (uint64_t)caller->rate.seconds};
    return table_hash((struct slice){(const char *)owner, sizeof owner},
                      caller->shares_rate ? caller->minter : caller->name);
}

static void add_retry_after(struct request *r, uint64_t wait_us)
{
    char seconds[sizeof "18446744073709551615"];
    (void)snprintf(seconds, sizeof seconds, "%llu",
                   (unsigned long long)((wait_us + US_PER_S - 1) / US_PER_S));
    request_add_header(r, "Retry-After", slice_of(seconds));
}

bool message_rate_refuses(struct worker *w, struct request *r, size_t count)
{
    const struct caller *caller = scope_caller(r);
    struct rate rate = caller->rate;
    if (rate.count == 0 || count == 0)
        return false;
    bool can_fit = count <= (uint64_t)rate.count;
    if (can_fit) {
        uint64_t wait_us =
            rates_take(w->shm, budget_key(w, r, caller), rate, count, clock_mono_us());
        if (wait_us == 0)
            return false;
        add_retry_after(r, wait_us);
    }
    admission_set_reason(r, REFUSED_CLIENT_RATE);
    request_set_code(r, "client_rate_limited");
    request_answer_error(r, 429,
                         "the token allows %lld messages in %lld s, and this request has %zu; %s",
                         (long long)rate.count, (long long)rate.seconds, count,
                         can_fit ? "send it again later" : "send smaller batches");
    return true;
}

bool message_rate_refuses_schedule(struct request *r)
{
    if (scope_caller(r)->rate.count == 0)
        return false;
    request_set_code(r, "forbidden");
    request_answer_error(r, 403,
                         "a token with a message rate cannot store a schedule, whose "
                         "messages no rate limits");
    return true;
}
