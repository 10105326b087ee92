/* Routes: method and path to handler. A path part is decoded after the route was found, so that a
 * queue named "a/b" is one part (contract 1, section 0). */
#include "worker/routes.h"

#include "fcgi/request_input.h"
#include "wire/uri.h"
#include "worker/access/block_guard.h"
#include "worker/access/block_wait.h"
#include "worker/access/change_guard.h"
#include "worker/access/cors.h"
#include "worker/access/delete_guard.h"
#include "worker/access/gate.h"
#include "worker/access/sign_on.h"
#include "worker/access/tenancy.h"
#include "worker/access/tokens.h"
#include "worker/ack/ack_route.h"
#include "worker/ack/renew_route.h"
#include "worker/admission/admission.h"
#include "worker/control/blocks.h"
#include "worker/control/erase.h"
#include "worker/control/group_configure.h"
#include "worker/control/group_pause.h"
#include "worker/control/groups.h"
#include "worker/control/lease_end.h"
#include "worker/control/maintenance.h"
#include "worker/control/queue_admin.h"
#include "worker/control/queue_options.h"
#include "worker/control/resources.h"
#include "worker/control/switches.h"
#include "worker/control/truncate.h"
#include "worker/control/why.h"
#include "worker/core/task_header.h"
#include "worker/ephemeral/ephemeral.h"
#include "worker/feed/feed.h"
#include "worker/fetch/fetch.h"
#include "worker/flows/flow_show.h"
#include "worker/jobs/jobs.h"
#include "worker/kv/kv.h"
#include "worker/kv/locks.h"
#include "worker/messages/dlq.h"
#include "worker/messages/messages.h"
#include "worker/messages/search.h"
#include "worker/messages/traces.h"
#include "worker/pop/request/pop_route.h"
#include "worker/push/push.h"
#include "worker/queue_file/queue_file.h"
#include "worker/schedules/schedules.h"
#include "worker/sqs/endpoint.h"
#include "worker/status/dashboard.h"
#include "worker/status/group_progress.h"
#include "worker/status/health.h"
#include "worker/status/host.h"
#include "worker/status/prometheus.h"
#include "worker/status/status.h"
#include "worker/streams/streams.h"
#include "worker/timers/timers.h"
#include "worker/transaction/transaction.h"
#include "worker/workers/workers.h"

enum { ROUTE_MAX_PARTS = 10 };

enum route_flag {
    ROUTE_NO_HEAD = 1 << 0,         /* the GET changes state, so HEAD is refused */
    ROUTE_UNGUARDED = 1 << 1,       /* a change that no guard may refuse */
    ROUTE_NO_DELETE_GUARD = 1 << 2, /* a DELETE that is checked by `change`, not by `deletion` */
    ROUTE_QUEUE_FIRST = 1 << 3,     /* for `change`: the path names a queue, but no group */
    ROUTE_WHILE_SUSPENDED = 1 << 4, /* a suspended tenant may call it too */
    ROUTE_HAS_PAYLOADS = 1 << 5,    /* a route of control whose body may be as large as a push */
};

/* A row says everything about its route. It names the members from `reach` on, and leaves out those
 * that are zero. Tests read the rows, and expect the members in this order. */
struct route {
    const char *method;
    /* ":" is a variable part, "*" the rest with its slashes, but for a fixed ending. */
    const char *path;
    enum access access;
    enum work work;
    void (*call)(const struct route_call *c);
    enum reach reach;
    unsigned flags; /* enum route_flag */
    /* The next three are unused with ACCESS_READ, and for a GET that changes nothing. */
    enum change_conditions conditions; /* unused for a GET; zero refuses them */
    struct change_rule change;         /* zero: no dry run and nothing to select */
    struct delete_rule deletion;       /* replaces `change` for a DELETE; zero: no filters */
    struct request_labels labels;
};

#define FILTERS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define LACKS_OF_POP (STRAY_WHERE | STRAY_ADDRESS)

/* The first row that matches takes the request, so the busiest routes come first. */
static const struct route routes[] = {
    {"POST", "api/v1/push", ACCESS_WRITE, WORK_PUSH, push_handle, .reach = BY_GRANT,
     .conditions = CONDITIONS_IGNORED},
    {"GET", "api/v1/pop/queue/:/partition/:", ACCESS_READ_WRITE, WORK_POP, pop_handle_partition,
     .reach = BY_GRANT, .flags = ROUTE_NO_HEAD, .change = {.lacks = LACKS_OF_POP},
     .labels = {.queue_part = 1, .long_poll = true}},
    {"GET", "api/v1/pop/queue/:", ACCESS_READ_WRITE, WORK_POP, pop_handle_queue, .reach = BY_GRANT,
     .flags = ROUTE_NO_HEAD, .change = {.lacks = LACKS_OF_POP},
     .labels = {.queue_part = 1, .long_poll = true}},
    {"GET", "api/v1/pop", ACCESS_READ_WRITE, WORK_POP, pop_handle_discovery, .reach = BY_QUEUE,
     .flags = ROUTE_NO_HEAD, .change = {.lacks = LACKS_OF_POP}, .labels = {.long_poll = true}},
    {"POST", "api/v1/pop/queues", ACCESS_READ_WRITE, WORK_POP, pop_handle_list, .reach = BY_GRANT,
     .conditions = CONDITIONS_IGNORED, .change = {.lacks = STRAY_WHERE},
     .labels = {.long_poll = true}},
    {"POST", "api/v1/ack", ACCESS_READ_WRITE, WORK_ACK, ack_handle_single, .reach = BY_GRANT,
     .conditions = CONDITIONS_IGNORED},
    {"POST", "api/v1/ack/batch", ACCESS_READ_WRITE, WORK_ACK, ack_handle_batch, .reach = BY_GRANT,
     .conditions = CONDITIONS_IGNORED, .change = {.lacks = STRAY_WHERE}},
    /* A lease id lets its holder settle messages, so it is masked, as in the access log. */
    {"POST", "api/v1/lease/:/extend", ACCESS_READ_WRITE, WORK_RENEWAL, lease_handle_extend,
     .reach = BY_GRANT, .flags = ROUTE_UNGUARDED,
     .labels = {.masked_path = "/api/v1/lease/*/extend"}},
    {"POST", "api/v1/transaction", ACCESS_READ_WRITE, WORK_TRANSACTION, transaction_handle,
     .reach = BY_GRANT, .conditions = CONDITIONS_IGNORED, .change = {.lacks = STRAY_APPEND}},
    {"POST", "api/v1/configure", ACCESS_READ_WRITE, WORK_CONTROL, configure_handle,
     .reach = BY_QUEUE, .conditions = CONDITIONS_REFUSED_UPSERT,
     .change = {.has_dry_run = true, .field = FIELD_MODE}},
    {"GET", "api/v1/export", ACCESS_READ, WORK_REPORT, queue_file_handle_export, .reach = BY_QUEUE},
    {"POST", "api/v1/apply", ACCESS_READ_WRITE, WORK_BULK, queue_file_handle_apply,
     .reach = BY_QUEUE, .flags = ROUTE_HAS_PAYLOADS, .conditions = CONDITIONS_REFUSED_UPSERT,
     .change = {TARGET_QUEUES, .has_dry_run = true}},
    {"POST", "api/v1/definitions", ACCESS_READ_WRITE, WORK_CONTROL, definitions_handle_apply,
     .reach = BY_QUEUE, .flags = ROUTE_HAS_PAYLOADS, .conditions = CONDITIONS_REFUSED_UPSERT},
    {"POST", "api/v1/definitions/create", ACCESS_WRITE, WORK_CONTROL, definitions_handle_create,
     .reach = BY_QUEUE},
    {"DELETE", "api/v1/resources/queues/:", ACCESS_ADMIN, WORK_BULK, queue_handle_delete,
     .reach = BY_QUEUE, .deletion = {.path_fields = {"queue"}}, .labels = {.queue_part = 1}},
    {"GET", "api/v1/dlq", ACCESS_READ, WORK_REPORT, dlq_handle_list, .reach = BY_QUEUE},
    {"DELETE", "api/v1/dlq", ACCESS_ADMIN, WORK_BULK, dlq_handle_purge, .reach = BY_QUEUE,
     .deletion = {.filters = dlq_filters}},
    {"GET", "api/v1/dlq/reasons", ACCESS_READ, WORK_REPORT, dlq_handle_reasons, .reach = BY_QUEUE},
    {"POST", "api/v1/dlq/replay", ACCESS_READ_WRITE, WORK_BULK, dlq_handle_bulk_replay,
     .reach = BY_QUEUE, .change = {.has_dry_run = true}},
    {"POST", "api/v1/dlq/:/replay", ACCESS_READ_WRITE, WORK_CONTROL, dlq_handle_replay,
     .reach = BY_QUEUE, .change = {.lacks = STRAY_APPEND}},
    {"GET", "api/v1/resources/queues", ACCESS_READ, WORK_REPORT, resources_handle_queues,
     .reach = BY_QUEUE},
    {"GET", "api/v1/resources/queues/:", ACCESS_READ, WORK_GLANCE, resources_handle_queue,
     .reach = BY_GRANT, .labels = {.queue_part = 1}},
    {"GET", "api/v1/resources/queues/:/depth", ACCESS_READ, WORK_GLANCE, resources_handle_depth,
     .reach = BY_GRANT, .labels = {.queue_part = 1}},
    {"GET", "api/v1/resources/queues/:/why", ACCESS_READ, WORK_GLANCE, why_handle,
     .reach = BY_QUEUE, .labels = {.queue_part = 1}},
    {"DELETE", "api/v1/queues/:/clear", ACCESS_ADMIN, WORK_BULK, queue_handle_clear,
     .reach = BY_QUEUE,
     .deletion = {.filters = FILTERS("partition", "counts"), .path_fields = {"queue"}},
     .labels = {.queue_part = 1}},
    {"POST", "api/v1/queues/:/erase", ACCESS_ADMIN, WORK_BULK, erase_handle, .reach = BY_QUEUE,
     .flags = ROUTE_QUEUE_FIRST, .change = {TARGET_MESSAGES, .has_dry_run = true},
     .labels = {.queue_part = 1}},
    {"POST", "api/v1/queues/:/truncate", ACCESS_ADMIN, WORK_BULK, truncate_handle,
     .reach = BY_QUEUE, .flags = ROUTE_QUEUE_FIRST,
     .change = {TARGET_MESSAGES, .has_dry_run = true}, .labels = {.queue_part = 1}},
    {"GET", "api/v1/resources/overview", ACCESS_READ, WORK_REPORT, resources_handle_overview,
     .reach = BY_QUEUE},
    {"GET", "api/v1/resources/activity", ACCESS_READ, WORK_REPORT, resources_handle_activity,
     .reach = BY_QUEUE},
    {"GET", "api/v1/resources/attention", ACCESS_READ, WORK_REPORT, dashboard_handle_attention,
     .reach = BY_QUEUE},
    {"GET", "api/v1/resources/jobs", ACCESS_READ, WORK_REPORT, jobs_handle_overview,
     .reach = BY_QUEUE},
    {"GET", "api/v1/workers", ACCESS_READ, WORK_REPORT, workers_handle_list, .reach = BY_QUEUE},
    {"POST", "api/v1/workers/:", ACCESS_READ_WRITE, WORK_CONTROL, workers_handle_heartbeat,
     .reach = BY_GRANT, .conditions = CONDITIONS_IGNORED},
    {"POST", "api/v1/workers/:/definitions", ACCESS_READ_WRITE, WORK_CONTROL,
     definitions_handle_worker, .reach = BY_QUEUE_FOR_WORKER, .flags = ROUTE_HAS_PAYLOADS,
     .conditions = CONDITIONS_REFUSED_UPSERT},
    {"GET", "api/v1/resources/timers", ACCESS_READ, WORK_REPORT, dashboard_handle_timers,
     .reach = BY_QUEUE},
    {"GET", "api/v1/resources/queues/:/leases", ACCESS_READ, WORK_REPORT, dashboard_handle_leases,
     .reach = BY_QUEUE, .labels = {.queue_part = 1}},
    {"GET", "api/v1/resources/namespaces", ACCESS_READ, WORK_REPORT, resources_handle_namespaces,
     .reach = BY_QUEUE},
    {"GET", "api/v1/resources/tasks", ACCESS_READ, WORK_REPORT, resources_handle_tasks,
     .reach = BY_QUEUE},
    {"GET", "api/v1/resources/partitions", ACCESS_READ, WORK_REPORT, resources_handle_partitions,
     .reach = BY_QUEUE},
    {"GET", "api/v1/resources/queue-options", ACCESS_READ, WORK_GLANCE, queue_options_handle,
     .reach = BY_QUEUE},
    {"GET", "api/v1/consumer-groups", ACCESS_READ, WORK_REPORT, groups_handle_list,
     .reach = BY_GRANT},
    /* before a group's name */
    {"GET", "api/v1/consumer-groups/lagging", ACCESS_READ, WORK_REPORT, groups_handle_lagging,
     .reach = BY_QUEUE},
    {"GET", "api/v1/consumer-groups/:", ACCESS_READ, WORK_REPORT, group_handle_detail,
     .reach = BY_QUEUE},
    {"GET", "api/v1/consumer-groups/:/queues/:", ACCESS_READ, WORK_REPORT, group_progress_handle,
     .reach = BY_QUEUE, .labels = {.queue_part = 2}},
    {"GET", "api/v1/consumer-groups/:/queues/:/lag", ACCESS_READ, WORK_REPORT,
     group_progress_handle_lag, .reach = BY_QUEUE, .labels = {.queue_part = 2}},
    {"DELETE", "api/v1/consumer-groups/:", ACCESS_ADMIN, WORK_BULK, group_handle_delete,
     .reach = BY_QUEUE,
     .deletion = {.filters = FILTERS("deleteMetadata", "counts"),
                  .path_fields = {"consumerGroup"}}},
    {"DELETE", "api/v1/consumer-groups/:/queues/:", ACCESS_ADMIN, WORK_BULK,
     group_handle_delete_queue, .reach = BY_QUEUE,
     .deletion = {.filters = FILTERS("deleteMetadata", "counts"),
                  .path_fields = {"consumerGroup", "queue"}},
     .labels = {.queue_part = 2}},
    {"POST", "api/v1/consumer-groups/:/subscription", ACCESS_READ_WRITE, WORK_BULK,
     group_handle_subscription, .reach = BY_QUEUE_OR_FILTER,
     .change = {TARGET_QUEUES, .field = FIELD_SUBSCRIPTION}},
    {"POST", "api/v1/consumer-groups/:/queues/:/seek", ACCESS_READ_WRITE, WORK_BULK,
     group_handle_seek_queue, .reach = BY_QUEUE,
     .change = {TARGET_MESSAGES, .has_dry_run = true, .field = FIELD_TIMESTAMP,
                .lacks = STRAY_APPEND},
     .labels = {.queue_part = 2}},
    {"POST", "api/v1/consumer-groups/:/queues/:/partitions/:/seek", ACCESS_READ_WRITE, WORK_BULK,
     group_handle_seek_partition, .reach = BY_QUEUE,
     .change = {TARGET_MESSAGES, .has_dry_run = true, .field = FIELD_TIMESTAMP,
                .ids = IDS_OF_CURSOR, .lacks = STRAY_APPEND},
     .labels = {.queue_part = 2}},
    {"POST", "api/v1/consumer-groups/:/queues/:/configure", ACCESS_READ_WRITE, WORK_CONTROL,
     group_handle_configure, .reach = BY_QUEUE, .conditions = CONDITIONS_REFUSED_UPSERT,
     .change = {TARGET_MESSAGES, .has_dry_run = true}, .labels = {.queue_part = 2}},
    {"POST", "api/v1/consumer-groups/:/queues/:/pause", ACCESS_READ_WRITE, WORK_CONTROL,
     group_handle_pause, .reach = BY_QUEUE, .change = {TARGET_MESSAGES, .has_dry_run = true},
     .labels = {.queue_part = 2}},
    {"POST", "api/v1/consumer-groups/:/queues/:/resume", ACCESS_READ_WRITE, WORK_CONTROL,
     group_handle_resume, .reach = BY_QUEUE, .change = {TARGET_MESSAGES, .has_dry_run = true},
     .labels = {.queue_part = 2}},
    {"POST", "api/v1/consumer-groups/:/queues/:/partitions/:/end-lease", ACCESS_ADMIN, WORK_CONTROL,
     lease_handle_end, .reach = BY_QUEUE,
     .change = {TARGET_MESSAGES, .has_dry_run = true, .ids = IDS_OF_LEASE},
     .labels = {.queue_part = 2}},
    {"GET", "api/v1/messages", ACCESS_READ, WORK_REPORT, messages_handle_list, .reach = BY_QUEUE},
    {"GET", "api/v1/messages/search", ACCESS_READ, WORK_REPORT, search_handle, .reach = BY_QUEUE},
    {"GET", "api/v1/messages/:/:", ACCESS_READ, WORK_CONTROL, message_handle_get,
     .reach = BY_QUEUE},
    {"DELETE", "api/v1/messages/:/:", ACCESS_READ_WRITE, WORK_CONTROL, message_handle_delete,
     .reach = BY_QUEUE, .deletion = {.path_fields = {"partitionId", "transactionId"}}},
    {"POST", "api/v1/messages/:/:/retry", ACCESS_READ_WRITE, WORK_CONTROL, dlq_handle_retry,
     .reach = BY_QUEUE, .change = {.lacks = STRAY_APPEND}},
    {"POST", "api/v1/messages/:/:/dlq", ACCESS_READ_WRITE, WORK_CONTROL, message_handle_dead_letter,
     .reach = BY_QUEUE, .change = {TARGET_GROUPS, .field = FIELD_GROUP, .ids = IDS_OF_CURSOR}},
    {"GET", "api/v1/jobs/:", ACCESS_READ, WORK_REPORT, jobs_handle_list, .reach = BY_QUEUE},
    {"POST", "api/v1/jobs/:", ACCESS_READ_WRITE, WORK_BULK, jobs_handle_bulk, .reach = BY_QUEUE,
     .change = {.has_dry_run = true}},
    {"GET", "api/v1/jobs/:/:", ACCESS_READ, WORK_GLANCE, job_handle_get, .reach = BY_GRANT},
    {"POST", "api/v1/jobs/:/:/cancel", ACCESS_READ_WRITE, WORK_CONTROL, job_handle_cancel,
     .reach = BY_QUEUE},
    {"POST", "api/v1/jobs/:/:/move", ACCESS_READ_WRITE, WORK_CONTROL, job_handle_move,
     .reach = BY_QUEUE},
    {"POST", "api/v1/jobs/:/:/progress", ACCESS_READ_WRITE, WORK_KEYS, job_handle_progress,
     .reach = BY_GRANT, .conditions = CONDITIONS_IGNORED},
    {"POST", "api/v1/jobs/:/:/run", ACCESS_READ_WRITE, WORK_CONTROL, job_handle_run,
     .reach = BY_QUEUE},
    {"GET", "api/v1/flows/*", ACCESS_READ, WORK_GLANCE, flow_handle_get, .reach = BY_TENANT},
    {"POST", "api/v1/traces", ACCESS_READ_WRITE, WORK_KEYS, traces_handle_add, .reach = BY_QUEUE,
     .conditions = CONDITIONS_IGNORED},
    {"GET", "api/v1/traces/names", ACCESS_READ, WORK_REPORT, traces_handle_names,
     .reach = BY_TENANT},
    /* before a message's address */
    {"GET", "api/v1/traces/by-name/:", ACCESS_READ, WORK_REPORT, traces_handle_by_name,
     .reach = BY_QUEUE},
    {"GET", "api/v1/traces/:/:", ACCESS_READ, WORK_CONTROL, traces_handle_message,
     .reach = BY_QUEUE},
    {"POST", "api/v1/kv", ACCESS_READ_WRITE, WORK_KEYS, kv_handle_batch, .reach = BY_GRANT,
     .conditions = CONDITIONS_READ},
    {"GET", "api/v1/kv/:/*", ACCESS_READ, WORK_KEYS, kv_handle_get, .reach = BY_GRANT},
    {"PUT", "api/v1/kv/:/*", ACCESS_READ_WRITE, WORK_KEYS, kv_handle_put, .reach = BY_GRANT,
     .conditions = CONDITIONS_READ, .change = {.field = FIELD_EXPECT}},
    {"DELETE", "api/v1/kv/:/*", ACCESS_READ_WRITE, WORK_KEYS, kv_handle_delete, .reach = BY_GRANT,
     .flags = ROUTE_NO_DELETE_GUARD, .conditions = CONDITIONS_READ,
     .change = {.field = FIELD_EXPECT}},
    {"GET", "api/v1/resources/kv/namespaces", ACCESS_READ, WORK_REPORT, kv_handle_namespaces,
     .reach = BY_TENANT},
    {"POST", "api/v1/resources/kv/list", ACCESS_READ, WORK_REPORT, kv_handle_list,
     .reach = BY_TENANT},
    {"POST", "api/v1/locks", ACCESS_READ_WRITE, WORK_RENEWAL, locks_handle, .reach = BY_TENANT,
     .conditions = CONDITIONS_IGNORED},
    {"POST", "api/v1/timers", ACCESS_WRITE, WORK_KEYS, timers_handle_batch, .reach = BY_GRANT,
     .conditions = CONDITIONS_REFUSED_UPSERT, .change = {.lacks = STRAY_APPEND}},
    {"GET", "api/v1/timers/:", ACCESS_READ, WORK_KEYS, timers_handle_list, .reach = BY_GRANT,
     .labels = {.queue_part = 1}},
    {"GET", "api/v1/timers/:/*", ACCESS_READ, WORK_KEYS, timers_handle_get, .reach = BY_GRANT,
     .labels = {.queue_part = 1}},
    {"DELETE", "api/v1/timers/:/*", ACCESS_READ_WRITE, WORK_KEYS, timers_handle_cancel,
     .reach = BY_GRANT,
     .deletion = {.filters = FILTERS("txn"),
                  .path_fields = {"queue", "timerKey"},
                  .body_field = "txn"},
     .labels = {.queue_part = 1}},
    {"GET", "api/v1/schedules", ACCESS_READ, WORK_REPORT, schedules_handle_list, .reach = BY_QUEUE},
    {"GET", "api/v1/schedules/:", ACCESS_READ, WORK_REPORT, schedules_handle_list_queue,
     .reach = BY_QUEUE},
    {"PUT", "api/v1/schedules/:/*", ACCESS_READ_WRITE, WORK_CONTROL, schedules_handle_put,
     .reach = BY_QUEUE, .flags = ROUTE_QUEUE_FIRST | ROUTE_HAS_PAYLOADS,
     .conditions = CONDITIONS_READ, .change = {.lacks = STRAY_APPEND}},
    {"GET", "api/v1/schedules/:/*", ACCESS_READ, WORK_CONTROL, schedules_handle_get,
     .reach = BY_QUEUE},
    {"DELETE", "api/v1/schedules/:/*", ACCESS_READ_WRITE, WORK_CONTROL, schedules_handle_delete,
     .reach = BY_QUEUE, .conditions = CONDITIONS_READ,
     .deletion = {.path_fields = {"queue", "key"}}},
    {"POST", "api/v1/schedules/:/*/pause", ACCESS_READ_WRITE, WORK_CONTROL, schedules_handle_pause,
     .reach = BY_QUEUE, .flags = ROUTE_QUEUE_FIRST, .conditions = CONDITIONS_READ,
     .change = {TARGET_MESSAGES, .has_dry_run = true, .ids = IDS_OF_SCHEDULE}},
    {"POST", "api/v1/schedules/:/*/resume", ACCESS_READ_WRITE, WORK_CONTROL,
     schedules_handle_resume, .reach = BY_QUEUE, .flags = ROUTE_QUEUE_FIRST,
     .conditions = CONDITIONS_READ,
     .change = {TARGET_MESSAGES, .has_dry_run = true, .ids = IDS_OF_SCHEDULE}},
    {"POST", "api/v1/schedules/:/*/run", ACCESS_READ_WRITE, WORK_CONTROL, schedules_handle_run,
     .reach = BY_QUEUE, .flags = ROUTE_QUEUE_FIRST, .conditions = CONDITIONS_READ,
     .change = {TARGET_MESSAGES, .has_dry_run = true, .ids = IDS_OF_SCHEDULE,
                .lacks = STRAY_APPEND}},
    {"POST", "api/v1/fetch", ACCESS_READ, WORK_FETCH, fetch_handle, .reach = BY_GRANT},
    {"POST", "api/v1/fetch/offsets", ACCESS_READ, WORK_FETCH, fetch_handle_offsets,
     .reach = BY_GRANT},
    {"POST", "api/v1/partitions/changed", ACCESS_READ, WORK_FETCH, fetch_handle_changed,
     .reach = BY_GRANT},
    {"POST", "api/v1/feed", ACCESS_READ, WORK_FETCH, feed_handle, .reach = BY_QUEUE},
    {"POST", "api/v1/ephemeral/push", ACCESS_WRITE, WORK_KEYS, ephemeral_handle_push,
     .reach = BY_QUEUE, .conditions = CONDITIONS_IGNORED,
     .change = {.lacks = STRAY_APPEND | STRAY_DELAY}},
    {"GET", "api/v1/ephemeral/pop", ACCESS_READ_WRITE, WORK_EPHEMERAL_POP, ephemeral_handle_pop,
     .reach = BY_QUEUE, .flags = ROUTE_NO_HEAD, .change = {.lacks = STRAY_WHERE}},
    {"POST", "api/v1/ephemeral/ack", ACCESS_READ_WRITE, WORK_RENEWAL, ephemeral_handle_ack,
     .reach = BY_QUEUE, .conditions = CONDITIONS_IGNORED},
    {"POST", "api/v1/ephemeral/configure", ACCESS_READ_WRITE, WORK_CONTROL,
     ephemeral_handle_configure, .reach = BY_QUEUE, .conditions = CONDITIONS_REFUSED_UPSERT},
    {"POST", "api/v1/ephemeral/reset", ACCESS_READ_WRITE, WORK_BULK, ephemeral_handle_reset,
     .reach = BY_QUEUE, .change = {TARGET_MESSAGES, .field = FIELD_QUEUE}},
    {"DELETE", "api/v1/ephemeral/queue/:", ACCESS_READ_WRITE, WORK_BULK, ephemeral_handle_delete,
     .reach = BY_QUEUE, .deletion = {.path_fields = {"queue"}}, .labels = {.queue_part = 1}},
    {"GET", "api/v1/ephemeral/queues", ACCESS_READ, WORK_REPORT, ephemeral_handle_list,
     .reach = BY_QUEUE},
    {"GET", "api/v1/ephemeral/queues/:/depth", ACCESS_READ, WORK_GLANCE, ephemeral_handle_depth,
     .reach = BY_QUEUE, .labels = {.queue_part = 1}},
    {"GET", "api/v1/system/maintenance", ACCESS_ADMIN, WORK_WATCH, maintenance_handle_get,
     .reach = ALL_TENANTS},
    {"POST", "api/v1/system/maintenance", ACCESS_ADMIN, WORK_WATCH, maintenance_handle_set,
     .reach = ALL_TENANTS, .change = {TARGET_QUEUES, .spans_tenants = true}},
    {"GET", "api/v1/system/maintenance/pop", ACCESS_ADMIN, WORK_WATCH, maintenance_handle_pop_get,
     .reach = ALL_TENANTS},
    {"POST", "api/v1/system/maintenance/pop", ACCESS_ADMIN, WORK_WATCH, maintenance_handle_pop_set,
     .reach = ALL_TENANTS, .change = {TARGET_QUEUES, .spans_tenants = true}},
    {"GET", "api/v1/system/kv-timers", ACCESS_ADMIN, WORK_WATCH, switches_handle_get,
     .reach = ALL_TENANTS},
    {"POST", "api/v1/system/kv-timers", ACCESS_ADMIN, WORK_WATCH, switches_handle_set,
     .reach = ALL_TENANTS, .change = {TARGET_QUEUES, .spans_tenants = true}},
    {"POST", "streams/v1/queries", ACCESS_READ_WRITE, WORK_STREAM, streams_handle_register,
     .reach = BY_QUEUE, .conditions = CONDITIONS_IGNORED},
    {"POST", "streams/v1/state/get", ACCESS_READ, WORK_STREAM, streams_handle_state_get,
     .reach = BY_QUEUE},
    {"POST", "streams/v1/state/partitions", ACCESS_READ, WORK_STREAM,
     streams_handle_state_partitions, .reach = BY_QUEUE},
    {"POST", "streams/v1/claim", ACCESS_READ_WRITE, WORK_STREAM, streams_handle_claim,
     .reach = BY_QUEUE, .conditions = CONDITIONS_IGNORED},
    {"POST", "streams/v1/cycle", ACCESS_READ_WRITE, WORK_STREAM, streams_handle_cycle,
     .reach = BY_QUEUE, .conditions = CONDITIONS_IGNORED,
     .change = {.lacks = STRAY_APPEND | STRAY_DELAY}},
    {"GET", "health", ACCESS_PUBLIC, WORK_WATCH, health_handle, .reach = FOR_ANYONE},
    {"GET", "api/v1/whoami", ACCESS_ANY_ROLE, WORK_WATCH, tenancy_handle_whoami, .reach = BY_GRANT,
     .flags = ROUTE_WHILE_SUSPENDED},
    {"POST", "api/v1/tokens", ACCESS_ANY_ROLE, WORK_CONTROL, tokens_handle_mint, .reach = BY_GRANT},
    {"GET", "api/v1/blocks", ACCESS_READ, WORK_REPORT, blocks_handle_list, .reach = BY_TENANT},
    {"POST", "api/v1/blocks", ACCESS_ADMIN, WORK_CONTROL, blocks_handle_add, .reach = BY_TENANT,
     .conditions = CONDITIONS_REFUSED_UPSERT, .change = {TARGET_QUEUES}},
    {"DELETE", "api/v1/blocks", ACCESS_ADMIN, WORK_CONTROL, blocks_handle_delete,
     .reach = BY_TENANT, .deletion = {.filters = FILTERS("sub")}},
    {"GET", "api/v1/system/suspensions", ACCESS_ADMIN, WORK_WATCH, suspensions_handle_list,
     .reach = ALL_TENANTS},
    {"POST", "api/v1/system/suspensions", ACCESS_ADMIN, WORK_WATCH, suspensions_handle_set,
     .reach = ALL_TENANTS, .change = {TARGET_QUEUES, .spans_tenants = true}},
    {"GET", "status", ACCESS_READ, WORK_WATCH, status_handle, .reach = NO_DATA},
    {"GET", "api/v1/status", ACCESS_READ, WORK_REPORT, status_handle_overall, .reach = ALL_TENANTS},
    {"GET", "api/v1/status/queues", ACCESS_READ, WORK_REPORT, status_handle_queues,
     .reach = BY_QUEUE},
    {"GET", "api/v1/status/queues/:", ACCESS_READ, WORK_REPORT, status_handle_queue,
     .reach = BY_QUEUE, .labels = {.queue_part = 1}},
    {"GET", "api/v1/status/analytics", ACCESS_READ, WORK_REPORT, status_handle_analytics,
     .reach = BY_QUEUE},
    {"GET", "api/v1/status/buffers", ACCESS_READ, WORK_WATCH, status_handle_buffers,
     .reach = ALL_TENANTS},
    {"POST", "api/v1/stats/refresh", ACCESS_ADMIN, WORK_BULK, status_handle_refresh,
     .reach = ALL_TENANTS, .conditions = CONDITIONS_IGNORED},
    {"GET", "api/v1/analytics/system-metrics", ACCESS_READ, WORK_REPORT, analytics_handle_system,
     .reach = ALL_TENANTS},
    {"GET", "api/v1/analytics/worker-metrics", ACCESS_READ, WORK_REPORT, analytics_handle_workers,
     .reach = ALL_TENANTS},
    {"GET", "api/v1/analytics/postgres-stats", ACCESS_READ, WORK_REPORT, analytics_handle_postgres,
     .reach = ALL_TENANTS},
    {"GET", "api/v1/analytics/queue-lag", ACCESS_READ, WORK_REPORT, analytics_handle_queue_lag,
     .reach = BY_QUEUE},
    {"GET", "api/v1/analytics/queue-ops", ACCESS_READ, WORK_REPORT, analytics_handle_queue_ops,
     .reach = BY_QUEUE},
    {"GET", "api/v1/analytics/queue-parked-replicas", ACCESS_READ, WORK_REPORT,
     analytics_handle_parked, .reach = BY_QUEUE},
    {"GET", "api/v1/analytics/retention", ACCESS_READ, WORK_REPORT, analytics_handle_retention,
     .reach = BY_QUEUE},
    {"GET", "api/v1/system/shared-state", ACCESS_ADMIN, WORK_WATCH, shared_state_handle,
     .reach = ALL_TENANTS},
    {"GET", "metrics", ACCESS_READ, WORK_WATCH, metrics_handle_json, .reach = ALL_TENANTS},
    {"GET", "metrics/prometheus", ACCESS_READ, WORK_WATCH, metrics_handle_prometheus,
     .reach = ALL_TENANTS},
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

/* False: refused and answered. */
static bool route_check_change(const struct route *route, const struct route_call *c)
{
    if (route->flags & ROUTE_NO_HEAD)
        return change_guard_admit(c, route->change);
    if (route->access == ACCESS_READ || strcmp(route->method, "GET") == 0 ||
        (route->flags & ROUTE_UNGUARDED))
        return true;
    if (!change_guard_admit_headers(c->r, route->conditions))
        return false;
    if (strcmp(route->method, "DELETE") == 0 && !(route->flags & ROUTE_NO_DELETE_GUARD))
        return delete_guard_admit(c, &route->deletion);
    if (!(route->flags & ROUTE_QUEUE_FIRST))
        return change_guard_admit(c, route->change);
    /* The guard expects a queue in the second place. */
    const struct route_call shifted = {
        .w = c->w, .r = c->r, .caller = c->caller, .names[1] = c->names[0]};
    return change_guard_admit(&shifted, route->change);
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
    stray_begin(route->change.lacks, c.names);
    if (request_head(r)->task.n > 0 && !request_is_of_task(r))
        input_refuse("header Queen-Task must be plain or encrypted");
    if (tenancy_admit(&c, route->reach) && route_check_change(route, &c))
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

/* The row of an SQS request depends on its action. False: the request was refused. */
static bool route_find_sqs(struct worker *w, struct request *r, struct route_match *match)
{
    struct route *route = arena_alloc(request_arena(r), sizeof *route);
    *route = (struct route){.call = sqs_handle, .reach = BY_QUEUE, .flags = ROUTE_UNGUARDED};
    route->method = "POST";
    *match = (struct route_match){.route = route};
    return sqs_screen(w, r, &route->access, &route->work);
}

void routes_screen(struct worker *w, struct request *r)
{
    if (cors_screen(&w->settings, r))
        return;
    struct route_match *match = arena_alloc(request_arena(r), sizeof *match);
    if (!sqs_takes(request_head(r)))
        *match = route_find(request_head(r));
    else if (!route_find_sqs(w, r, match))
        return;
    match->w = w;
    request_set_state(r, match);
    const struct route *route = match->route;
    if (route != NULL && route->path != NULL)
        request_set_route(r, (struct request_route){route->method, route->path, &route->labels});
    enum access access = route != NULL ? route->access : ACCESS_READ_WRITE;
    bool get_changes = route != NULL && (route->flags & ROUTE_NO_HEAD);
    if (access != ACCESS_PUBLIC && !cors_admit(&w->settings, r, get_changes))
        return;
    if (sign_on_is_present(request_head(r)) && !sign_on_screen(&w->settings, r, access))
        return;
    if (w->gate != NULL)
        gate_screen(w->gate, r, access);
    else
        routes_admit(r);
}

/* A GET, a pop, a fetch or a call of control carries no payload. The longest list has 1,024 entries
 * with two names, which take 6 MiB if every byte is escaped. */
static bool route_takes_body(const struct route *route, uint64_t bytes)
{
    if (bytes <= 8 << 20 || (route->flags & ROUTE_HAS_PAYLOADS))
        return true;
    enum request_class kind = work_rules(route->work)->kind;
    return strcmp(route->method, "GET") != 0 && kind != CLASS_WAITING && kind != CLASS_REPORTING;
}

static bool route_is_of_tenant(const struct route *route)
{
    return route != NULL && route->reach != ALL_TENANTS && route->reach != NO_DATA &&
           route->reach != FOR_ANYONE && !(route->flags & ROUTE_WHILE_SUSPENDED);
}

static enum block route_judge_blocks(const struct route_match *match, struct request *r)
{
    if (match->route != NULL && match->route->access == ACCESS_PUBLIC)
        return BLOCK_NONE;
    return block_guard_judge(match->w, r, route_is_of_tenant(match->route));
}

void routes_admit(struct request *r)
{
    const struct route_match *match = request_state(r);
    if (route_is_of_tenant(match->route) && block_wait_holds(match->w, r))
        return;
    enum block block = route_judge_blocks(match, r);
    if (block != BLOCK_NONE) {
        block_guard_refuse(r, block);
        return;
    }
    if (match->route != NULL && !route_takes_body(match->route, request_head(r)->content_length)) {
        request_refuse(r, 413, "request body too large: this route takes at most 8 MiB");
        return;
    }
    struct route_call c = {.w = match->w, .r = r, .caller = scope_caller(r)};
    struct uuid tenant = tenancy_tenant(&c);
    admission_enter(match->w, r, match->route != NULL ? match->route->work : WORK_WATCH, &tenant);
}

void routes_dispatch(struct request *r)
{
    const struct route_match *match = request_state(r);
    admission_arrived(r);
    /* The list may have changed while the request waited for its turn. */
    enum block block = route_judge_blocks(match, r);
    if (block != BLOCK_NONE)
        block_guard_answer(r, block);
    else if (match->route != NULL)
        route_call(match->route, match->w, r, match->names);
    else
        route_answer_unknown(r, match->allow);
}
