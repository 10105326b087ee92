-- job_entries_drop_v1: one group's share of a step of job_attempts_purge_v1.
--
-- Parameters: p_partition_id  the job partition; NULL = it or the group is gone
--             p_next, p_end  the offsets that the round has left, without p_end. Their messages are
--                 gone.
--             p_max_kept, p_max_rows  it stops after passing so many jobs that stay, or deleting so
--                 many entries
-- Returns:    p_next  where the next step goes on; NULL = the round is over.
--             kept  how many jobs it has passed
-- Algorithm:  pages grow with what was deleted, so the cost follows the work.
--             One statement judges and deletes, so it sees a replay as either its dead letter or
--             its row.
-- Tables:     job_attempts (delete), log_groups, queues, log_jobs, log_dlq (read)
-- Locks:      those entries FOR UPDATE SKIP LOCKED
create or replace function queen.job_entries_drop_v1(
    p_group_id bigint,
    p_partition_id uuid,
    inout p_next bigint,
    p_end bigint,
    p_max_kept int,
    p_max_rows int,
    out deleted bigint,
    out kept bigint
)
language plpgsql
as $$
declare
    c_group constant queen.log_groups := (select g from queen.log_groups g where g.id = p_group_id);
    c_queue constant queen.queues := (select q from queen.queues q where q.id = c_group.queue_id);
    c_now constant timestamptz := clock_timestamp();
begin
    select 0, 0 into deleted, kept;
    while p_next is not null and kept < p_max_kept and deleted < p_max_rows loop
        with page as materialized (
            select o.off,
                   p_partition_id is not null
                   and case
                       when (
                               select true
                               from queen.job_record_v1(
                                   c_queue, p_group_id, p_partition_id, o.off, c_now)
                           )
                           then true
                       when (select true from queen.job_row_v1(p_group_id, p_partition_id, o.off))
                           then true
                       else queen.job_is_dead_v1(p_partition_id, c_group.consumer_group, o.off)
                   end as stays
            from (
                select distinct x."offset"
                from (
                    select a."offset"
                    from queen.job_attempts a
                    where a.group_id = p_group_id and a."offset" >= p_next and a."offset" < p_end
                    order by a."offset"
                    limit least(p_max_kept + deleted, p_max_rows - deleted)
                ) as x
            ) as o (off)
        ), removed as (
            delete from queen.job_attempts a
            where queen.storage_pace_v1(coalesce(pg_column_size(a.payload), 0))
              and a.ctid = any (array(
                      select l.place
                      from page p
                      cross join lateral (
                          select x.ctid as place
                          from queen.job_attempts x
                          where x.group_id = p_group_id and x."offset" = p.off
                          for update skip locked
                      ) as l
                      where not p.stays
                  ))
            returning 1
        )
        select max(p.off) + 1, kept + count(*) filter (where p.stays),
               deleted + (select count(*) from removed)
        into p_next, kept, deleted
        from page p;
    end loop;
end
$$;
