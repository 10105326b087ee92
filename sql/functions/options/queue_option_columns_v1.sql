-- queue_option_columns_v1: an object with each option's column of queues, in the order of the form.
--
-- Algorithm:  it is immutable, so a statement computes it once, when it is planned. It reads
--             nothing that depends on the host.
-- Tables:     none
-- Locks:      none
create or replace function queen.queue_option_columns_v1()
returns json
language sql immutable
as $$
    select json_object_agg(spec.option, spec.col order by spec.place)
    from queen.queue_options_v1() as spec;
$$;
