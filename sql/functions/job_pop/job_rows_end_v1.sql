-- job_rows_end_v1: the first offset after p_from that has no row.
--
-- Tables:     log_jobs (read)
-- Locks:      none
create or replace function queen.job_rows_end_v1(
    p_group_id bigint, p_partition_id uuid, p_from bigint
)
returns bigint
language plpgsql stable
as $$
begin
    loop
        p_from := p_from + 1;
        exit when not exists (select from queen.job_row_v1(p_group_id, p_partition_id, p_from));
    end loop;
    return p_from;
end
$$;
