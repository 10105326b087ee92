-- job_arrival_v1: looks for a message with a hash among those that were stored since a waiting call
-- last looked.
--
-- Parameters: p_hash, p_partition, p_offset  as of job_find_v1
--             p_from  the first new offset of the partition that the call names, or else of
--                 Default; -1 = search nothing
--             p_since  the time of the last look, for the other partitions
-- Returns:    id, number  its place, or NULL; p_from  for the next look
-- Algorithm:  a push commits a little after the time that it stores, so the search of the other
--             partitions reaches further back.
-- Tables:     log_partitions, those of log_txn_find_v1 and log_offset_at_v1 (read)
-- Locks:      none
create or replace function queen.job_arrival_v1(
    p_queue_id uuid,
    p_hash bytea,
    p_partition text,
    p_offset bigint,
    inout p_from bigint,
    p_since timestamptz,
    out id uuid,
    out number bigint
)
language plpgsql stable
as $$
#variable_conflict use_column
declare
    c_since constant timestamptz := p_since - interval '5 seconds';
    v_main record;
begin
    select p.id, p.last_offset
    into v_main
    from queen.partition_meant_v1(
             p_queue_id, coalesce(nullif(p_partition, ''), 'Default')) as n (name),
         queen.log_partition_named_v1(p_queue_id, n.name) as p;
    if p_from >= 0 then
        select w.id, f.found
        into id, number
        from (
                 select v_main.id, greatest(p_from, p_offset)
                 where v_main.id is not null
                 union all
                 select p.id, queen.log_offset_at_v1(p.id, c_since) + 1
                 from queen.log_partitions p
                 where p_partition = ''
                   and p_offset is null
                   and p.queue_id = p_queue_id
                   and p.last_write_at >= c_since - interval '2 seconds'
                   and p.id is distinct from v_main.id
             ) as w (id, first),
             queen.log_txn_find_v1(w.id, array[p_hash], w.first, p_offset, null) as f
        limit 1;
    end if;
    p_from := coalesce(v_main.last_offset + 1, 0);
end
$$;
