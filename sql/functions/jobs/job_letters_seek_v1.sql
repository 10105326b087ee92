-- job_letters_seek_v1: what a move of a cursor does to the dead letters of jobs. Call it before the
-- move, and before jobs_seek_v1.
--
-- Parameters: p_from, p_target  the committed offset before and after
--             p_drops  the open rows go, as in a seek to the end
-- Algorithm:  those that the cursor will deliver again become rewound. Rewound ones that it skips
--             count again.
--             A conflating group skips messages, so its cursor does not tell whether a job has run,
--             and nothing is rewound for it.
-- Tables:     log_dlq (update), queues, consumer_groups_metadata, log_jobs (read), those of
--             job_letters_settle_v1
-- Locks:      the dead letters FOR UPDATE SKIP LOCKED; the caller holds the cursor
create or replace function queen.job_letters_seek_v1(
    p_group queen.log_groups, p_partition_id uuid, p_from bigint, p_target bigint, p_drops boolean
)
returns void
language plpgsql
set enable_sort = off set enable_incremental_sort = off
as $$
declare
    v_ids uuid[];
begin
    if exists (
            select from queen.job_letters_rewound_v1(p_group.id, p_partition_id, 0, 1::bigint << 62)
        )
    then
        perform queen.job_letters_settle_v1(p_group, p_partition_id);
        v_ids := array(
            select l.id
            from queen.job_letters_rewound_v1(p_group.id, p_partition_id, 0, p_target) as l
            where p_drops
              or not exists (select from queen.job_row_v1(p_group.id, p_partition_id, l."offset"))
        );
        update queen.log_dlq d
        set rewound_for = null
        where d.id = any (array(
                      select x.id
                      from queen.log_dlq x
                      where x.id = any (v_ids)
                      for update skip locked
                  ));
    end if;
    if p_target < p_from
        and (queen.job_partition_is_v1(p_partition_id)
             or (
                 select queen.spread_in_effect_v1(q.spread, q.lease_scope) < 0
                 from queen.queues q
                 where q.id = p_group.queue_id
             ))
        and not exists (
            select
            from queen.consumer_groups_metadata m
            where m.queue_id = p_group.queue_id
              and m.consumer_group = p_group.consumer_group
              and m.conflation
        )
    then
        v_ids := array(
            select l.id
            from queen.job_position_v1(p_group, p_partition_id, now()) as p,
                 lateral (
                     select d.id, d.consumer_group
                     from queen.log_dlq d
                     where d.partition_id = p_partition_id
                       and d."offset" between greatest(p_target + 1, p.first) and p_from
                     order by d."offset"
                     offset 0
                 ) as l
            where l.consumer_group = p_group.consumer_group
        );
        update queen.log_dlq d
        set rewound_for = p_group.id
        where d.id = any (array(
                      select x.id
                      from queen.log_dlq x
                      where x.id = any (v_ids)
                      for update skip locked
                  ));
    end if;
end
$$;
