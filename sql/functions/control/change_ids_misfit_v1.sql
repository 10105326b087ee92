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
    -- A filtered group's lease has the id of its copies, and reports show that of the source.
    c_names constant text[] := array[p_partition_id, queen.partition_shown_v1(p_partition_id)];
    v_cursor queen.log_consumers;
    v_group_id bigint;
    v_field text;
begin
    if p_ids = '' then
        return null;
    end if;
    select * into v_cursor from queen.log_cursor_v1(p_partition_id, p_group);

    -- 1. Jobs and retries are leased in their rows, so compare the ids with the leased rows.
    if queen.lease_is_retry_v1(v_cursor) or queen.job_cursor_is_v1(p_partition_id, p_group) then
        v_group_id := queen.log_group_id_v1(
            (select catalog.queue_id from queen.log_catalog_v1(p_partition_id) as catalog),
            p_group);
        with leased as materialized (
            select job_row.worker_id collate "default" as worker_id,
                   (queen.message_shown_v1(p_partition_id, job_row."offset"))."offset",
                   job_row.hash,
                   queen.change_ids_name_v1(p_ids, job_row) as named
            from (
                select *
                from queen.jobs_leased_v1(v_cursor.worker_id) as held
                where held.partition_id = p_partition_id
                union all
                select *
                from queen.job_row_v1(v_group_id, p_partition_id, p_offset)
                where v_cursor.worker_id is null
                union all
                select *
                from queen.jobs_in_state_v1(
                    v_group_id, p_partition_id, v_cursor.jobs_floor, p_state => null)
                where v_cursor.worker_id is null and p_offset is null
            ) as job_row
            where job_row.leased_at is not null
        )
        select given.field
        into v_field
        from json_to_recordset(p_ids::json) as given (field text, kind text, value text),
             queen.job_id_read_v1(given.value) as job (id)
        where case given.kind
                  when 'partitionId'
                      then lower(given.value) = any (c_names)
                      or (queen.job_partition_v1(job.id) = p_partition_id
                          and (queen.job_offset_v1(job.id) = p_offset) is not false
                          and (queen.job_offset_v1(job.id) in (select leased."offset" from leased)
                               or not exists (select from leased)))
                  when 'leaseId'
                      then lower(given.value) in (
                          select leased.worker_id from leased where leased.named
                      )
                      or not (p_fences or exists (select from leased))
                  when 'offset'
                      then given.value in (
                          select leased."offset"::text from leased where leased.named
                      )
                  else given.value in (
                          select encode(leased.hash, 'hex') from leased where leased.named
                      )
              end is not true
        limit 1;
        return v_field;
    end if;

    -- 2. Otherwise compare them with the cursor's lease and the messages of its batch.
    with ids as materialized (
        select * from json_to_recordset(p_ids::json) as given (field text, kind text, value text)
    ), messages as materialized (
        select batch.off,
               encode(
                   substring(
                       log_txns.hashes
                       from (batch.off - log_txns.base_offset)::int * 16 + 1 for 16),
                   'hex') as hash
        from queen.log_txns,
             generate_series(
                 greatest(log_txns.base_offset, v_cursor.attempt_offset),
                 least(log_txns.end_offset, v_cursor.batch_end)) as batch (off)
        where log_txns.partition_id = p_partition_id
          and log_txns.base_offset <= v_cursor.batch_end
          and log_txns.base_offset >= (
              select coalesce(max(earlier.base_offset), v_cursor.attempt_offset)
              from queen.log_txns earlier
              where earlier.partition_id = p_partition_id
                and earlier.base_offset <= v_cursor.attempt_offset
          )
    )
    select given.field
    into v_field
    from ids given
    where case
              when given.kind = 'partitionId'
                  then coalesce(
                      queen.job_partition_v1(queen.job_id_read_v1(given.value))::text,
                      lower(given.value)) = any (c_names)
              when given.kind = 'leaseId'
                  then v_cursor.partition_id is not null
                  and lower(given.value) = coalesce(
                      v_cursor.worker_id, case when not p_fences then lower(given.value) end)
              when exists (select from ids other where other.kind = 'leaseId') then true
              when given.kind = 'offset'
                  then given.value in (
                      select shown."offset"::text
                      from messages, queen.message_shown_v1(p_partition_id, messages.off) as shown
                  )
              else given.value in (select messages.hash from messages)
          end is not true
    limit 1;
    return v_field;
end
$$;
