-- partition_unread_v1: the messages of a partition in which no group is present; no row if there
-- are none.
--
-- Tables:     those of present_cursors_v1 and partition_load_v2 (read)
-- Locks:      none
create or replace function queen.partition_unread_v1(p_partition_id uuid)
returns table (pending bigint, oldest timestamptz)
language sql stable
as $$
    select l.pending, l.oldest
    from queen.log_partition_v1(p_partition_id) as p,
         queen.partition_load_v2(p.id, null, false) as l
    where l.pending > 0 and not exists (select from queen.present_cursors_v1(row(p.*)));
$$;
