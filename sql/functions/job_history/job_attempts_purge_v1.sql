-- job_attempts_purge_v1: one bounded step of deleting the entries of removed groups and deleted messages.
--
-- Returns:    rows deleted
-- Algorithm:  it steps through the groups that have entries. A replay can outlive its message, and keeps those that it has.
-- Tables:     job_attempts (delete), log_groups, log_catalog, log_partitions, log_jobs (read)
-- Locks:      those rows FOR UPDATE SKIP LOCKED
create or replace function queen.job_attempts_purge_v1(p_max_rows int)
returns bigint
language plpgsql
as $$
declare
    v_group_id bigint := 0;
    v_id uuid;
    v_start bigint;
    v_rows bigint;
    v_total bigint := 0;
begin
    while v_total < p_max_rows loop
        select a.group_id into v_group_id from queen.job_attempts a where a.group_id > v_group_id order by a.group_id limit 1;
        exit when not found;
        select p.id, p.log_start into v_id, v_start
        from queen.log_groups g, queen.log_partition_named_v1(g.queue_id, queen.job_partition_name_v1()) as p where g.id = v_group_id;
        delete from queen.job_attempts a
        where queen.storage_pace_v1(coalesce(pg_column_size(a.payload), 0)) and a.ctid = any (array(
            select x.ctid from queen.job_attempts x
            where x.group_id = v_group_id and x."offset" < coalesce(v_start, 1::bigint << 62)
              and (select true from queen.job_row_v1(v_group_id, v_id, x."offset")) is null
            limit p_max_rows for update skip locked));
        get diagnostics v_rows = row_count;
        v_total := v_total + v_rows;
    end loop;
    return v_total;
end
$$;
