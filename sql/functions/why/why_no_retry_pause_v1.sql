-- why_no_retry_pause_v1: the finding for a queue that does not pause between retries, and in which
-- a message has used up its retries in the last hour.
--
-- Returns:    at most one row. Its options are those that configure needs to add a pause.
-- Algorithm:  only the newest dead letters are read. They do not record their pauses or what filed
--             them, so the queue's present options decide.
--             A queue's own enforce replaces the host's list, so the options repeat what is
--             enforced already.
-- Tables:     log_dlq (read)
-- Locks:      none
create or replace function queen.why_no_retry_pause_v1(p_queue queen.queues)
returns table (finding json)
language plpgsql stable
rows 1
as $$
declare
    c_letters constant int := 100;
    c_proposed_ms constant int := 1000;
    v_enforce text[]; -- NULL = the list needs no change
    v_delay_ms int;   -- NULL = the delay needs no change
    v_remedy text;
begin
    -- 1. Look for a recent dead letter that has used all its retries.
    if p_queue.retry_limit = 0 or queen.retry_pause_v1(p_queue, 1) > '0' then
        return;
    end if;
    perform
    from (
        select log_dlq.retry_count
        from queen.log_dlq
        where log_dlq.queue_id = any (array[p_queue.id])
          and log_dlq.failed_at > now() - interval '1 hour'
        order by log_dlq.queue_id, log_dlq.failed_at desc
        limit c_letters
    ) as newest
    where newest.retry_count >= p_queue.retry_limit
    limit 1;
    if not found then
        return;
    end if;

    -- 2. Find the options that must change.
    if p_queue.retry_delay = 0 then
        v_delay_ms := c_proposed_ms;
    end if;
    p_queue.retry_delay := c_proposed_ms;
    if queen.retry_pause_v1(p_queue, 1) = '0' then
        v_enforce := array(
            select word
            from unnest('{maxSize,priority,retryDelay}'::text[]) as word
            where word = 'retryDelay' or queen.queue_enforces_v1(p_queue.enforce, word)
        );
    end if;

    -- 3. Describe them.
    v_remedy := format(
        'Set %s on the queue%s.',
        concat_ws(
            ' and ', 'enforce=' || array_to_string(v_enforce, ','), 'retryDelay=' || v_delay_ms),
        case when p_queue.protected then ', as an admin and with override' end);
    if p_queue.enforce is null and v_delay_ms is null then
        v_remedy := v_remedy
            || format(
                ' For all queues without their own list, set QUEEN_DEFAULT_ENFORCE=%s on every '
                'host.',
                array_to_string(v_enforce, ','));
    end if;
    finding := json_strip_nulls(
        json_build_object(
            'state', 'no_retry_pause',
            'explanation', format(
                'In the last hour, messages have used up their retries and become dead letters. '
                'The queue does not pause between retries, because %s.',
                concat_ws(
                    ' and ',
                    case when v_enforce is not null then 'enforce does not list retryDelay' end,
                    case when v_delay_ms is not null then 'retryDelay is 0' end)),
            'remedy', v_remedy,
            'options', json_build_object('enforce', v_enforce, 'retryDelay', v_delay_ms),
            'override', nullif(p_queue.protected, false)));
    return next;
end
$$;
