-- retention_traces_v1: one bounded step of deleting old traces.
--
-- Parameters: p_max_rows; p_days  how long they are kept
-- Returns:    traces deleted
-- Algorithm:  a partition that was dropped so long ago is forgotten once no such trace is left.
-- Tables:     message_traces, message_trace_names, dropped_partitions (delete)
-- Locks:      their rows, never waiting
create or replace function queen.retention_traces_v1(p_max_rows int, p_days int)
returns bigint
language sql
as $$
    with gone as (
        delete from queen.message_traces t
        where t.id = any (array(
                      select x.id
                      from queen.message_traces x
                      where x.created_at < now() - make_interval(days => p_days)
                      order by x.created_at
                      limit p_max_rows
                      for update skip locked
                  ))
        returning 1
    ), forgotten as (
        delete from queen.dropped_partitions
        where (select count(*) from gone) < p_max_rows
          and dropped_partitions.id = any (array(
                  select dropped.id
                  from queen.dropped_partitions as dropped
                  where dropped.dropped_at < now() - make_interval(days => p_days)
                  order by dropped.dropped_at
                  limit p_max_rows
                  for update skip locked
              ))
    )
    select count(*)
    from gone;
$$;
