-- block_json_v1: the block of a subject, as the routes show it.
create or replace function queen.block_json_v1(p_block queen.blocks)
returns json
language sql stable
as $$
    select json_build_object(
        'sub', p_block.sub,
        'reason', p_block.reason,
        'createdAt', queen.time_text_v1(p_block.created_at)::json,
        'createdBy', p_block.created_by,
        'endsAt', queen.time_text_v1(p_block.ends_at)::json);
$$;
