-- flow_skips_note_v1: records what a group has skipped in a partition with flows, and forgets what
-- it will get again.
--
-- Parameters: p_drops  a seek is about to drop the cursor's open rows. Otherwise the cursor has
--                 just moved.
-- Algorithm:  the cursor's own `skips` would not do, because it keeps eight ranges and a position
--             erases them.
-- Tables:     flow_skips (insert, update), flow_jobs, log_consumers, log_jobs (read), those of
--             flow_offsets_settle_v1
-- Locks:      the caller holds the cursor, and also the group if it skips anything
create or replace function queen.flow_skips_note_v1(
    p_group_id bigint, p_group text, p_partition_id uuid, p_drops boolean default false
)
returns void
language plpgsql
as $$
declare
    c_first constant bigint := (
        select f."offset"
        from queen.flow_jobs f
        where f.partition_id = p_partition_id and f."offset" >= 0
        order by f."offset"
        limit 1
    );
    v_cursor queen.log_consumers;
    v_kept int8multirange;
    v_skipped int8multirange;
begin
    if c_first is null then
        return;
    end if;
    select * into v_cursor from queen.log_cursor_v1(p_partition_id, p_group);
    v_kept := int8multirange(int8range(c_first, greatest(c_first, v_cursor.committed + 1)));
    v_skipped := v_kept
        * coalesce(
            case
                when not p_drops then v_cursor.skips
                else (
                        select range_agg(int8range(j."offset", j."offset" + 1))
                        from queen.jobs_in_state_v1(
                            p_group_id, p_partition_id, v_cursor.jobs_floor, null) as j
                    )
            end,
            '{}');
    update queen.flow_skips s
    set offsets = s.offsets * v_kept + v_skipped
    where s.group_id = p_group_id and s.partition_id = p_partition_id;
    if not found and v_skipped <> '{}' then
        insert into queen.flow_skips values (p_group_id, p_partition_id, v_skipped);
    end if;
    perform queen.flow_offsets_settle_v1(p_partition_id) where not p_drops;
end
$$;
