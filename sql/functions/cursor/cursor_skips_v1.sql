-- cursor_skips_v1: a cursor's column `skips` after a seek or a clear has moved it to p_committed.
--
-- Algorithm:  a move back takes out what will be delivered again. A cursor that this transaction
--             has made already stands at the target, and has consumed nothing. Only the last 8
--             ranges are kept, because every claim and ack copies the row.
create or replace function queen.cursor_skips_v1(p_cursor queen.log_consumers, p_committed bigint)
returns table (skips int8multirange)
language sql stable
as $$
    select case
        when p_committed = m.start then p_cursor.skips
        else (
                select range_agg(kept.r)
                from (
                    select r
                    from unnest(
                        (coalesce(p_cursor.skips, '{}')
                             + int8multirange(
                                 int8range(least(m.start, p_committed), p_committed, '(]')))
                            * int8multirange(int8range(null, p_committed, '(]'))) as r
                    order by r desc
                    limit 8
                ) as kept
            )
    end
    from (
        select case when p_cursor.created_at = now() then -1 else p_cursor.committed end as start
    ) as m;
$$;
