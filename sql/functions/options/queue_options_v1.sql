-- queue_options_v1: the one table of a queue's options. Validation, warnings and the dashboard's form are made from it.
--
-- Returns:    a row for each option, in the order of the form. A row leaves out what does not apply.
--             option, col    its name on the wire, and its column of queues
--             type           integer, boolean, string, choice (one of choices), rate, object or
--                            sources. A trigger checks the members of an object, and the form has no field for it.
--             default_value  what is stored when nobody sets it; that of retryDelay depends on
--                            the host. An option with null is reported only when set.
--             unset_value    what applies while it is null, unless the host has a setting for it (host_default_v1)
--             low, high      the range of an integer, or of a string's bytes; unit says what an integer counts
--             tolerated      an integer outside its range is an error, but these are moved into it,
--                            because Queen MQ's command line or a test of its libraries sends them
--             fields         the integers that a rate consists of
--             is_label       it may stand beside the options object, and a dotted queue name supplies its default
--             is_kept        mode "replace" leaves it as it is
--             per_group      a consumer group may have its own value (queue_for_group_v1)
--             needs_option   it has no effect until this other option is true
--             is_unused      it is stored for the sake of existing clients and has no effect; instead says what does
-- Tables:     none
-- Locks:      none
create or replace function queen.queue_options_v1()
returns table (option text, col text, type text, default_value jsonb, unset_value jsonb, low bigint, high bigint,
               unit text, tolerated int8range, choices jsonb, fields jsonb, is_label boolean, is_kept boolean,
               needs_option text, is_unused boolean, instead text, section text, description text,
               place bigint, per_group boolean)
language sql stable
as $$
    select o ->> 'option', o ->> 'col', o ->> 'type',
           case o ->> 'col'
               when 'retry_delay' then to_jsonb(queen.retry_delay_default_v1())
               else coalesce(o -> 'default', 'null')
           end,
           o -> 'unset',
           (o ->> 'low')::bigint, coalesce((o ->> 'high')::bigint, case when o ? 'low' then 2147483647 end),
           o ->> 'unit', (o ->> 'tolerated')::int8range, o -> 'choices', o -> 'fields', o ? 'is_label', o ? 'is_kept',
           o ->> 'needs_option', o ? 'is_unused', o ->> 'instead', o ->> 'section',
           o ->> 'description', place, o ? 'per_group'
    from jsonb_array_elements('[
        {"option": "profile", "col": "profile", "section": "Delivery",
         "type": "choice", "unset": "none", "choices": ["none", "jobs"], "is_kept": true,
         "description": "jobs changes the defaults of other options to suit background jobs, which run in any order."},
        {"option": "leaseScope", "col": "lease_scope", "section": "Delivery",
         "type": "choice", "unset": "partition", "choices": ["partition", "message"],
         "description": "With message, each message for the partition Default is a job that is leased, acked and retried by itself."},
        {"option": "spread", "col": "spread", "section": "Delivery",
         "type": "integer", "unset": 0, "low": 0, "high": 4096, "unit": "partitions",
         "description": "Messages for the partition Default are spread over this many partitions; 0 turns that off."},
        {"option": "leaseTime", "col": "lease_time", "section": "Delivery", "per_group": true,
         "type": "integer", "default": 300, "low": 1, "unit": "seconds", "tolerated": "[0,0]",
         "description": "An unacknowledged batch is delivered again after this time."},
        {"option": "delayedProcessing", "col": "delayed_processing", "section": "Delivery",
         "type": "integer", "default": 0, "low": 0, "unit": "seconds",
         "description": "A message can be popped this long after its push."},
        {"option": "windowBuffer", "col": "window_buffer", "section": "Delivery",
         "type": "integer", "default": 0, "low": 0, "unit": "seconds",
         "description": "A partition gathers messages this long before it is served, unless 100 have arrived."},
        {"option": "minPopWaitTime", "col": "min_pop_wait_time", "section": "Delivery",
         "type": "integer", "default": 0, "low": 0, "high": 60000, "unit": "milliseconds", "tolerated": "(,)",
         "description": "A long poll waits this long for a fuller batch."},

        {"option": "paused", "col": "paused", "section": "Limits",
         "type": "boolean", "unset": false, "is_kept": true,
         "description": "No group receives messages, while pushes and acks continue."},
        {"option": "maxConcurrency", "col": "max_concurrency", "section": "Limits", "per_group": true,
         "type": "integer", "unset": 0, "low": 0, "high": 1000000, "unit": "partitions", "is_kept": true,
         "description": "Each group may lease this many partitions at once; 0 means no limit."},
        {"option": "rateLimit", "col": "rate_limit", "section": "Limits", "per_group": true,
         "type": "rate", "is_kept": true,
         "fields": [{"name": "messages", "min": 1, "max": 1000000000, "unit": "messages"},
                    {"name": "perSeconds", "min": 1, "max": 86400, "unit": "seconds"}],
         "description": "Each group receives at most this many messages in the given time."},

        {"option": "retryLimit", "col": "retry_limit", "section": "Failures", "per_group": true,
         "type": "integer", "default": 3, "low": 0, "unit": "retries",
         "description": "A failing message becomes a dead letter after this many redeliveries."},
        {"option": "retryMode", "col": "retry_mode", "section": "Failures", "per_group": true,
         "type": "choice", "unset": "inOrder", "choices": ["inOrder", "later"],
         "description": "A failed message holds up its partition, or steps aside and returns after retryDelay."},
        {"option": "retryScope", "col": "retry_scope", "section": "Failures", "per_group": true,
         "type": "choice", "unset": "batch", "choices": ["batch", "message"],
         "description": "retryLimit counts the failures of a whole batch, or those of each message."},
        {"option": "retryDelay", "col": "retry_delay", "section": "Failures", "per_group": true,
         "type": "integer", "low": 0, "unit": "milliseconds",
         "description": "A partition waits this long after a failure."},
        {"option": "retryBackoff", "col": "retry_backoff", "section": "Failures", "per_group": true,
         "type": "integer", "unset": 1, "low": 1, "high": 100,
         "description": "Each further wait grows by this factor."},
        {"option": "retryDelayMax", "col": "retry_delay_max", "section": "Failures", "per_group": true,
         "type": "integer", "unset": 300000, "low": 1, "unit": "milliseconds",
         "description": "The wait after a failure stops growing at this length."},
        {"option": "maxDeliveries", "col": "max_deliveries", "section": "Failures", "per_group": true,
         "type": "integer", "unset": 0, "low": 0, "high": 1000000, "unit": "deliveries",
         "description": "A message that crashes its consumer is set aside after this many expired leases; 0 means no limit."},
        {"option": "deadLetterQueue", "col": "dead_letter_queue", "section": "Failures",
         "type": "boolean", "default": true,
         "description": "A message that has used its retries is dropped if this and dlqAfterMaxRetries are both off."},
        {"option": "dlqAfterMaxRetries", "col": "dlq_after_max_retries", "section": "Failures",
         "type": "boolean", "default": true,
         "description": "A message that has used its retries is dropped if this and deadLetterQueue are both off."},

        {"option": "retentionEnabled", "col": "retention_enabled", "section": "Retention",
         "type": "boolean", "default": false,
         "description": "retentionSeconds, completedRetentionSeconds and retentionBytes take effect only when this is on."},
        {"option": "retentionSeconds", "col": "retention_seconds", "section": "Retention",
         "type": "integer", "default": 0, "low": 0, "unit": "seconds", "needs_option": "retentionEnabled",
         "description": "Messages are deleted at this age, consumed or not; 0 means never."},
        {"option": "completedRetentionSeconds", "col": "completed_retention_seconds", "section": "Retention",
         "type": "integer", "default": 0, "low": 0, "unit": "seconds", "needs_option": "retentionEnabled",
         "description": "Messages that all groups have consumed are deleted at this age; 0 means never."},
        {"option": "retentionBytes", "col": "retention_bytes", "section": "Retention",
         "type": "integer", "unset": 0, "low": 0, "high": 9007199254740991, "unit": "bytes", "is_kept": true,
         "needs_option": "retentionEnabled",
         "description": "The oldest messages are deleted, consumed or not, while the queue stores more than this; 0 means no limit."},
        {"option": "maxWaitTimeSeconds", "col": "max_wait_time_seconds", "section": "Retention",
         "type": "integer", "default": 0, "low": 0, "unit": "seconds",
         "description": "Messages are deleted at this age, even if they are leased or retentionEnabled is off; 0 means never."},
        {"option": "retentionKeepLast", "col": "retention_keep_last", "section": "Retention",
         "type": "integer", "unset": 0, "low": 0, "unit": "messages", "is_kept": true,
         "description": "This many of the newest messages in each partition are never deleted by retention; 0 means none."},
        {"option": "jobHistory", "col": "job_history", "section": "Retention",
         "type": "boolean", "unset": false, "is_kept": true,
         "description": "Each job keeps the times, outcomes and errors of its attempts."},
        {"option": "dedupWindowSeconds", "col": "dedup_window_seconds", "section": "Retention",
         "type": "integer", "default": 3600, "low": 0, "unit": "seconds",
         "description": "A push of the same transactionId to the same partition is a duplicate for this long; 0 turns that off."},
        {"option": "postponeByPush", "col": "postpone_by_push", "section": "Retention",
         "type": "boolean", "unset": true, "is_kept": true,
         "description": "A consumer can postpone its message by pushing the same transactionId with a delay; when off, every repeat is a duplicate."},

        {"option": "from", "col": "reads_from", "section": "Reading",
         "type": "sources", "is_kept": true,
         "description": "The queue also receives copies of the messages of these queues."},
        {"option": "where", "col": "reads_where", "section": "Reading",
         "type": "string", "low": 0, "high": 16384, "is_kept": true,
         "description": "Only messages that meet these conditions are copied, unless their source has conditions of its own."},
        {"option": "partitionBy", "col": "reads_partition_by", "section": "Reading",
         "type": "string", "low": 0, "high": 1024, "is_kept": true,
         "description": "The partition of a copy is the same as in its source, or the value of data.PATH or headers.NAME."},
        {"option": "start", "col": "reads_start", "section": "Reading",
         "type": "choice", "unset": "now", "choices": ["now", "all"], "is_kept": true,
         "description": "A source that is added gives only its later messages, or also those that it holds."},
        {"option": "dedupBy", "col": "reads_dedup_by", "section": "Reading",
         "type": "choice", "unset": "transactionId", "choices": ["transactionId", "message"], "is_kept": true,
         "description": "With message, a copy gets the id ID~MESSAGEID, so that messages with the same transactionId all arrive."},

        {"option": "namespace", "col": "namespace", "section": "Labels",
         "type": "string", "default": "", "low": 0, "high": 512, "is_label": true,
         "description": "A pop can select queues by this label, which defaults to jobs for a queue named jobs.urgent."},
        {"option": "task", "col": "task", "section": "Labels",
         "type": "string", "default": "", "low": 0, "high": 512, "is_label": true,
         "description": "A pop can select queues by this label, which defaults to urgent for a queue named jobs.urgent."},

        {"option": "encryptionEnabled", "col": "encryption_enabled", "section": "Security",
         "type": "boolean", "default": false, "is_kept": true,
         "description": "Payloads are encrypted at rest, and a host without a key refuses them."},
        {"option": "protected", "col": "protected", "section": "Security",
         "type": "boolean", "unset": false,
         "description": "Only an admin who sends override can change the options."},

        {"option": "maxSize", "col": "max_size", "section": "Size and priority",
         "type": "integer", "default": 0, "low": 0, "unit": "messages",
         "description": "A push is refused if more messages than this would be pending; 0 means no limit."},
        {"option": "priority", "col": "priority", "section": "Size and priority",
         "type": "integer", "default": 0, "low": -2147483648,
         "description": "A pop by namespace or task serves queues of higher priority first."},

        {"option": "sqs", "col": "sqs", "section": "SQS",
         "type": "object", "is_kept": true,
         "description": "The tags of the SQS endpoint, and those of its attributes that no other option expresses."},

        {"option": "ttl", "col": "ttl", "section": "Without effect",
         "type": "integer", "default": 3600, "low": 0, "unit": "seconds",
         "is_unused": true, "instead": "maxWaitTimeSeconds deletes old messages",
         "description": "This is stored but has no effect; use maxWaitTimeSeconds."},
        {"option": "retentionSinkHold", "col": "retention_sink_hold", "section": "Without effect",
         "type": "string", "default": "", "low": 0, "high": 0,
         "is_unused": true, "instead": "completedRetentionSeconds waits for every consumer group",
         "description": "This must be empty; use completedRetentionSeconds."},
        {"option": "retentionSinkHoldMaxSeconds", "col": "retention_sink_hold_max_seconds", "section": "Without effect",
         "type": "integer", "default": 604800, "low": 60, "high": 31536000, "unit": "seconds", "is_unused": true,
         "description": "This is stored but has no effect."}
    ]') with ordinality as options (o, place);
$$;
