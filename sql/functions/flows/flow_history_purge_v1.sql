-- flow_history_purge_v1: one bounded step of deleting the history of jobs whose messages are gone.
--
-- Returns:    rows deleted
-- Algorithm:  it steps through the partitions that have rows.
-- Tables:     flow_history (delete), log_partitions (read)
-- Locks:      those rows FOR UPDATE SKIP LOCKED
create or replace function queen.flow_history_purge_v1(p_max_rows int)
returns bigint
language plpgsql
as $$
declare
    v_partition_id uuid := '00000000-0000-0000-0000-000000000000';
    v_rows bigint;
    v_total bigint := 0;
begin
    while v_total < p_max_rows loop
        select past.partition_id
        into v_partition_id
        from queen.flow_history past
        where past.partition_id > v_partition_id
        order by past.partition_id
        limit 1;
        exit when not found;
        delete from queen.flow_history gone
        where gone.ctid = any (array(
                      select past.ctid
                      from queen.flow_history past
                      where past.partition_id = v_partition_id
                        and past."offset" < coalesce(
                            (select log_start from queen.log_partition_v1(v_partition_id)),
                            1::bigint << 62)
                      limit p_max_rows - v_total
                      for update skip locked
                  ));
        get diagnostics v_rows = row_count;
        v_total := v_total + v_rows;
    end loop;
    return v_total;
end
$$;
