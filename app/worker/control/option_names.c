/* The names of the queue options. A test compares them with queue_options_v1. */
#include "worker/control/option_names.h"

#include "wire/json_field.h"
#include "wire/stray.h"

static const char *const names[] = {"profile",
                                    "leaseScope",
                                    "spread",
                                    "leaseTime",
                                    "delayedProcessing",
                                    "windowBuffer",
                                    "minPopWaitTime",
                                    "paused",
                                    "maxConcurrency",
                                    "rateLimit",
                                    "retryLimit",
                                    "retryMode",
                                    "retryScope",
                                    "retryDelay",
                                    "retryBackoff",
                                    "retryDelayMax",
                                    "maxDeliveries",
                                    "deadLetterQueue",
                                    "dlqAfterMaxRetries",
                                    "retentionEnabled",
                                    "retentionSeconds",
                                    "completedRetentionSeconds",
                                    "retentionBytes",
                                    "maxWaitTimeSeconds",
                                    "retentionKeepLast",
                                    "jobHistory",
                                    "dedupWindowSeconds",
                                    "postponeByPush",
                                    "from",
                                    "where",
                                    "partitionBy",
                                    "start",
                                    "dedupBy",
                                    "namespace",
                                    "task",
                                    "encryptionEnabled",
                                    "protected",
                                    "maxSize",
                                    "priority",
                                    "sqs",
                                    "ttl",
                                    "retentionSinkHold",
                                    "retentionSinkHoldMaxSeconds"};
enum { OPTION_COUNT = sizeof names / sizeof *names };

static bool is_read(struct slice name, const struct json_field *others, size_t count)
{
    for (size_t i = 0; i < OPTION_COUNT; i++)
        if (slice_is(name, names[i]))
            return true;
    for (size_t i = 0; i < count; i++)
        if (slice_is_any_case(name, others[i].name))
            return true;
    return false;
}

void option_names_check(struct json_value object, const struct json_field *others, size_t count)
{
    struct json_value values[OPTION_COUNT], key, value;
    struct json_field options[OPTION_COUNT];
    struct arena scratch = {0};
    for (size_t i = 0; i < OPTION_COUNT; i++)
        options[i] = (struct json_field){names[i], &values[i]};
    /* The values only show whether a misspelled option repeats the right one. */
    if (!json_pick(object, JSON_FIELDS(options), NULL))
        memset(values, 0, sizeof values);
    stray_know_fields(others, count);
    stray_know_fields(JSON_FIELDS(options));
    for (struct json_iter it = json_iterate(object); json_next_member(&it, &key, &value);) {
        struct slice name = json_prose(key, &scratch);
        if (!is_read(name, others, count))
            stray_consider(object, JSON_FIELDS(options), name, value);
    }
    arena_free(&scratch);
}
