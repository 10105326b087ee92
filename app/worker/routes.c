/* Routes: method and path to handler. A path part is decoded after the route was found, so that a
 * queue named "a/b" is one part (contract 1, section 0). */
#include "worker/routes.h"

#include "fcgi/request_input.h"
#include "wire/uri.h"
#include "worker/access/change_guard.h"
#include "worker/access/cors.h"
#include "worker/access/delete_guard.h"
#include "worker/access/gate.h"
#include "worker/access/tenancy.h"
#include "worker/ack/ack.h"
#include "worker/ack/lease.h"
#include "worker/admission/admission.h"
#include "worker/control/group_pause.h"
#include "worker/control/groups.h"
#include "worker/control/lease_end.h"
#include "worker/control/maintenance.h"
#include "worker/control/queue_admin.h"
#include "worker/control/queue_options.h"
#include "worker/control/resources.h"
#include "worker/control/switches.h"
#include "worker/control/why.h"
#include "worker/ephemeral/ephemeral.h"
#include "worker/fetch/fetch.h"
#include "worker/jobs/jobs.h"
#include "worker/kv/kv.h"
#include "worker/kv/locks.h"
#include "worker/messages/dlq.h"
#include "worker/messages/messages.h"
#include "worker/messages/search.h"
#include "worker/messages/traces.h"
#include "worker/pop/pop_request.h"
#include "worker/push/push.h"
#include "worker/queue_file/queue_file.h"
#include "worker/schedules/schedules.h"
#include "worker/status/dashboard.h"
#include "worker/status/health.h"
#include "worker/status/host.h"
#include "worker/status/prometheus.h"
#include "worker/status/status.h"
#include "worker/streams/streams.h"
#include "worker/timers/timers.h"
#include "worker/transaction/transaction.h"

enum { ROUTE_MAX_PARTS = 10 };

/* The GET changes state, so HEAD is refused. No enum: clang warns when two enums are combined. */
#define ROUTE_NO_HEAD 1u

struct route {
    const char *method;
    const char
        *path; /* ":" is a variable part, "*" the rest with its slashes, but for a fixed ending */
    enum access access;
    enum work work;
    void (*call)(const struct route_call *c);
    unsigned flags; /* ROUTE_NO_HEAD, enum reach */
};

static const struct route routes[] = {
    {"POST", "api/v1/push", ACCESS_WRITE, WORK_PUSH, push_handle, BY_QUEUE},
    {"GET", "api/v1/pop/queue/:/partition/:", ACCESS_READ_WRITE, WORK_POP, pop_handle_partition,
     BY_QUEUE | ROUTE_NO_HEAD},
    {"GET", "api/v1/pop/queue/:", ACCESS_READ_WRITE, WORK_POP, pop_handle_queue,
     BY_QUEUE | ROUTE_NO_HEAD},
    {"GET", "api/v1/pop", ACCESS_READ_WRITE, WORK_POP, pop_handle_discovery,
     BY_QUEUE | ROUTE_NO_HEAD},
    {"POST", "api/v1/ack", ACCESS_READ_WRITE, WORK_ACK, ack_handle_single, BY_QUEUE},
    {"POST", "api/v1/ack/batch", ACCESS_READ_WRITE, WORK_ACK, ack_handle_batch, BY_QUEUE},
    {"POST", "api/v1/lease/:/extend", ACCESS_READ_WRITE, WORK_ACK, lease_handle_extend, BY_QUEUE},
    {"POST", "api/v1/transaction", ACCESS_READ_WRITE, WORK_TRANSACTION, transaction_handle,
     BY_QUEUE},
    {"POST", "api/v1/configure", ACCESS_READ_WRITE, WORK_CONTROL, configure_handle, BY_QUEUE},
    {"GET", "api/v1/export", ACCESS_READ, WORK_REPORT, queue_file_handle_export, BY_QUEUE},
    {"POST", "api/v1/apply", ACCESS_READ_WRITE, WORK_BULK, queue_file_handle_apply, BY_QUEUE},
    {"DELETE", "api/v1/resources/queues/:", ACCESS_ADMIN, WORK_BULK, queue_handle_delete, BY_QUEUE},
    {"GET", "api/v1/dlq", ACCESS_READ, WORK_REPORT, dlq_handle_list, BY_QUEUE},
    {"DELETE", "api/v1/dlq", ACCESS_ADMIN, WORK_BULK, dlq_handle_purge, BY_QUEUE},
    {"GET", "api/v1/dlq/reasons", ACCESS_READ, WORK_REPORT, dlq_handle_reasons, BY_QUEUE},
    {"POST", "api/v1/dlq/replay", ACCESS_READ_WRITE, WORK_BULK, dlq_handle_bulk_replay, BY_QUEUE},
    {"POST", "api/v1/dlq/:/replay", ACCESS_READ_WRITE, WORK_CONTROL, dlq_handle_replay, BY_QUEUE},
    {"GET", "api/v1/resources/queues", ACCESS_READ, WORK_REPORT, resources_handle_queues, BY_QUEUE},
    {"GET", "api/v1/resources/queues/:", ACCESS_READ, WORK_GLANCE, resources_handle_queue,
     BY_QUEUE},
    {"GET", "api/v1/resources/queues/:/depth", ACCESS_READ, WORK_GLANCE, resources_handle_depth,
     BY_QUEUE},
    {"GET", "api/v1/resources/queues/:/why", ACCESS_READ, WORK_GLANCE, why_handle, BY_QUEUE},
    {"DELETE", "api/v1/queues/:/clear", ACCESS_ADMIN, WORK_BULK, queue_handle_clear, BY_QUEUE},
    {"GET", "api/v1/resources/overview", ACCESS_READ, WORK_REPORT, resources_handle_overview,
     BY_QUEUE},
    {"GET", "api/v1/resources/activity", ACCESS_READ, WORK_REPORT, resources_handle_activity,
     BY_QUEUE},
    {"GET", "api/v1/resources/attention", ACCESS_READ, WORK_REPORT, dashboard_handle_attention,
     BY_QUEUE},
    {"GET", "api/v1/resources/timers", ACCESS_READ, WORK_REPORT, dashboard_handle_timers, BY_QUEUE},
    {"GET", "api/v1/resources/queues/:/leases", ACCESS_READ, WORK_REPORT, dashboard_handle_leases,
     BY_QUEUE},
    {"GET", "api/v1/resources/namespaces", ACCESS_READ, WORK_REPORT, resources_handle_namespaces,
     BY_QUEUE},
    {"GET", "api/v1/resources/tasks", ACCESS_READ, WORK_REPORT, resources_handle_tasks, BY_QUEUE},
    {"GET", "api/v1/resources/partitions", ACCESS_READ, WORK_REPORT, resources_handle_partitions,
     BY_QUEUE},
    {"GET", "api/v1/resources/queue-options", ACCESS_READ, WORK_GLANCE, queue_options_handle,
     BY_QUEUE},
    {"GET", "api/v1/consumer-groups", ACCESS_READ, WORK_REPORT, groups_handle_list, BY_QUEUE},
    /* before a group's name */
    {"GET", "api/v1/consumer-groups/lagging", ACCESS_READ, WORK_REPORT, groups_handle_lagging,
     BY_QUEUE},
    {"GET", "api/v1/consumer-groups/:", ACCESS_READ, WORK_REPORT, group_handle_detail, BY_QUEUE},
    {"DELETE", "api/v1/consumer-groups/:", ACCESS_ADMIN, WORK_BULK, group_handle_delete, BY_QUEUE},
    {"DELETE", "api/v1/consumer-groups/:/queues/:", ACCESS_ADMIN, WORK_BULK,
     group_handle_delete_queue, BY_QUEUE},
    {"POST", "api/v1/consumer-groups/:/subscription", ACCESS_READ_WRITE, WORK_BULK,
     group_handle_subscription, BY_QUEUE},
    {"POST", "api/v1/consumer-groups/:/queues/:/seek", ACCESS_READ_WRITE, WORK_BULK,
     group_handle_seek_queue, BY_QUEUE},
    {"POST", "api/v1/consumer-groups/:/queues/:/partitions/:/seek", ACCESS_READ_WRITE, WORK_BULK,
     group_handle_seek_partition, BY_QUEUE},
    {"POST", "api/v1/consumer-groups/:/queues/:/pause", ACCESS_READ_WRITE, WORK_CONTROL,
     group_handle_pause, BY_QUEUE},
    {"POST", "api/v1/consumer-groups/:/queues/:/resume", ACCESS_READ_WRITE, WORK_CONTROL,
     group_handle_resume, BY_QUEUE},
    {"POST", "api/v1/consumer-groups/:/queues/:/partitions/:/end-lease", ACCESS_ADMIN, WORK_CONTROL,
     lease_handle_end, BY_QUEUE},
    {"GET", "api/v1/messages", ACCESS_READ, WORK_REPORT, messages_handle_list, BY_QUEUE},
    {"GET", "api/v1/messages/search", ACCESS_READ, WORK_REPORT, search_handle, BY_QUEUE},
    {"GET", "api/v1/messages/:/:", ACCESS_READ, WORK_CONTROL, message_handle_get, BY_QUEUE},
    {"DELETE", "api/v1/messages/:/:", ACCESS_READ_WRITE, WORK_CONTROL, message_handle_delete,
     BY_QUEUE},
    {"POST", "api/v1/messages/:/:/retry", ACCESS_READ_WRITE, WORK_CONTROL, dlq_handle_retry,
     BY_QUEUE},
    {"POST", "api/v1/messages/:/:/dlq", ACCESS_READ_WRITE, WORK_CONTROL, message_handle_dead_letter,
     BY_QUEUE},
    {"GET", "api/v1/jobs/:", ACCESS_READ, WORK_REPORT, jobs_handle_list, BY_QUEUE},
    {"POST", "api/v1/jobs/:", ACCESS_READ_WRITE, WORK_BULK, jobs_handle_bulk, BY_QUEUE},
    {"GET", "api/v1/jobs/:/:", ACCESS_READ, WORK_GLANCE, job_handle_get, BY_QUEUE},
    {"POST", "api/v1/jobs/:/:/cancel", ACCESS_READ_WRITE, WORK_CONTROL, job_handle_cancel,
     BY_QUEUE},
    {"POST", "api/v1/jobs/:/:/progress", ACCESS_READ_WRITE, WORK_KEYS, job_handle_progress,
     BY_QUEUE},
    {"POST", "api/v1/jobs/:/:/run", ACCESS_READ_WRITE, WORK_CONTROL, job_handle_run, BY_QUEUE},
    {"POST", "api/v1/traces", ACCESS_READ_WRITE, WORK_KEYS, traces_handle_add, BY_QUEUE},
    {"GET", "api/v1/traces/names", ACCESS_READ, WORK_REPORT, traces_handle_names, BY_TENANT},
    /* before a message's address */
    {"GET", "api/v1/traces/by-name/:", ACCESS_READ, WORK_REPORT, traces_handle_by_name, BY_QUEUE},
    {"GET", "api/v1/traces/:/:", ACCESS_READ, WORK_CONTROL, traces_handle_message, BY_QUEUE},
    {"POST", "api/v1/kv", ACCESS_READ_WRITE, WORK_KEYS, kv_handle_batch, BY_TENANT},
    {"GET", "api/v1/kv/:/*", ACCESS_READ, WORK_KEYS, kv_handle_get, BY_TENANT},
    {"PUT", "api/v1/kv/:/*", ACCESS_READ_WRITE, WORK_KEYS, kv_handle_put, BY_TENANT},
    {"DELETE", "api/v1/kv/:/*", ACCESS_READ_WRITE, WORK_KEYS, kv_handle_delete, BY_TENANT},
    {"GET", "api/v1/resources/kv/namespaces", ACCESS_READ, WORK_REPORT, kv_handle_namespaces,
     BY_TENANT},
    {"POST", "api/v1/resources/kv/list", ACCESS_READ, WORK_REPORT, kv_handle_list, BY_TENANT},
    {"POST", "api/v1/locks", ACCESS_READ_WRITE, WORK_RENEWAL, locks_handle, BY_TENANT},
    {"POST", "api/v1/timers", ACCESS_WRITE, WORK_KEYS, timers_handle_batch, BY_QUEUE},
    {"GET", "api/v1/timers/:", ACCESS_READ, WORK_KEYS, timers_handle_list, BY_QUEUE},
    {"GET", "api/v1/timers/:/*", ACCESS_READ, WORK_KEYS, timers_handle_get, BY_QUEUE},
    {"DELETE", "api/v1/timers/:/*", ACCESS_READ_WRITE, WORK_KEYS, timers_handle_cancel, BY_QUEUE},
    {"GET", "api/v1/schedules", ACCESS_READ, WORK_REPORT, schedules_handle_list, BY_QUEUE},
    {"GET", "api/v1/schedules/:", ACCESS_READ, WORK_REPORT, schedules_handle_list_queue, BY_QUEUE},
    {"PUT", "api/v1/schedules/:/*", ACCESS_READ_WRITE, WORK_CONTROL, schedules_handle_put,
     BY_QUEUE},
    {"GET", "api/v1/schedules/:/*", ACCESS_READ, WORK_CONTROL, schedules_handle_get, BY_QUEUE},
    {"DELETE", "api/v1/schedules/:/*", ACCESS_READ_WRITE, WORK_CONTROL, schedules_handle_delete,
     BY_QUEUE},
    {"POST", "api/v1/schedules/:/*/pause", ACCESS_READ_WRITE, WORK_CONTROL, schedules_handle_pause,
     BY_QUEUE},
    {"POST", "api/v1/schedules/:/*/resume", ACCESS_READ_WRITE, WORK_CONTROL,
     schedules_handle_resume, BY_QUEUE},
    {"POST", "api/v1/schedules/:/*/run", ACCESS_READ_WRITE, WORK_CONTROL, schedules_handle_run,
     BY_QUEUE},
    {"POST", "api/v1/fetch", ACCESS_READ, WORK_FETCH, fetch_handle, BY_QUEUE},
    {"POST", "api/v1/fetch/offsets", ACCESS_READ, WORK_FETCH, fetch_handle_offsets, BY_QUEUE},
    {"POST", "api/v1/partitions/changed", ACCESS_READ, WORK_FETCH, fetch_handle_changed, BY_QUEUE},
    {"POST", "api/v1/ephemeral/push", ACCESS_WRITE, WORK_KEYS, ephemeral_handle_push, BY_QUEUE},
    {"GET", "api/v1/ephemeral/pop", ACCESS_READ_WRITE, WORK_EPHEMERAL_POP, ephemeral_handle_pop,
     BY_QUEUE | ROUTE_NO_HEAD},
    {"POST", "api/v1/ephemeral/ack", ACCESS_READ_WRITE, WORK_RENEWAL, ephemeral_handle_ack,
     BY_QUEUE},
    {"POST", "api/v1/ephemeral/configure", ACCESS_READ_WRITE, WORK_CONTROL,
     ephemeral_handle_configure, BY_QUEUE},
    {"POST", "api/v1/ephemeral/reset", ACCESS_READ_WRITE, WORK_BULK, ephemeral_handle_reset,
     BY_QUEUE},
    {"DELETE", "api/v1/ephemeral/queue/:", ACCESS_READ_WRITE, WORK_BULK, ephemeral_handle_delete,
     BY_QUEUE},
    {"GET", "api/v1/ephemeral/queues", ACCESS_READ, WORK_REPORT, ephemeral_handle_list, BY_QUEUE},
    {"GET", "api/v1/ephemeral/queues/:/depth", ACCESS_READ, WORK_GLANCE, ephemeral_handle_depth,
     BY_QUEUE},
    {"GET", "api/v1/system/maintenance", ACCESS_ADMIN, WORK_WATCH, maintenance_handle_get, 0},
    {"POST", "api/v1/system/maintenance", ACCESS_ADMIN, WORK_WATCH, maintenance_handle_set, 0},
    {"GET", "api/v1/system/maintenance/pop", ACCESS_ADMIN, WORK_WATCH, maintenance_handle_pop_get,
     0},
    {"POST", "api/v1/system/maintenance/pop", ACCESS_ADMIN, WORK_WATCH, maintenance_handle_pop_set,
     0},
    {"GET", "api/v1/system/kv-timers", ACCESS_ADMIN, WORK_WATCH, switches_handle_get, 0},
    {"POST", "api/v1/system/kv-timers", ACCESS_ADMIN, WORK_WATCH, switches_handle_set, 0},
    {"POST", "streams/v1/queries", ACCESS_READ_WRITE, WORK_STREAM, streams_handle_register,
     BY_QUEUE},
    {"POST", "streams/v1/state/get", ACCESS_READ, WORK_STREAM, streams_handle_state_get, BY_QUEUE},
    {"POST", "streams/v1/state/partitions", ACCESS_READ, WORK_STREAM,
     streams_handle_state_partitions, BY_QUEUE},
    {"POST", "streams/v1/claim", ACCESS_READ_WRITE, WORK_STREAM, streams_handle_claim, BY_QUEUE},
    {"POST", "streams/v1/cycle", ACCESS_READ_WRITE, WORK_STREAM, streams_handle_cycle, BY_QUEUE},
    {"GET", "health", ACCESS_PUBLIC, WORK_WATCH, health_handle, NO_DATA},
    {"GET", "api/v1/whoami", ACCESS_READ, WORK_WATCH, tenancy_handle_whoami, BY_QUEUE},
    {"GET", "status", ACCESS_READ, WORK_WATCH, status_handle, NO_DATA},
    {"GET", "api/v1/status", ACCESS_READ, WORK_REPORT, status_handle_overall, 0},
    {"GET", "api/v1/status/queues", ACCESS_READ, WORK_REPORT, status_handle_queues, BY_QUEUE},
    {"GET", "api/v1/status/queues/:", ACCESS_READ, WORK_REPORT, status_handle_queue, BY_QUEUE},
    {"GET", "api/v1/status/analytics", ACCESS_READ, WORK_REPORT, status_handle_analytics, BY_QUEUE},
    {"GET", "api/v1/status/buffers", ACCESS_READ, WORK_WATCH, status_handle_buffers, 0},
    {"POST", "api/v1/stats/refresh", ACCESS_ADMIN, WORK_BULK, status_handle_refresh, 0},
    {"GET", "api/v1/analytics/system-metrics", ACCESS_READ, WORK_REPORT, analytics_handle_system,
     0},
    {"GET", "api/v1/analytics/worker-metrics", ACCESS_READ, WORK_REPORT, analytics_handle_workers,
     0},
    {"GET", "api/v1/analytics/postgres-stats", ACCESS_READ, WORK_REPORT, analytics_handle_postgres,
     0},
    {"GET", "api/v1/analytics/queue-lag", ACCESS_READ, WORK_REPORT, analytics_handle_queue_lag,
     BY_QUEUE},
    {"GET", "api/v1/analytics/queue-ops", ACCESS_READ, WORK_REPORT, analytics_handle_queue_ops,
     BY_QUEUE},
    {"GET", "api/v1/analytics/queue-parked-replicas", ACCESS_READ, WORK_REPORT,
     analytics_handle_parked, BY_QUEUE},
    {"GET", "api/v1/analytics/retention", ACCESS_READ, WORK_REPORT, analytics_handle_retention,
     BY_QUEUE},
    {"GET", "api/v1/system/shared-state", ACCESS_ADMIN, WORK_WATCH, shared_state_handle, 0},
    {"GET", "metrics", ACCESS_PUBLIC, WORK_WATCH, metrics_handle_json, 0},
    {"GET", "metrics/prometheus", ACCESS_PUBLIC, WORK_WATCH, metrics_handle_prometheus, 0},
};

/* Compares the path's parts with a pattern; collects the variable parts, still encoded. count may
 * be above ROUTE_MAX_PARTS: then only a pattern that takes the rest can match. */
static bool route_matches(const char *pattern, struct slice path, const struct slice *parts,
                          size_t count, struct slice names[ROUTE_MAX_NAMES])
{
    size_t part = 0, name = 0;
    const char *p = pattern;
    for (;;) {
        size_t n = strcspn(p, "/");
        if (part == count || part == ROUTE_MAX_PARTS)
            return false;
        if (n == 1 && *p == '*') {
            const char *rest = parts[part].p;
            size_t left = (size_t)(path.p + path.n - rest), ending = strlen(p + 1);
            if (left < ending || memcmp(rest + left - ending, p + 1, ending) != 0)
                return false;
            names[name] = (struct slice){rest, left - ending};
            return true;
        }
        if (n == 1 && *p == ':')
            names[name++] = parts[part];
        else if (parts[part].n != n || memcmp(parts[part].p, p, n) != 0)
            return false;
        part++;
        if (p[n] == '\0')
            return part == count;
        p += n + 1;
    }
}

/* A DELETE route that is not listed has no filters. */
static const struct {
    void (*call)(const struct route_call *c);
    struct delete_rule rule;
} delete_rules[] = {
    {dlq_handle_purge, {.filters = dlq_filters}},
    {queue_handle_delete, {.path_fields = {"queue"}}},
    {queue_handle_clear, {(const char *const[]){"partition", "counts", NULL}, {"queue"}, NULL}},
    {group_handle_delete,
     {(const char *const[]){"deleteMetadata", "counts", NULL}, {"consumerGroup"}, NULL}},
    {group_handle_delete_queue,
     {(const char *const[]){"deleteMetadata", "counts", NULL}, {"consumerGroup", "queue"}, NULL}},
    {message_handle_delete, {.path_fields = {"partitionId", "transactionId"}}},
    {timers_handle_cancel, {(const char *const[]){"txn", NULL}, {"queue", "timerKey"}, "txn"}},
    {schedules_handle_delete, {.path_fields = {"queue", "key"}}},
    {ephemeral_handle_delete, {.path_fields = {"queue"}}},
};

/* False: refused and answered. */
static bool route_check_delete(const struct route *route, const struct route_call *c)
{
    struct delete_rule rule = {0};
    for (size_t i = 0; i < sizeof delete_rules / sizeof *delete_rules; i++)
        if (delete_rules[i].call == route->call)
            rule = delete_rules[i].rule;
    return delete_guard_admit(c, &rule);
}

/* A route that is not listed has no dry run and nothing to select. */
static const struct {
    void (*call)(const struct route_call *c);
    struct change_rule rule;
} change_rules[] = {
    {group_handle_pause, {TARGET_MESSAGES, .has_dry_run = true}},
    {group_handle_resume, {TARGET_MESSAGES, .has_dry_run = true}},
    {group_handle_seek_queue, {TARGET_MESSAGES, true, .field = FIELD_TIMESTAMP}},
    {group_handle_seek_partition, {TARGET_MESSAGES, true, FIELD_TIMESTAMP, .ids = IDS_OF_CURSOR}},
    {group_handle_subscription, {TARGET_QUEUES, .field = FIELD_SUBSCRIPTION}},
    {lease_handle_end, {TARGET_MESSAGES, true, .ids = IDS_OF_LEASE}},
    {schedules_handle_pause, {TARGET_MESSAGES, true, .ids = IDS_OF_SCHEDULE}},
    {schedules_handle_resume, {TARGET_MESSAGES, true, .ids = IDS_OF_SCHEDULE}},
    {schedules_handle_run, {TARGET_MESSAGES, true, .ids = IDS_OF_SCHEDULE}},
    {dlq_handle_bulk_replay, {.has_dry_run = true}},
    {jobs_handle_bulk, {.has_dry_run = true}},
    {message_handle_dead_letter, {TARGET_GROUPS, .field = FIELD_GROUP, .ids = IDS_OF_CURSOR}},
    {ephemeral_handle_reset, {TARGET_MESSAGES, .field = FIELD_QUEUE}},
    {configure_handle, {.field = FIELD_MODE}},
    {queue_file_handle_apply, {TARGET_QUEUES, .has_dry_run = true}},
    {kv_handle_put, {.field = FIELD_EXPECT}},
    {kv_handle_delete, {.field = FIELD_EXPECT}},
    {maintenance_handle_set, {TARGET_QUEUES, .spans_tenants = true}},
    {maintenance_handle_pop_set, {TARGET_QUEUES, .spans_tenants = true}},
    {switches_handle_set, {TARGET_QUEUES, .spans_tenants = true}},
};

static bool route_is_of_schedule(const struct route *route)
{
    return strstr(route->path, "/schedules/") != NULL;
}

static enum change_conditions route_conditions(const struct route *route)
{
    if (route->call == kv_handle_put || route->call == kv_handle_delete ||
        route->call == kv_handle_batch || route_is_of_schedule(route))
        return CONDITIONS_READ;
    if (route->call == configure_handle || route->call == ephemeral_handle_configure ||
        route->call == timers_handle_batch || route->call == queue_file_handle_apply)
        return CONDITIONS_REFUSED_UPSERT;
    bool is_action = route->work == WORK_CONTROL || route->work == WORK_BULK ||
                     route->work == WORK_WATCH || route->call == timers_handle_cancel;
    return is_action && route->call != status_handle_refresh ? CONDITIONS_REFUSED
                                                             : CONDITIONS_IGNORED;
}

/* False: refused and answered. */
static bool route_check_change(const struct route *route, const struct route_call *c)
{
    struct change_rule rule = {0};
    if (route->flags & ROUTE_NO_HEAD)
        return change_guard_admit(c, rule);
    /* A refused extension would let the lease expire, and the work run twice. */
    if (route->access == ACCESS_READ || strcmp(route->method, "GET") == 0 ||
        route->call == lease_handle_extend)
        return true;
    if (!change_guard_admit_headers(c->r, route_conditions(route)))
        return false;
    if (strcmp(route->method, "DELETE") == 0 && route->call != kv_handle_delete)
        return route_check_delete(route, c);
    for (size_t i = 0; i < sizeof change_rules / sizeof *change_rules; i++)
        if (change_rules[i].call == route->call)
            rule = change_rules[i].rule;
    /* The guard expects a queue in the second place. */
    const struct route_call of_schedule = {
        .w = c->w, .r = c->r, .caller = c->caller, .names[1] = c->names[0]};
    return change_guard_admit(route_is_of_schedule(route) ? &of_schedule : c, rule);
}

static void route_call(const struct route *route, struct worker *w, struct request *r,
                       const struct slice encoded[ROUTE_MAX_NAMES])
{
    struct route_call c = {.w = w, .r = r, .caller = scope_caller(r)};
    for (int i = 0; i < ROUTE_MAX_NAMES; i++) {
        if (encoded[i].p != NULL && !uri_decode(encoded[i], false, request_arena(r), &c.names[i])) {
            request_answer_error(r, 400, "bad path: malformed percent escape");
            return;
        }
    }
    if (!request_input_begin(r))
        return;
    if (!route_check_change(route, &c))
        return;
    if (tenancy_admit(&c, route->flags))
        route->call(&c);
    request_input_end();
}

/* 405 needs an Allow header with every method the path knows (RFC 9110, 15.5.6). */
static void route_answer_unknown(struct request *r, const char *allow)
{
    struct buf body = {0}, headers = {0};
    if (*allow == '\0') {
        BUF_PUT_LITERAL(&body, "{\"error\":\"Not Found\",\"code\":\"no_such_route\"}");
        request_answer(r, 404, NULL, (struct slice){0}, &body);
        return;
    }
    BUF_PUT_LITERAL(&body, "{\"error\":\"Method Not Allowed\",\"code\":\"method_not_allowed\"}");
    buf_printf(&headers, "Allow: %s\r\n", allow);
    request_answer(r, 405, NULL, buf_slice(&headers), &body);
    buf_free(&headers);
}

/* The request's state from screening until its handler runs. */
struct route_match {
    struct worker *w;
    const struct route *route;           /* NULL if no route has this path and method */
    struct slice names[ROUTE_MAX_NAMES]; /* still encoded */
    char allow[64];                      /* the path's methods, if route is NULL */
};

/* HEAD of a read-only page is its GET without a body; of a pop it would take messages. */
static bool route_takes(const struct route *route, struct slice method)
{
    return slice_is(method, route->method) ||
           (slice_is(method, "HEAD") && strcmp(route->method, "GET") == 0 &&
            !(route->flags & ROUTE_NO_HEAD));
}

static struct route_match route_find(const struct request_head *head)
{
    struct route_match match = {0};
    struct slice path, query, parts[ROUTE_MAX_PARTS + 1];
    uri_split(head->target, &path, &query);
    size_t count = uri_segments(path, parts, ROUTE_MAX_PARTS);
    for (size_t i = 0; i < sizeof routes / sizeof *routes; i++) {
        memset(match.names, 0, sizeof match.names);
        if (!route_matches(routes[i].path, path, parts, count, match.names))
            continue;
        if (route_takes(&routes[i], head->method)) {
            match.route = &routes[i];
            break;
        }
        if (*match.allow != '\0')
            strcat(match.allow, ", "); /* a path has at most a handful of methods of 6 letters */
        strcat(match.allow, routes[i].method);
    }
    return match;
}

void routes_screen(struct worker *w, struct request *r)
{
    if (cors_screen(&w->settings, r))
        return;
    struct route_match *match = arena_alloc(request_arena(r), sizeof *match);
    *match = route_find(request_head(r));
    match->w = w;
    request_set_state(r, match);
    const struct route *route = match->route;
    if (route != NULL)
        request_set_route(r, (struct request_route){route->method, route->path});
    if (w->gate != NULL)
        gate_screen(w->gate, r, route != NULL ? route->access : ACCESS_READ_WRITE);
    else
        routes_admit(r);
}

void routes_admit(struct request *r)
{
    const struct route_match *match = request_state(r);
    struct route_call c = {.w = match->w, .r = r, .caller = scope_caller(r)};
    struct uuid tenant = tenancy_tenant(&c);
    admission_enter(match->w, r, match->route != NULL ? match->route->work : WORK_WATCH, &tenant);
}

void routes_dispatch(struct request *r)
{
    const struct route_match *match = request_state(r);
    admission_arrived(r);
    if (match->route != NULL)
        route_call(match->route, match->w, r, match->names);
    else
        route_answer_unknown(r, match->allow);
}
