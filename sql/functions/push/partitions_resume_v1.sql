-- partitions_resume_v1: gives new partitions the id and the offsets that their names had before the
-- cleanup.
--
-- Parameters: p_ids  partitions that this transaction has made, with nothing in them yet
-- Returns:    their ids afterwards
-- Algorithm:  the caller's row of log_catalog has waited for a cleanup of that name, so this later
--             statement sees its record. Default and the job partition share a record. The one
--             that did not leave it continues its offsets under a new id, and a record that the
--             other has overtaken is only deleted.
-- Tables:     retired_partitions, dropped_partitions (delete), log_catalog, log_partitions (update)
-- Locks:      the rows of retired_partitions; the caller's catalog rows keep other pushes away
create or replace function queen.partitions_resume_v1(p_ids uuid[])
returns uuid[]
language plpgsql
set enable_seqscan = off set enable_bitmapscan = off
as $$
declare
    v_new queen.log_partitions;
    v_retired queen.retired_partitions;
    v_id uuid;
    v_ids uuid[] := p_ids;
begin
    for place in 1 .. cardinality(p_ids) loop
        select * into v_new from queen.log_partition_v1(p_ids[place]);
        delete from queen.retired_partitions retired
        where retired.queue_id = v_new.queue_id
          and retired.digest = queen.retired_digest_v1(v_new.name)
        returning *
        into v_retired;
        continue when not found or v_retired.next_offset < v_new.log_start;

        v_id := v_new.id;
        if queen.job_partition_is_v1(v_retired.id) = queen.job_partition_is_v1(v_new.id) then
            v_id := v_retired.id;
            update queen.log_catalog set id = v_id where log_catalog.id = v_new.id;
            delete from queen.dropped_partitions where dropped_partitions.id = v_id;
        end if;
        update queen.log_partitions part
        set id = v_id,
            first_offset = case when part.first_offset is not null then v_retired.next_offset end,
            resumed_offset = v_retired.next_offset,
            last_offset = v_retired.next_offset - 1,
            log_start = v_retired.next_offset,
            txns_start = v_retired.next_offset,
            last_created_at = v_retired.last_created_at,
            last_deleted_at = nullif(v_retired.last_created_at, '-infinity')
        where part.id = v_new.id;
        v_ids[place] := v_id;
    end loop;
    return v_ids;
end
$$;
