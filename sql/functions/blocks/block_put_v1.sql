-- block_put_v1: blocks a subject, or suspends a tenant.
--
-- Parameters: p_sub  '' = the whole tenant; p_ttl_s  0 = it lasts; p_reason  '' keeps the old one;
--             p_by  who asks, or ''
-- Returns:    block_json_v1, or suspension_json_v1
-- Raises:     22023 beyond 10,000 subjects of a tenant, because every worker holds the whole list
-- Tables:     blocks (upsert), those of blocks_change_v1
-- Locks, in order: those of blocks_change_v1, the block
create or replace function queen.block_put_v1(
    p_tenant uuid, p_sub text, p_ttl_s bigint, p_reason text, p_by text
)
returns text
language plpgsql
as $$
declare
    c_limit constant int := 10000;
    v_block queen.blocks;
begin
    perform queen.blocks_change_v1();
    insert into queen.blocks as block (tenant, sub, ends_at, reason, created_by)
    values (p_tenant, p_sub, clock_timestamp() + nullif(p_ttl_s, 0) * interval '1 second',
            nullif(p_reason, ''), nullif(p_by, ''))
    on conflict (tenant, sub) do update
    set ends_at = excluded.ends_at, reason = coalesce(excluded.reason, block.reason)
    returning block.* into v_block;
    if p_sub = '' then
        return queen.suspension_json_v1(v_block);
    end if;
    if (select count(*) from queen.blocks where tenant = p_tenant and sub <> '') > c_limit then
        raise exception 'sub: the limit is % blocks; undo some, or block their minter', c_limit
            using errcode = '22023';
    end if;
    return queen.block_json_v1(v_block);
end
$$;
