-- log_seed_lags_v1: whether further steps of a group's seeding (log_group_seed_v1) may find
-- committed messages.
--
-- Algorithm:  a group in mode `new` expects nothing in resting partitions, and nothing at all as it
--             registers.
-- Tables:     consumer_groups_metadata (read), those of log_work_holders_v1
-- Locks:      none
create or replace function queen.log_seed_lags_v1(p_walk queen.log_walks, p_group text)
returns boolean
language plpgsql stable
as $$
begin
    return exists (
        select
        from queen.group_metadata_v1(p_walk.queue_id, p_group) as m, (select (p_walk).*) as w
        where case
                  when m.subscription_mode <> 'new' and w.next_id is not null then true
                  when w.began_at = statement_timestamp() then false
                  when w.below > 0 or w.awaited is null then true
                  when w.awaited <> '{}'
                      then not w.awaited <@ array(
                          select h.transaction from queen.log_work_holders_v1() as h
                      )
              end
    );
end
$$;
