-- counts_bank_v1: records what was pushed and completed between two states of catalog rows.
--
-- Algorithm:  a group loses a cursor only with its id, and changes of a lost id are ignored.
-- Tables:     count_changes (insert)
-- Locks:      none; the caller holds the catalog rows
create or replace function queen.counts_bank_v1(
    p_before queen.log_catalog[], p_after queen.log_catalog[]
)
returns void
language plpgsql
as $$
begin
    insert into queen.count_changes (queue_id, group_id, messages)
    select counted.queue_id, figure.group_id, sum(counted.sign * figure.messages)
    from (
        select *, -1 as sign from unnest(p_before)
        union all
        select *, 1 from unnest(p_after)
    ) as counted
    cross join unnest(0::bigint || counted.group_ids, counted.pushed || counted.completed)
        as figure (group_id, messages)
    group by counted.queue_id, figure.group_id
    having sum(counted.sign * figure.messages) > 0;
end
$$;
