-- job_leases_expire_v1: lets the running rows of a cursor expire now, as cursor_expired_v1 does for
-- the cursor.
--
-- Parameters: p_offset  only this one; NULL = all
--             p_ids     only those that change_ids_name_v1 accepts
-- Returns:    how many there are
-- Tables:     log_jobs (update), those of job_cursor_settle_v1
-- Locks:      log_jobs FOR UPDATE ascending by offset; the caller holds the cursor
create or replace function queen.job_leases_expire_v1(
    p_cursor queen.log_consumers,
    p_group_id bigint,
    p_dry_run boolean,
    p_offset bigint default null,
    p_ids text default ''
)
returns bigint
language plpgsql
as $$
declare
    c_now constant timestamptz := clock_timestamp();
    c_end constant timestamptz := (
        select e.lease_expires_at from queen.cursor_expired_v1(c_now) as e
    );
    v_offsets bigint[];
begin
    v_offsets := array(
        select j."offset"
        from queen.log_jobs j
        where j.group_id = p_group_id
          and j.partition_id = p_cursor.partition_id
          and queen.job_state_v1(j, c_now) = 'running'
          and (j."offset" = p_offset) is not false
          and queen.change_ids_name_v1(p_ids, j)
        order by j."offset"
        for update
    );
    if v_offsets <> '{}' and not p_dry_run then
        update queen.log_jobs j
        set due_at = c_end
        where j.group_id = p_group_id
          and j.partition_id = p_cursor.partition_id
          and j."offset" = any (v_offsets);
        perform queen.job_cursor_settle_v1(
            p_cursor.partition_id, p_cursor.consumer_group, p_group_id, c_end);
    end if;
    return cardinality(v_offsets);
end
$$;
