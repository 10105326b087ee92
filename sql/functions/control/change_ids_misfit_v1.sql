-- change_ids_misfit_v1: the first field among a request's ids that names another partition, lease
-- or message than a cursor has.
--
-- Parameters: p_ids  as of change_ids_check_v1; p_offset  of the one job that is meant; NULL = the
--                 whole partition
--             p_fences  the change acts even where there is no lease
-- Returns:    NULL if all fit
-- Algorithm:  where there is no lease, any lease id fits, so that ending one can be repeated. With
--             p_fences none does.
--             Beside the lease id of a batch, a message adds nothing, and is not looked up.
--             Where rows hold the leases, each id must be that of a row which the ids mean
--             together.
-- Tables:     log_catalog, log_groups, log_consumers, log_txns, log_jobs (read)
-- Locks:      none
create or replace function queen.change_ids_misfit_v1(
    p_ids text, p_partition_id uuid, p_group text, p_offset bigint, p_fences boolean default false
)
returns text
language plpgsql stable
as $$
declare
    v_cursor queen.log_consumers;
    v_group_id bigint;
    v_field text;
begin
    if p_ids = '' then
        return null;
    end if;
    select * into v_cursor from queen.log_cursor_v1(p_partition_id, p_group);
    if queen.lease_is_retry_v1(v_cursor) or queen.job_cursor_is_v1(p_partition_id, p_group) then
        v_group_id := queen.log_group_id_v1(
            (select k.queue_id from queen.log_catalog_v1(p_partition_id) as k), p_group);
        with leased as materialized (
            select j.worker_id collate "default" as worker_id,
                   j."offset", j.hash,
                   queen.change_ids_name_v1(p_ids, j) as named
            from (
                select *
                from queen.jobs_leased_v1(v_cursor.worker_id) as x
                where x.partition_id = p_partition_id
                union all
                select *
                from queen.job_row_v1(v_group_id, p_partition_id, p_offset)
                where v_cursor.worker_id is null
                union all
                select *
                from queen.jobs_in_state_v1(v_group_id, p_partition_id, v_cursor.jobs_floor, null)
                where v_cursor.worker_id is null and p_offset is null
            ) as j
            where j.leased_at is not null
        )
        select i.field
        into v_field
        from json_to_recordset(p_ids::json) as i (field text, kind text, value text),
             queen.job_id_read_v1(i.value) as job (id)
        where case i.kind
                  when 'partitionId'
                      then lower(i.value) = p_partition_id::text
                      or (queen.job_partition_v1(job.id) = p_partition_id
                          and (queen.job_offset_v1(job.id) = p_offset) is not false
                          and (queen.job_offset_v1(job.id) in (select l."offset" from leased l)
                               or not exists (select from leased)))
                  when 'leaseId'
                      then lower(i.value) in (select l.worker_id from leased l where l.named)
                      or not (p_fences or exists (select from leased))
                  when 'offset'
                      then i.value in (select l."offset"::text from leased l where l.named)
                  else i.value in (select encode(l.hash, 'hex') from leased l where l.named)
              end is not true
        limit 1;
        return v_field;
    end if;
    with ids as materialized (
        select * from json_to_recordset(p_ids::json) as i (field text, kind text, value text)
    ), messages as materialized (
        select o.n,
               encode(
                   substring(t.hashes from (o.n - t.base_offset)::int * 16 + 1 for 16),
                   'hex') as hash
        from queen.log_txns t,
             generate_series(
                 greatest(t.base_offset, v_cursor.attempt_offset),
                 least(t.end_offset, v_cursor.batch_end)) as o (n)
        where t.partition_id = p_partition_id
          and t.base_offset <= v_cursor.batch_end
          and t.base_offset >= (
              select coalesce(max(x.base_offset), v_cursor.attempt_offset)
              from queen.log_txns x
              where x.partition_id = p_partition_id and x.base_offset <= v_cursor.attempt_offset
          )
    )
    select i.field
    into v_field
    from ids i
    where case
              when i.kind = 'partitionId'
                  then coalesce(
                      queen.job_partition_v1(queen.job_id_read_v1(i.value))::text, lower(i.value))
                      = p_partition_id::text
              when i.kind = 'leaseId'
                  then v_cursor.partition_id is not null
                  and lower(i.value) = coalesce(
                      v_cursor.worker_id, case when not p_fences then lower(i.value) end)
              when exists (select from ids l where l.kind = 'leaseId') then true
              when i.kind = 'offset' then i.value in (select m.n::text from messages m)
              else i.value in (select m.hash from messages m)
          end is not true
    limit 1;
    return v_field;
end
$$;
