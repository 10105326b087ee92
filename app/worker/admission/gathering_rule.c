/* The rules by which a host gathers its load, apart from clocks and connections. */
#include "worker/admission/gathering_rule.h"

enum {
    BUSY_REQUESTS = 4,
    /* Thousandths of a core, for each worker in use. A worker also waits for commits, so it
     * limits the rate well before it fills a core. */
    FULL = 680, /* above it, another worker joins */
    EASY = 620, /* a worker leaves if those before it could do all the work within this */
};

bool gathering_is_busy(const struct slot_load *host)
{
    return host->running >= BUSY_REQUESTS;
}

bool gathering_needs(const struct slot_load *host, bool in_use)
{
    return host->overloaded > 0 ||
           host->engine_permille >= host->in_use_before * (in_use ? EASY : FULL);
}

/* Only half of the excess moves at once, because connections differ in their load. An overloaded
 * worker may use little processor time, so a healthy one gives nothing away meanwhile. */
size_t gathering_surplus(const struct slot_load *host, uint64_t permille, bool overloaded,
                         size_t connections)
{
    if (host->in_use < 2 || (host->overloaded > 0 && !overloaded))
        return 0;
    uint64_t share = host->engine_permille / host->in_use;
    if (4 * permille <= 5 * share)
        return 0;
    return connections * (permille - share) / permille / 2;
}
