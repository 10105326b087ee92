-- blocks_page_v1: the answer of GET /api/v1/blocks, newest first.
--
-- Parameters: p_search  a part of the sub; '' = any
-- Tables:     blocks (read)
-- Locks:      none
create or replace function queen.blocks_page_v1(p_search text, p_limit int, p_offset int)
returns text
language sql stable
as $$
    with matching as not materialized (
        select block.*
        from queen.blocks block
        where block.tenant = (select queen.scope_tenant_v1()::uuid)
          and block.sub <> ''
          and strpos(block.sub, p_search collate "C") > 0
          and (block.ends_at > now()) is not false
    )
    select json_build_object(
        'blocks', coalesce(
            json_agg(queen.block_json_v1(row(page.*)) order by page.created_at desc, page.sub),
            '[]'),
        'total', (select count(*) from matching))::text
    from (
        select * from matching order by created_at desc, sub limit p_limit offset p_offset
    ) as page;
$$;
