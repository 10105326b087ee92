-- reader_lease_v1: the one claim of a reading queue, through the statements of a pop.
--
-- Parameters: p_ready  of reader_page_v1; p_pop  the claim
-- Returns:    the leased segments, as log_pop_serve_v1. The general pop may give a row without a
--             partition instead, whose `more` says that cursors are being made.
-- Tables, Locks: those of log_pop_take_v1 and log_pop_serve_v1, or of log_pop_multi_v1
create or replace function queen.reader_lease_v1(
    p_source_id uuid, p_source text, p_group text, p_ready uuid[], p_pop queen.pop_requests
)
returns table (
    partition_id uuid,
    partition text,
    batch_end bigint,
    base_offset bigint,
    start_idx int,
    take int,
    blob bytea,
    more boolean
)
language plpgsql
as $$
declare
    v_taken uuid[];
begin
    if p_ready is null then
        return query
        select popped.partition_id, popped.partition, popped.batch_end, popped.base_offset,
               popped.start_idx, popped.take, popped.blob, (popped.retry_after_ms = 0) is true
        from queen.log_pop_multi_v1(
            array[p_source], '{null}', array[p_group], p_pop.budgets, p_pop.max_partitions,
            p_pop.lease_seconds, p_pop.workers, p_pop.auto_ack, '{new}', '{""}',
            p_cut_bytes => p_pop.cut_bytes, p_must_exist => '{true}') as popped;
        return;
    elsif p_ready = '{}' then
        return;
    end if;
    v_taken := array(
        select taken.partition_id
        from queen.log_pop_take_v1(
            '{1}', array[p_source_id], '{null}', array[p_group], '{1}', p_pop.budgets,
            p_pop.max_partitions, array_fill(1, array[cardinality(p_ready)]), p_ready) as taken
    );
    return query
    select served.partition_id, served.partition, served.batch_end, served.base_offset,
           served.start_idx, served.take, served.blob, served.more
    from queen.log_pop_serve_v1(
        array_fill(1, array[cardinality(v_taken)]), v_taken,
        array_fill(p_group, array[cardinality(v_taken)]), p_pop.budgets, p_pop.lease_seconds,
        p_pop.workers, p_pop.auto_ack, array[p_source], p_cut_bytes => p_pop.cut_bytes) as served
    order by served.rank, served.base_offset;
end
$$;
