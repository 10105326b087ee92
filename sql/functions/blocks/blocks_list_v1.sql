-- blocks_list_v1: all blocks and suspensions, unless the caller has them already.
--
-- Parameters: p_digest  of the caller's list
-- Returns:    no row if that is current. Otherwise at least one, with the digest, which is 0 until
--             the first change and never negative; name is "TENANT/SUB", or NULL in an empty list;
--             ends_us is in microseconds since 1970
-- Tables:     system_state, blocks (read)
-- Locks:      none
create or replace function queen.blocks_list_v1(p_digest bigint)
returns table (digest bigint, name text, ends_us bigint)
language plpgsql stable
as $$
begin
    digest := coalesce(
        (select state.value::bigint from queen.system_state state where key = 'blocks_digest'), 0);
    if digest = p_digest then
        return;
    end if;
    return query
    select digest, (block.tenant || '/' || block.sub) collate "default",
           coalesce((extract(epoch from block.ends_at) * 1000000)::bigint, 9223372036854775807)
    from queen.blocks block;
    if not found then
        return next;
    end if;
end
$$;
