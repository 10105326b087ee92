-- why_busy_v1: the finding for a group whose consumers are at work behind a backlog.
--
-- Parameters: p_leases  the ids of its leases that are not silent
--             p_rate  their messages a second, or NULL
--             p_held  the ordered partitions of those leases; p_partition  one of them
--             p_ready  those that only wait for a consumer, or for room under a limit
--             p_room  the reason of group_room_v1
-- Returns:    hot_partition, consumers_busy, max_concurrency or rate_limit. NULL while deliveries
--             are stopped, and while a ready partition is on its way to a waiting poll.
-- Algorithm:  a rateLimit is the cause also while it has room, if the consumers could exceed it.
-- Tables:     queue_sources, those of group_polls_v1, lease_holder_v1 and maintenance_get_v1 (read)
-- Locks:      none
create or replace function queen.why_busy_v1(
    p_queue queen.queues,
    p_group text,
    p_leases text[],
    p_rate numeric,
    p_held bigint,
    p_partition text,
    p_ready bigint,
    p_room text
)
returns json
language plpgsql stable
as $$
declare
    c_options constant queen.queues := queen.queue_for_group_v1(p_queue, p_group);
    c_idle constant bigint := queen.group_polls_v1(p_queue.id, p_group);
    c_busy constant int := cardinality(p_leases);
    c_holders constant text[] := array(
        select distinct holder
        from unnest(p_leases[:3]) as lease, queen.lease_holder_v1(lease) as holder
        where holder is not null
        order by holder
    );
    c_partitions constant bigint := p_held + p_ready;
    -- three significant digits
    c_rate constant numeric := trim_scale(round(p_rate, greatest(2 - floor(log(p_rate))::int, 0)));
    v_state text;
    v_remedy text;
begin
    -- 1. Find the cause.
    if p_room in ('paused', 'group_paused')
        or (select maintenance.pop from queen.maintenance_get_v1() as maintenance)
    then
        return null;
    elsif p_room = 'rate_limit'
        or p_rate * extract(epoch from queen.rate_window_v1(p_queue, p_group))
            > (c_options.rate_limit ->> 'messages')::int
    then
        v_state := 'rate_limit';
        v_remedy := 'rateLimit lets the group go no faster. Raise it; more consumers do not help.';
    elsif p_ready > 0 and p_room = 'max_concurrency' then
        v_state := 'max_concurrency';
        v_remedy := 'maxConcurrency allows no further lease. Raise it; more consumers do not help.';
    elsif p_ready > 0 and c_idle > 0 then
        return null;
    elsif p_ready > 0 then
        v_state := 'consumers_busy';
        v_remedy := format(
            'Add consumers: %s waiting for one. A faster handler helps too.',
            queen.why_count_v1(p_ready, 'partition is', 'partitions are'));
    elsif p_held > c_busy then
        v_state := 'hot_partition';
        v_remedy := 'More consumers do not help while one lease holds several partitions. '
            'Let each pop take fewer partitions, or make the handler faster.';
    else
        v_state := 'hot_partition';
        v_remedy := format(
            'More consumers do not help, because a partition goes to one consumer at a time. '
            'Spread the messages over more partitions%s%s, or make the handler faster.',
            (
                select ' of its sources'
                from queen.queue_sources
                where queue_sources.reader_id = p_queue.id
                limit 1
            ),
            case when p_room = 'max_concurrency' then ' with a higher maxConcurrency' end);
    end if;

    -- 2. Put the figures into words.
    return json_build_object(
        'state', v_state,
        'explanation', concat_ws(
            ' ',
            format(
                'The backlog of %s is in %s %s busy.',
                coalesce('the group ' || nullif(p_group, '__QUEUE_MODE__'), 'the default group'),
                queen.why_count_v1(
                    c_partitions,
                    format('partition (%s), which keeps', to_json(p_partition)),
                    'partitions, which keep'),
                queen.why_count_v1(c_busy, 'consumer', 'consumers')),
            case
                when c_rate is null then 'The rate is unknown until a message is acked.'
                else format(
                    'The rate%s is about %s a second.',
                    case when v_state = 'rate_limit' then ' within a batch' end,
                    queen.why_count_v1(c_rate, 'message', 'messages'))
            end,
            case
                when c_idle > 0
                    then queen.why_count_v1(c_idle, 'consumer is idle.', 'consumers are idle.')
                else 'No poll is waiting; an idle consumer that polls without waiting is not seen.'
            end,
            case when c_busy = 1 then 'The holder is ' else 'The holders include ' end
                || (select string_agg(to_json(name)::text, ', ') from unnest(c_holders) as name)
                || '.'),
        'remedy', v_remedy,
        'groups', array[p_group],
        'partitions', c_partitions,
        'busyConsumers', c_busy,
        'holders', c_holders,
        'idleConsumers', c_idle,
        'messagesPerSecond', c_rate);
end
$$;
