-- flow_jobs_replace_v1: notes whether a later job stands for each of some jobs, whose failure then
-- does not count.
--
-- Tables:     flow_jobs (update)
-- Locks:      those rows
create or replace function queen.flow_jobs_replace_v1(p_message_ids uuid[], p_replaced boolean)
returns void
language plpgsql strict
as $$
begin
    update queen.flow_jobs f
    set replaced = p_replaced,
        state = case
            when f.state not in ('failed', 'replaced') then f.state
            when p_replaced then 'replaced'
            else 'failed'
        end
    where f.message_id = any (p_message_ids);
end
$$;
