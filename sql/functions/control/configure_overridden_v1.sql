-- configure_overridden_v1: warnings that a change of a queue's options misses some of its groups.
--
-- Parameters: p_changed  the names of the options that have a new value
-- Returns:    a JSON array of texts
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
        select array_agg(left(own.key, 48) order by own.key) as groups
        from jsonb_each(p_queue.group_overrides) as own
        where own.value ? spec.col
    ) as missed
    where spec.option = any (p_changed) and missed.groups is not null;
$$;
