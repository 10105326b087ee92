-- feed_shard_v1: the shard of a partition: the 32-bit FNV-1a hash of its name, modulo p_count.
create or replace function queen.feed_shard_v1(p_partition text, p_count int)
returns int
language plpgsql immutable strict
as $$
declare
    c_bytes constant bytea := convert_to(p_partition, 'UTF8');
    v_hash bigint := 2166136261;
begin
    for place in 0 .. length(c_bytes) - 1 loop
        v_hash := ((v_hash # get_byte(c_bytes, place)) * 16777619) & 4294967295;
    end loop;
    return v_hash % p_count;
end
$$;
