-- partition_unread_v1: the messages of a partition in which no group has a position; no row if
-- there are none.
--
-- A group that only a seek has made counts only where a seek has moved it. It may be a misspelling.
-- Tables:     consumer_groups_metadata, those of partition_load_v2 (read)
-- Locks:      none
create or replace function queen.partition_unread_v1(p_partition_id uuid)
returns table (pending bigint, oldest timestamptz)
language sql stable
as $$
    select l.pending, l.oldest
    from queen.log_partition_v1(p_partition_id) as p,
         queen.partition_load_v2(p.id, null, false) as l
    where l.pending > 0
      and not exists (
          select
          from queen.log_cursors_v1(row(p.*)) as reader
          where (reader.cursor).last_change is not null
            or not exists (
                select
                from queen.group_metadata_v1(p.queue_id, reader.consumer_group)
                where sought_from is not null
            )
      );
$$;
