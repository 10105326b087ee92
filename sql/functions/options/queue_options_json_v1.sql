-- queue_options_json_v1: the options that a queue has a value for, as the reports show them.
--
-- Parameters: p_omitted  the options that the report shows in another place
-- Tables:     none
-- Locks:      none
create or replace function queen.queue_options_json_v1(
    p_queue queen.queues, p_omitted text[] default '{}'
)
returns json
language plpgsql stable
set enable_seqscan = off set enable_bitmapscan = off set plan_cache_mode = force_generic_plan
as $$
declare
    c_stored constant jsonb := to_jsonb(p_queue);
begin
    return (
        select json_object_agg(spec.option, c_stored -> spec.col)
        from json_each_text(queen.queue_option_columns_v1()) as spec (option, col)
        where c_stored -> spec.col <> 'null' and spec.option <> all (p_omitted)
    );
end
$$;
