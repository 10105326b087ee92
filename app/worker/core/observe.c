/* Counts answers and logs failures. The details of a line are looked up only after the rate limit
 * has admitted it, so a flood of failures causes no extra parsing and no extra statements. */
#include "worker/core/observe.h"

#include "base/clock.h"
#include "base/logger.h"
#include "log/partition_number.h"
#include "pg/result.h"
#include "shm/route_stats.h"
#include "wire/json.h"
#include "wire/uri.h"
#include "worker/core/scope.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    PARSE_MAX_BYTES = 1 << 20, /* a larger body is not parsed again for the log */
    PATH_MAX_PARTS = 10,
    LOOKUP_DEADLINE_MS = 2000,
};

static struct route_stats_key route_key(const struct request *r)
{
    struct request_route route = request_route(r);
    if (route.path == NULL)
        return (struct route_stats_key){.method = "ANY", .route = "unmatched"};
    struct route_stats_key key = {.route = "/"};
    memcpy(key.method, route.method, strnlen(route.method, sizeof key.method - 1));
    memcpy(key.route + 1, route.path, strnlen(route.path, sizeof key.route - 2));
    for (char *part = strchr(key.route, ':'); part != NULL; part = strchr(part, ':'))
        *part = '*';
    key.long_poll = route.labels->waits;
    if (route.labels->long_poll) {
        struct slice path, query;
        bool wait = false;
        uri_split(request_head(r)->target, &path, &query);
        key.long_poll = uri_param_bool(query, "wait", &wait, NULL) && wait;
    }
    return key;
}

static struct json_value json_or_absent(struct slice text)
{
    struct json_value value;
    return text.n > 0 && text.n <= PARSE_MAX_BYTES && json_validate(text, &value, NULL)
               ? value
               : (struct json_value){0};
}

static struct json_value member_of(struct json_value object, const char *name)
{
    struct json_value value;
    return json_pick(object, &(struct json_field){name, &value}, 1, NULL) ? value
                                                                          : (struct json_value){0};
}

static struct slice member_text(struct request *r, struct json_value object, const char *name)
{
    struct json_value value = member_of(object, name);
    return value.type == JSON_STRING ? json_prose(value, request_arena(r)) : (struct slice){0};
}

static struct slice queue_in_target(struct request *r, const char *route)
{
    struct slice path, query, queue = {0}, parts[PATH_MAX_PARTS], pattern[PATH_MAX_PARTS];
    uri_split(request_head(r)->target, &path, &query);
    size_t given = uri_segments(path, parts, PATH_MAX_PARTS);
    size_t count = uri_segments(slice_of(route), pattern, PATH_MAX_PARTS);
    const struct request_labels *labels = request_route(r).labels;
    if (labels != NULL && labels->queue.n > 0)
        return labels->queue;
    unsigned variable = 0, queue_part = labels != NULL ? labels->queue_part : 0;
    for (size_t i = 0; i < count && i < given && i < PATH_MAX_PARTS; i++) {
        if (slice_is(pattern[i], "*") && ++variable == queue_part)
            return uri_decode(parts[i], false, request_arena(r), &queue) ? queue : parts[i];
    }
    return uri_param_text(query, "queue", request_arena(r), &queue, NULL) ? queue
                                                                          : (struct slice){0};
}

/* A field of the body itself, or of the first entry of its list. Payloads are never entered. */
static struct slice field_in_body(struct request *r, const char *name)
{
    static const char *const lists[] = {"operations", "items", "acknowledgments"};
    struct json_value object = json_or_absent(request_body(r)), first;
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++) {
        struct json_value list = member_of(object, lists[i]);
        struct json_iter elements = json_iterate(list);
        if (list.type == JSON_ARRAY && json_next(&elements, &first))
            object = first;
    }
    return member_text(r, object, name);
}

static struct slice queue_of(struct request *r, const char *route)
{
    struct slice queue = queue_in_target(r, route);
    return queue.n > 0 ? queue : field_in_body(r, "queue");
}

/* The reason is taken from the answer's body if there is one. */
static void failure_log(struct request *r, int status, struct slice reason, struct slice answer)
{
    struct route_stats_key key = route_key(r);
    /* Reading something that does not exist is ordinary use. */
    bool miss = status == 404 && strcmp(key.method, "GET") == 0;
    struct logger_ticket ticket = {
        .level = miss ? LOGGER_DEBUG : LOGGER_WARN, .target = "http", .message = "request failed"};
    char code[12], kind[sizeof key.route + sizeof code];
    (void)snprintf(code, sizeof code, "%d", status);
    (void)snprintf(kind, sizeof kind, "%s%s", code, key.route);
    if (!logger_admit(&ticket, kind))
        return;
    const struct logger_field fields[] = {
        {"request_id", request_head(r)->id},
        {"method", request_head(r)->method},
        {"route", slice_of(key.route)},
        {"status", slice_of(code)},
        {"queue", queue_of(r, key.route)},
        {"reason", answer.n > 0 ? member_text(r, json_or_absent(answer), "error") : reason},
        {"subject", scope_subject(r)},
        {"minted_by", caller_minted_by(scope_caller(r))},
    };
    logger_redeem(&ticket, fields, sizeof fields / sizeof *fields);
}

void observe_failure(struct request *r, int status, struct slice reason)
{
    if (status < 400)
        failure_log(r, status, reason, (struct slice){0});
}

void observe_answer(struct worker *w, struct request *r, int status, struct slice body)
{
    struct route_stats_key key = route_key(r);
    route_stats_add(w->shm, &key, status, clock_mono_us() - request_head(r)->received_us);
    WORKER_COUNT(w, requests, 1);
    if (status < 400)
        return;
    WORKER_COUNT(w, responses_4xx, status < 500);
    WORKER_COUNT(w, responses_5xx, status >= 500);
    if (status != STATUS_CLIENT_LEFT)
        failure_log(r, status, (struct slice){0}, body);
}

/* A line that waits for the names behind a partition id. It outlives its request. */
struct message_line {
    struct pg_job job;
    struct logger_ticket ticket;
    struct route_stats_key key;
    struct uuid partition_id;
    struct arena arena;
    struct slice request_id, group, transaction_id, reason;
};

PG_STATEMENT(names_statement, "partition_names",
             "select queen.name_qualified_v1(q.name), queen.partition_label_v1(p.name)"
             " from queen.log_catalog p join queen.queues q on q.id = p.queue_id"
             " where p.id = queen.job_partition_v1($1)",
             PG_UUID);

static void message_line_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_uuid(params, &TABLE_OWNER(job, struct message_line, job)->partition_id);
}

static void message_line_write(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct message_line *line = TABLE_OWNER(job, struct message_line, job);
    bool named = outcome->status == PG_DONE && PQntuples(outcome->result) > 0;
    char partition_id[UUID_TEXT_SIZE];
    uuid_format(&line->partition_id, partition_id);
    const struct logger_field fields[] = {
        {"request_id", line->request_id},
        {"route", slice_of(line->key.route)},
        {"queue", named ? pg_get_bytes(outcome->result, 0, 0) : (struct slice){0}},
        {"partition", named ? pg_get_bytes(outcome->result, 0, 1) : (struct slice){0}},
        {"partition_id", {partition_id, sizeof partition_id}},
        {"group", line->group},
        {"transaction_id", line->transaction_id},
        {"reason", line->reason},
    };
    logger_redeem(&line->ticket, fields, sizeof fields / sizeof *fields);
    arena_free(&line->arena);
    free(line);
}

static void message_line_start(struct worker *w, struct request *r, struct logger_ticket ticket,
                               struct observed_message message)
{
    struct message_line *line = mem_zalloc(sizeof *line);
    line->ticket = ticket;
    line->partition_id = *message.partition_id;
    if (r != NULL) {
        line->key = route_key(r);
        line->request_id = arena_copy(&line->arena, request_head(r)->id);
    }
    line->group = arena_copy(&line->arena, message.group);
    line->transaction_id = arena_copy(&line->arena, message.transaction_id);
    line->reason = arena_copy(&line->arena, message.reason);
    line->job = (struct pg_job){.statement = &names_statement,
                                .build = message_line_build,
                                .done = message_line_write,
                                .deadline_ms = loop_now_ms(w->loop) + LOOKUP_DEADLINE_MS};
    /* A stopping worker may have freed the lane. */
    if (w->stopping)
        message_line_write(&line->job, &(struct pg_outcome){.status = PG_NOT_SENT});
    else
        pg_lane_submit(w->admin_lane, &line->job);
}

void observe_message(struct worker *w, struct request *r, const char *what,
                     struct observed_message message)
{
    struct logger_ticket ticket = {.level = LOGGER_WARN, .target = "ack", .message = what};
    if (logger_admit(&ticket, what))
        message_line_start(w, r, ticket, message);
}

void observe_damage(struct worker *w, struct observed_segment segment, const char *cause)
{
    struct logger_ticket ticket = {
        .level = LOGGER_ERROR, .target = "log", .message = "damaged segment"};
    if (!logger_admit(&ticket, ticket.message))
        return;
    struct err err;
    (void)err_set(&err, "segment at offset %lld cannot be read: %s", (long long)segment.offset,
                  cause);
    struct slice reason = slice_of(err.text);
    if (segment.partition_id != NULL) {
        message_line_start(w, NULL, ticket,
                           (struct observed_message){segment.partition_id, .reason = reason});
        return;
    }
    const struct logger_field fields[] = {
        {"queue", segment.queue}, {"partition", segment.partition}, {"reason", reason}};
    logger_redeem(&ticket, fields, sizeof fields / sizeof *fields);
}

void observe_slow(struct worker *w, struct request *r, uint64_t running_ms, const char *waits_for)
{
    struct route_stats_key key = route_key(r);
    struct logger_ticket ticket = {
        .level = LOGGER_WARN, .target = "http", .message = "slow request"};
    if (!logger_admit(&ticket, key.route))
        return;
    char reason[128];
    (void)snprintf(reason, sizeof reason, "has run for %llu ms, and waits for %s",
                   (unsigned long long)running_ms, waits_for);
    struct slice queue = queue_of(r, key.route);
    struct uuid partition_id; /* an ack names only that */
    if (queue.n == 0 && partition_id_read(field_in_body(r, "partitionId"), &partition_id)) {
        message_line_start(w, r, ticket,
                           (struct observed_message){&partition_id, .reason = slice_of(reason)});
        return;
    }
    const struct logger_field fields[] = {
        {"request_id", request_head(r)->id}, {"method", request_head(r)->method},
        {"route", slice_of(key.route)},      {"queue", queue},
        {"reason", slice_of(reason)},
    };
    logger_redeem(&ticket, fields, sizeof fields / sizeof *fields);
}
