-- reader_ack_v1: acks what a keeper has judged of a claim.
--
-- Parameters: as of reader_commit_v1
-- Raises:     QR001 if a lease has ended, or the source was cleared
-- Tables:     log_groups (read), those of log_ack_multi_v1 and log_cleared_v1
-- Locks:      those of log_ack_multi_v1
create or replace function queen.reader_ack_v1(
    p_group_id bigint, p_lease text, p_partition_ids uuid[], p_ends bigint[], p_judged int[]
)
returns void
language plpgsql
as $$
declare
    c_acks constant int[] := array[cardinality(p_partition_ids)];
    v_group text;
    v_source_id uuid;
begin
    -- 1. Move the place. The end of an intake ends its leases too.
    select place.consumer_group, place.queue_id
    into v_group, v_source_id
    from queen.log_groups place
    where place.id = p_group_id;
    if v_group is null
        or not (
            select bool_and(acked.ok)
            from queen.log_ack_multi_v1(
                p_partition_ids, array_fill(v_group, c_acks), p_ends, array_fill(p_lease, c_acks),
                p_judged) as acked
        )
    then
        raise exception 'the lease has ended' using errcode = 'QR001';
    end if;

    -- 2. The clear of a large source ends its leases only later, in the cleanup.
    if exists (
        select
        from unnest(p_partition_ids, p_ends, p_judged) as claimed (id, last_offset, judged),
             queen.log_cleared_v1(v_source_id, claimed.id) as cleared
        where cleared.upto > claimed.last_offset - claimed.judged
    ) then
        raise exception 'the source has been cleared' using errcode = 'QR001';
    end if;
end
$$;
