-- groups_unfinished_v1: the groups that have not finished a partition's stored messages up to an
-- offset, and how many each lacks.
--
-- Parameters: p_end  the last offset that counts
-- Algorithm:  leased messages and retries count. A replay with a segment of its own does not.
--             Group 0 stands in if no group is present in the partition.
-- Tables:     log_jobs, consumer_groups_metadata, those of log_cursors_v1 (read)
-- Locks:      none
create or replace function queen.groups_unfinished_v1(
    p_partition queen.log_partitions, p_end bigint
)
returns table (id bigint, name text, committed bigint, batch_end bigint, messages bigint)
language plpgsql stable
as $$
declare
    v_group record;
begin
    for v_group in
        select coalesce(reader.group_id, 0) as id,
               reader.consumer_group as name,
               greatest(reader.committed, cleared.upto, p_partition.log_start - 1) as committed,
               (reader.cursor).batch_end,
               (reader.cursor).set_aside,
               -- A cursor that is not made yet will inherit the cancelled jobs of group 0.
               case
                   when (reader.cursor).committed is null then 0
                   else reader.group_id
               end as rows_id
        from queen.log_cleared_v1(p_partition.queue_id, p_partition.id) as cleared
        cross join (
            select * from queen.log_cursors_v1(p_partition)
            union all
            select null, null, null, null
            where not exists (select from queen.present_cursors_v1(p_partition))
        ) as reader
    loop
        -- A message with a row counts by that row, unless it has ended or is a copy, which stays.
        select greatest(p_end - v_group.committed, 0)
            - coalesce(
                queen.set_aside_count_v1(
                    v_group.set_aside, v_group.id, p_partition.id, v_group.committed + 1, p_end),
                0)
            - count(*) filter (where job."offset" > v_group.committed)
            + count(*) filter (where job.due_at < 'infinity' and job.blob is null)
        into messages
        from queen.log_jobs job
        where job.group_id = v_group.rows_id
          and job.partition_id = p_partition.id
          and job."offset" between p_partition.log_start and p_end;

        -- A conflating group wants only the partition's newest message.
        if (
            select subscription.conflation
            from queen.group_metadata_v1(p_partition.queue_id, v_group.name) as subscription
        )
        then
            messages := least(messages, (p_end = p_partition.last_offset)::int);
        end if;
        continue when messages = 0;
        select v_group.id, v_group.name, v_group.committed, v_group.batch_end
        into id, name, committed, batch_end;
        return next;
    end loop;
end
$$;
