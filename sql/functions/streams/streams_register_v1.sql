-- streams_register_v1: streams_register_v2 without the count, for hosts of 0.1.0 and 0.2.0.
create or replace function queen.streams_register_v1(p_name text, p_source_queue text, p_sink_queue text,
                                                     p_config_hash text, p_reset boolean,
                                                     out query_id uuid, out fresh boolean, out reset boolean,
                                                     out mismatch boolean)
language plpgsql
as $$
begin
    select r.query_id, r.fresh, r.reset, r.mismatch into query_id, fresh, reset, mismatch
    from queen.streams_register_v2(p_name, p_source_queue, p_sink_queue, p_config_hash, p_reset) as r;
end
$$;
