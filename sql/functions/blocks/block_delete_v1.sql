-- block_delete_v1: ends a block, or with the sub '' a suspension.
--
-- Returns:    whether there was one
-- Tables:     blocks (delete), those of blocks_change_v1
-- Locks, in order: those of blocks_change_v1, the block
create or replace function queen.block_delete_v1(p_tenant uuid, p_sub text)
returns boolean
language plpgsql
as $$
begin
    perform queen.blocks_change_v1();
    delete from queen.blocks where blocks.tenant = p_tenant and blocks.sub = p_sub collate "C";
    return found;
end
$$;
