-- group_listed_v1: the partitions of a group's work list whose cursors its deletion takes first.
--
-- Parameters: p_most   rows of the list to read
--             p_large  in a large queue, only leased cursors count. Each look-up may read from
--                 disk, so one step is searched.
-- Tables:     log_consumers, those of log_listed_v1 (read)
-- Locks:      none
create or replace function queen.group_listed_v1(
    p_group queen.log_groups, p_most int, p_large boolean
)
returns table (id uuid)
language sql stable
as $$
    select w.partition_id
    from (
        select *
        from queen.log_listed_v1(p_group.queue_id, p_group.id)
        limit case when p_large then least(p_most, queen.log_seed_step_v1()) else p_most end
    ) as w
    where not p_large
      or (
          select c.batch_end is not null
          from queen.log_cursor_v1(w.partition_id, p_group.consumer_group) as c
      );
$$;
