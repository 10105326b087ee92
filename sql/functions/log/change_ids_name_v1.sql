-- change_ids_name_v1: whether the ids of a request mean a row of log_jobs: of each kind that it
-- has, one is the row's. Never NULL.
--
-- Parameters: p_ids  as of change_ids_check_v1; '' means every row
create or replace function queen.change_ids_name_v1(p_ids text, p_job queen.log_jobs)
returns boolean
language sql stable
as $$
    select case
        when p_ids = '' then true
        else not exists (
                select
                from json_to_recordset(nullif(p_ids, '')::json) as i (kind text, value text)
                group by i.kind
                having bool_or(
                          case i.kind
                              when 'partitionId'
                                  then lower(i.value) in (
                                      p_job.partition_id::text,
                                      queen.partition_shown_v1(p_job.partition_id)::text,
                                      queen.message_partition_id_v1(
                                          p_job.partition_id, p_job."offset")::text)
                              when 'leaseId' then lower(i.value) = p_job.worker_id
                              when 'offset'
                                  then i.value = (queen.message_shown_v1(
                                      p_job.partition_id, p_job."offset"))."offset"::text
                              else i.value = encode(p_job.hash, 'hex')
                          end) is not true
            )
    end;
$$;
