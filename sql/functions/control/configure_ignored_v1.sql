-- configure_ignored_v1: what a configure request asked for and did not get.
--
-- Parameters: p_body    the request, as configure_v2 accepted it
--             p_stored  the queue's options after the request
-- Returns:    a JSON array of texts about options that are unknown, out of range or without effect
-- Algorithm:  an option at its default, or at 0, never counts as without effect: clients send those
--             unasked.
-- Tables:     none
-- Locks:      none
create or replace function queen.configure_ignored_v1(p_body jsonb, p_stored jsonb)
returns jsonb
language sql stable
as $$
    select coalesce(jsonb_agg(w.warning order by sent.key), '[]')
    from jsonb_each_text(
        case
            when jsonb_typeof(p_body -> 'options') = 'object' then p_body -> 'options'
            else p_body - 'mode' - 'options' - 'dryRun'
        end) as sent
    left join queen.queue_options_v1() as spec on spec.option = sent.key
    cross join lateral (
        select case
            when spec.type = 'integer'
                then trunc(
                    coalesce(queen.configure_number_v1(sent.value, spec.unit), sent.value::numeric))
        end as number
    ) as n
    cross join lateral (
        select case
            when sent.value is null or lower(sent.key) = 'queue' or sent.key = 'override' then null
            when spec.option is null
                then format('option "%s" is unknown and was ignored', left(sent.key, 64))
            when n.number < spec.low
                then format('%s %s was raised to the minimum, %s', sent.key, n.number, spec.low)
            when n.number > spec.high
                then format('%s %s was lowered to the maximum, %s', sent.key, n.number, spec.high)
            when sent.key in ('where', 'partitionBy', 'start')
                and not p_stored ? 'from'
                and to_jsonb(sent.value) is distinct from spec.unset_value
                then format('option %s was ignored, because it needs from', sent.key)
            when p_stored -> sent.key in (spec.unset_value, '0') then null
            when sent.key = 'dedupBy' and not p_stored ? 'from'
                then 'option dedupBy has no effect until from names a source'
            when p_stored -> sent.key = spec.default_value then null
            when sent.key = 'leaseScope' and (p_stored ->> 'spread')::int > 0
                then 'option leaseScope has no effect until spread is 0'
            when sent.key = 'jobHistory'
                and queen.spread_in_effect_v1(
                    (p_stored ->> 'spread')::int, p_stored ->> 'leaseScope') >= 0
                then 'option jobHistory applies only to jobs without a partition, '
                     'which need profile jobs or leaseScope message'
            when sent.key = 'retentionKeepLast'
                and p_stored -> 'maxWaitTimeSeconds' = '0'
                and (p_stored -> 'retentionEnabled' = 'false'
                     or p_stored @> '{"retentionSeconds": 0, "completedRetentionSeconds": 0}'
                     and coalesce(p_stored -> 'retentionBytes', '0') = '0')
                then 'option retentionKeepLast has no effect until retentionSeconds, '
                     'completedRetentionSeconds or maxWaitTimeSeconds deletes messages'
            when spec.is_unused
                then concat_ws(
                    '; ', format('option %s is stored but has no effect', sent.key), spec.instead)
            when p_stored -> spec.needs_option = 'false'
                then format('option %s has no effect until %s is true', sent.key, spec.needs_option)
            when sent.key in ('deadLetterQueue', 'dlqAfterMaxRetries')
                and p_stored -> 'deadLetterQueue' <> p_stored -> 'dlqAfterMaxRetries'
                then format(
                    'option %s has no effect until both deadLetterQueue and '
                    'dlqAfterMaxRetries are false',
                    sent.key)
        end as warning
    ) as w
    where w.warning is not null;
$$;
