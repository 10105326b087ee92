-- ack_keys_v1: ack_key_v1 of each item. The arrays are aligned; p_offsets may be NULL.
create or replace function queen.ack_keys_v1(p_hashes bytea[], p_offsets bigint[])
returns bytea[]
language plpgsql immutable
as $$
begin
    if p_offsets is null then
        return p_hashes;
    end if;
    return array(
        select queen.ack_key_v1(item.hash, item.off)
        from unnest(p_hashes, p_offsets) with ordinality as item (hash, off, ord)
        order by item.ord
    );
end
$$;
