-- jobs_inherit_v1: gives a new job cursor the jobs that were cancelled before its queue had a
-- group.
-- The dead letters that a removed group of its name has left ahead of it become rewound.
--
-- Tables:     log_jobs (insert), those of job_cursor_settle_v1 and job_letters_seek_v1
-- Locks:      the caller has made the cursor
create or replace function queen.jobs_inherit_v1(p_group queen.log_groups, p_partition_id uuid)
returns void
language plpgsql
as $$
begin
    perform queen.job_letters_seek_v1(p_group, p_partition_id, p.last, p.committed, false)
    from queen.job_position_v1(p_group, p_partition_id, now()) as p;
    insert into queen.log_jobs (group_id, partition_id, "offset", due_at, ended_at, hash)
    select p_group.id, j.partition_id, j."offset", j.due_at, j.ended_at, j.hash
    from queen.log_jobs j
    where j.group_id = 0
      and j.partition_id = p_partition_id
      and j."offset" >= (
          select greatest(p.log_start, queen.log_cleared_upto_v1(p.id) + 1)
          from queen.log_partition_v1(p_partition_id) as p
      )
      and (select queen.job_cursor_is_v1(p_partition_id, p_group.consumer_group))
    on conflict
    do nothing;
    if found then
        perform queen.job_cursor_settle_v1(
            p_partition_id, p_group.consumer_group, p_group.id, 'infinity');
    end if;
end
$$;
