-- log_seed_lags_v1: whether further steps of a group's seeding (log_group_seed_v1) may find committed messages.
--
-- Algorithm:  a group in mode `new` expects nothing in resting partitions, and nothing at all as it registers.
-- Tables:     log_groups, log_walks, consumer_groups_metadata (read), those of log_work_holders_v1
-- Locks:      none
create or replace function queen.log_seed_lags_v1(p_group_id bigint)
returns boolean
language plpgsql stable
as $$
begin
    return exists (
        select from queen.log_groups g
        join queen.consumer_groups_metadata m using (queue_id, consumer_group)
        join queen.log_walks w on w.queue_id = g.queue_id and w.group_id = g.id
        where g.id = p_group_id
          and case when m.subscription_mode <> 'new' and w.next_id is not null then true
                   when w.began_at = statement_timestamp() then false
                   when w.below > 0 or w.awaited is null then true
                   when w.awaited <> '{}'
                       then not w.awaited <@ array(select h.transaction from queen.log_work_holders_v1() as h) end);
end
$$;
