-- timers_take_v2: locks the first of timers_due_v2.
--
-- Algorithm:  it passes over those that another call holds, and over the later ones of their
--             partitions, which must not overtake them.
-- Tables:     log_timers (read)
-- Locks:      log_timers FOR UPDATE SKIP LOCKED
create or replace function queen.timers_take_v2(
    p_queue text, p_from queen.timer_position, p_upto timestamptz, p_limit int
)
returns table (place tid, rank bigint, size bigint)
language plpgsql
set enable_sort = off set enable_incremental_sort = off
as $$
#variable_conflict use_column
begin
    return query
    with due as materialized (
        select t.place, t.queue, t.partition, t.rank, l.size
        from queen.timers_due_v2(p_queue, p_from, p_upto) as t
        cross join lateral (
            select x.ctid, queen.log_segment_size_v1(x.blob)::bigint as size
            from queen.log_timers x
            where x.ctid = t.place
            for update skip locked
        ) as l
        where (l.ctid = t.place) is true
        limit p_limit
    ), passed as materialized (
        select t.queue, t.partition, min(t.rank) as rank
        from (
            select *
            from queen.timers_due_v2(p_queue, p_from, p_upto)
            limit (select case when max(d.rank) > count(*) then max(d.rank) else 0 end from due d)
        ) as t
        where t.rank not in (select d.rank from due d)
        group by t.queue, t.partition
    )
    select d.place, d.rank, d.size
    from due d
    where not exists (
              select
              from passed p
              where p.queue = d.queue and p.partition = d.partition and p.rank < d.rank
          );
end
$$;
