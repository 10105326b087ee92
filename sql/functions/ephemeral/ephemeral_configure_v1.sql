-- ephemeral_configure_v1: declares a queue. An option that is left out keeps its value; null restores the default.
--
-- Returns:    the answer of POST /api/v1/ephemeral/configure
-- Tables:     ephemeral_declarations (insert, update)
-- Locks:      the declaration's row
create or replace function queen.ephemeral_configure_v1(p_name text, p_options jsonb)
returns text
language sql
as $$
    insert into queen.ephemeral_declarations as d (name, options) values (p_name, jsonb_strip_nulls(p_options))
    on conflict (name) do update set options = jsonb_strip_nulls(d.options || p_options);
    select json_build_object('queue', queen.name_plain_v1(p_name), 'tier', 'declared',
                             'options', queen.ephemeral_options_v1(p_name))::text;
$$;
