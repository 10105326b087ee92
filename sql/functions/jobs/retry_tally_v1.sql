-- retry_tally_v1: a cursor's tally, if it is valid and the cursor has not moved so far that a scan
-- costs less.
--
-- Parameters: p_head  every counted row must lie below this offset
-- Tables:     retry_tallies, retry_changes (read)
-- Locks:      none
create or replace function queen.retry_tally_v1(
    p_group_id bigint, p_partition_id uuid, p_head bigint, p_now timestamptz
)
returns setof queen.retry_tallies
language sql stable
as $$
    select t.*
    from queen.retry_tallies t
    where t.group_id = p_group_id
      and t.partition_id = p_partition_id
      and t.valid_until > p_now
      and p_head between t.head and t.head + t.retries / 4
      and not exists (select from queen.retry_changes c where c.group_id = p_group_id)
    limit 1;
$$;
