-- push_segments_check_v1: raises 22023 unless the segments of a push are well formed.
--
-- Parameters: as of log_push_multi_v1
create or replace function queen.push_segments_check_v1(
    p_queues text[],
    p_partitions text[],
    p_counts int[],
    p_hashes bytea[],
    p_verified bigint[],
    p_blobs bytea[]
)
returns void
language plpgsql
as $$
declare
    v_count constant int := coalesce(cardinality(p_queues), 0);
begin
    if v_count is distinct from cardinality(p_partitions)
        or v_count is distinct from cardinality(p_counts)
        or v_count is distinct from cardinality(p_hashes)
        or v_count is distinct from cardinality(p_verified)
        or v_count is distinct from cardinality(p_blobs)
    then
        raise exception 'QMULTI misaligned arrays' using errcode = '22023';
    end if;
    for i in 1 .. v_count loop
        if coalesce(p_queues[i], '') = ''
            or coalesce(p_partitions[i], '') = ''
            or p_blobs[i] is null
            or (case
                    when p_counts[i] > 0 then length(p_hashes[i]) = 16 * p_counts[i]
                    else p_counts[i] = 0
                        and p_blobs[i] = ''
                        and p_hashes[i] <> ''
                        and length(p_hashes[i]) % 16 = 0
                end) is not true
        then
            raise exception 'QPUSH bad segment %: queue "%", partition "%", % messages, '
                '% bytes of hashes, % bytes',
                i, p_queues[i], p_partitions[i], p_counts[i], length(p_hashes[i]),
                length(p_blobs[i])
                using errcode = '22023';
        end if;
    end loop;
end
$$;
