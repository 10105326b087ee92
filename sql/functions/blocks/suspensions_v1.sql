-- suspensions_v1: the answer of GET /api/v1/system/suspensions.
--
-- Tables:     blocks, those of suspension_json_v1 (read)
-- Locks:      none
create or replace function queen.suspensions_v1()
returns text
language sql stable
as $$
    select json_build_object(
        'suspensions',
        coalesce(json_agg(queen.suspension_json_v1(block) order by block.tenant), '[]'))::text
    from queen.blocks block
    where block.sub = '';
$$;
