-- configure_overridden_v1: warnings that a change of a queue's options misses some of its groups.
--
-- Parameters: p_changed  the names of the options that have a new value
-- Returns:    a JSON array of texts
-- Tables:     group_options (read)
-- Locks:      none
create or replace function queen.configure_overridden_v1(p_queue queen.queues, p_changed text[])
returns jsonb
language sql stable
as $$
    select coalesce(
        jsonb_agg(
            format(
                '%s has changed, but not for the groups that have their own: %s%s',
                spec.option, array_to_string(missed.groups[:3], ', '),
                ' and ' || nullif(greatest(cardinality(missed.groups) - 3, 0), 0) || ' more')
            order by spec.place),
        '[]')
    from queen.queue_options_v1() as spec
    cross join lateral (
        select array_agg(left(own.consumer_group, 48) order by own.consumer_group) as groups
        from queen.group_options as own
        where own.queue_id = p_queue.id and own.overrides ? spec.col
    ) as missed
    where p_queue.has_group_options and spec.option = any (p_changed) and missed.groups is not null;
$$;
