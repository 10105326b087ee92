-- host_defaults_differing_v1: the QUEEN_DEFAULT_* settings in which the running hosts differ.
--
-- Parameters: p_own  the caller's settings, to compare them too; NULL = only those of the hosts
-- Returns:    a row for each such setting; hosts names each value with one host that has it
-- Algorithm:  a keeper reports every minute, so a host that was killed counts for three more
--             minutes.
-- Tables:     metrics_last (read)
-- Locks:      none
create or replace function queen.host_defaults_differing_v1(p_own jsonb)
returns table (setting text, hosts text)
language sql stable
as $$
    select v.key, string_agg(format('"%s" %s', v.value, v.place), ', but ' order by v.value)
    from (
        select d.key, d.value,
               coalesce('on ' || min(h.name), 'in the settings of this command')
                   || coalesce(
                       ' and ' || nullif(greatest(count(h.name) - 1, 0), 0) || ' more', '') as place
        from (
            select format('%s (%s)', l.host, l.instance), l.queue_defaults
            from queen.metrics_last l
            where l.taken_at > now() - interval '3 minutes'
            union all
            select null, p_own
        ) as h (name, defaults)
        cross join lateral jsonb_each_text(h.defaults) as d
        group by d.key, d.value
    ) as v
    group by v.key
    having count(*) > 1
$$;
