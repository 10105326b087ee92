-- log_shelf_next_v1: when the first row that log_unshelved_v1 leaves out is due.
--
-- Returns:    one row or none
-- Tables:     log_work, log_sweeps (read)
-- Locks:      none
create or replace function queen.log_shelf_next_v1(p_group_id bigint, p_now timestamptz)
returns table (due_at timestamptz)
language sql stable
as $$
    select w.shelved_until
    from queen.log_work w
    where w.group_id = p_group_id
      and w.group_id > 0
      and w.shelved_until > p_now
      and w.shelved_until <= 'infinity'
      and w.position >= (select s.floor from queen.log_sweeps s order by s.generation desc limit 1)
    order by w.shelved_until
    limit 1;
$$;
