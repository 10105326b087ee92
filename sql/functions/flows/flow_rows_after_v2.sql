-- flow_rows_after_v2: a key's rows that follow one row, in the order of flow_rows_v2.
--
-- Parameters: p_from  its state is that of the reports, in which a held row is scheduled unless it
--                 waits only for its key. Without a kind, it stands before all rows.
-- Algorithm:  p_now divides each kind's range of the index. Only `after` jobs, whose turn may be
--                 fixed, are filtered.
-- Tables:     flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_rows_after_v2(
    p_from queen.flow_jobs, p_limit int, p_now timestamptz
)
returns setof queen.flow_jobs
language sql stable
as $$
    select f.*
    from generate_series(greatest(p_from.kind, 0), queen.flow_kind_v1('["after"]')) as k (kind)
    cross join lateral (
        select greatest(
                   '-infinity',
                   case when k.kind = p_from.kind then p_from.due_at end,
                   case
                       when p_from.state = 'scheduled'
                           and k.kind = queen.flow_kind_v1('["concurrency"]')
                           then p_now
                   end) as low,
               case
                   when p_from.state <> 'held' then 'infinity'
                   when k.kind <> queen.flow_kind_v1('[]') then p_now
               end as high
    ) as due
    cross join lateral (
        select x.*
        from queen.flow_jobs x
        where x.key = p_from.key
          and x.state = case p_from.state when 'scheduled' then 'held' else p_from.state end
          and x.kind = k.kind
          and x.due_at <= due.high
          and (x.due_at, coalesce(x.turn_id, x.message_id))
              > (due.low, coalesce(p_from.turn_id, '00000000-0000-0000-0000-000000000000'))
          and (x.state <> 'held'
               or (p_from.state = 'held') = (x.kind <> queen.flow_kind_v1('[]')
                                             and coalesce(x.deliver_at, x.due_at) <= p_now)) is true
        order by x.due_at, coalesce(x.turn_id, x.message_id)
        limit p_limit
    ) as f
    limit p_limit;
$$;
