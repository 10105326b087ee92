-- push_segments_check_v1: raises 22023 unless the segments of a push are well formed.
--
-- Parameters: as of log_push_multi_v1
create or replace function queen.push_segments_check_v1(p_segments queen.segments, p_blobs bytea[])
returns void
language plpgsql
as $$
declare
    -- A subscript into one of these fields would scan it.
    c_queues constant text[] := p_segments.queues;
    c_partitions constant text[] := p_segments.partitions;
    c_hashes constant bytea[] := p_segments.hashes;
    v_count constant int := coalesce(cardinality(c_queues), 0);
begin
    if v_count is distinct from cardinality(c_partitions)
        or v_count is distinct from cardinality(p_segments.counts)
        or v_count is distinct from cardinality(c_hashes)
        or v_count <> cardinality(p_segments.vouch_upto)
        or v_count is distinct from cardinality(p_blobs)
    then
        raise exception 'QMULTI misaligned arrays' using errcode = '22023';
    end if;
    for i in 1 .. v_count loop
        if coalesce(c_queues[i], '') = ''
            or coalesce(c_partitions[i], '') = ''
            or p_blobs[i] is null
            or (case
                    when p_segments.counts[i] > 0
                        then length(c_hashes[i]) = 16 * p_segments.counts[i]
                    else p_segments.counts[i] = 0
                        and p_blobs[i] = ''
                        and c_hashes[i] <> ''
                        and length(c_hashes[i]) % 16 = 0
                end) is not true
        then
            raise exception 'QPUSH bad segment %: queue "%", partition "%", % messages, '
                '% bytes of hashes, % bytes',
                i, c_queues[i], c_partitions[i], p_segments.counts[i], length(c_hashes[i]),
                length(p_blobs[i])
                using errcode = '22023';
        end if;
    end loop;
end
$$;
