/* Renders shm/route_stats. Its labels come from the route table, so they need no escaping. */
#include "worker/status/prometheus_routes.h"

#include "shm/route_stats.h"

#include <inttypes.h>

#define REQUESTS "queen_http_route_requests_total"
#define DURATION "queen_http_request_duration_seconds"

/* Leaves the list of labels open. */
static void sample_begin(struct buf *out, const char *name, const struct route_stats *stats)
{
    buf_printf(out, "%s{method=\"%s\",route=\"%s\",long_poll=\"%s\"", name, stats->key.method,
               stats->key.route, stats->key.long_poll ? "true" : "false");
}

static void requests_put(const struct route_stats *stats, struct buf *out)
{
    for (size_t i = 0; i < ROUTE_STATS_STATUSES && stats->statuses[i].status != 0; i++) {
        sample_begin(out, REQUESTS, stats);
        buf_printf(out, ",status=\"%" PRIu64 "\"} %" PRIu64 "\n",
                   (uint64_t)stats->statuses[i].status, (uint64_t)stats->statuses[i].count);
    }
}

static void duration_put(const struct route_stats *stats, struct buf *out)
{
    uint64_t count = 0;
    for (size_t i = 0; i < ROUTE_STATS_BUCKETS; i++) {
        count += stats->buckets[i];
        sample_begin(out, DURATION "_bucket", stats);
        if (route_stats_bounds_us[i] == UINT64_MAX)
            buf_printf(out, ",le=\"+Inf\"} %" PRIu64 "\n", count);
        else
            buf_printf(out, ",le=\"%g\"} %" PRIu64 "\n", (double)route_stats_bounds_us[i] / 1e6,
                       count);
    }
    sample_begin(out, DURATION "_sum", stats);
    buf_printf(out, "} %.6f\n", (double)stats->sum_us / 1e6);
    sample_begin(out, DURATION "_count", stats);
    buf_printf(out, "} %" PRIu64 "\n", count);
}

static void family_put(const struct shm *shm, struct buf *out,
                       void (*put)(const struct route_stats *stats, struct buf *out))
{
    for (size_t i = 0; i < ROUTE_STATS_CELLS; i++) {
        const struct route_stats *stats = route_stats_at(shm, i);
        if (stats != NULL)
            put(stats, out);
    }
}

void prometheus_put_routes(const struct shm *shm, struct buf *out)
{
    BUF_PUT_LITERAL(out, "# HELP " REQUESTS " Requests answered, by route and status.\n"
                         "# TYPE " REQUESTS " counter\n");
    family_put(shm, out, requests_put);
    BUF_PUT_LITERAL(out, "# HELP " DURATION " Time from a request's arrival to its answer.\n"
                         "# TYPE " DURATION " histogram\n");
    family_put(shm, out, duration_put);
}
