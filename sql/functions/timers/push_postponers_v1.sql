-- push_postponers_v1: the groups whose consumer could be postponing a stored message by pushing its
-- id again (README.md).
--
-- Parameters: p_offset  NULL = the message is gone
--             p_fired   its producer had delayed the message
--             p_unfinished  leaves out the groups that have completed it
-- Returns:    never NULL; empty if the queue's postponeByPush is false
-- Algorithm:  a filtered group is judged by its copy. Once the message is deleted, that group may
--             have had one, so its last deleted copy stands in.
-- Tables:     queues, log_partitions, log_jobs, log_dlq, those of log_cursors_v1 and
--             filter_copies_v1 (read)
-- Locks:      none
create or replace function queen.push_postponers_v1(
    p_partition_id uuid, p_offset bigint, p_fired boolean, p_unfinished boolean default false
)
returns text[]
language plpgsql stable
as $$
begin
    return array(
        select c.consumer_group
        from (
            select p_partition_id as id, p_offset as off
            union all
            select copy.partition_id, copy."offset"
            from queen.filter_copies_v1(p_partition_id, p_offset) as copy
            union all
            select part.id, part.log_start - 1
            from queen.filter_partitions_v1(p_partition_id) as copies,
                 queen.log_partition_v1(copies.id) as part
            where p_offset < (select log_start from queen.log_partition_v1(p_partition_id))
        ) as held
        cross join lateral queen.log_partition_v1(held.id) as p
        cross join lateral queen.log_cursors_v1(row(p.*)) as c
        left join lateral queen.job_row_v1(c.group_id, p.id, held.off) as j on true
        where (
                  select q.postpone_by_push is not false
                  from queen.queues q
                  where q.id = p.queue_id
              )
          and not queen.group_is_filter_place_v1(c.consumer_group)
          and case
              when queen.job_state_v1(j, now()) = 'running' then true
              when queen.lease_is_live_v1(c.cursor, now())
                  and held.off between c.committed + 1 and (c.cursor).batch_end
                  then true
              when p_fired then false
              when p_unfinished
                  and coalesce(queen.job_state_v1(j, now()) = 'completed', held.off <= c.committed)
                  and c.consumer_group <> all (array(
                          select d.consumer_group
                          from queen.log_dlq d
                          where d.partition_id = p_partition_id and d."offset" = p_offset
                      ))
                  then false
              -- A row without a lease waits for a retry or was cancelled, unless it has the reason
              -- of a last failure.
              when j.due_at is not null
                  then j.leased_at is not null or (j.reason is not null and j.attempts > 0)
              else held.off <= greatest((c.cursor).batch_end, c.committed)
                  and (c.cursor).last_change is not null
                  and ((c.cursor).skips @> held.off) is not true
          end
    );
end
$$;
