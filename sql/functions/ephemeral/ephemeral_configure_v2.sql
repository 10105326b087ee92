-- ephemeral_configure_v2: declares a queue. An option that is left out keeps its value; null
-- restores the default.
--
-- Returns:    answer   of POST /api/v1/ephemeral/configure
--             changed  how many effective options differ now
--             changes  those options with their old and new values; NULL = none
-- Tables:     ephemeral_declarations (insert, update)
-- Locks:      the declaration's row, before the old options are read
create or replace function queen.ephemeral_configure_v2(
    p_name text, p_options jsonb, out answer text, out changed bigint, out changes text
)
language plpgsql
as $$
declare
    v_before jsonb;
begin
    insert into queen.ephemeral_declarations as d (name, options)
    values (p_name, '{}')
    on conflict (name)
    do update
    set options = d.options
    where false;
    v_before := queen.ephemeral_options_v1(p_name);
    update queen.ephemeral_declarations d
    set options = jsonb_strip_nulls(d.options || p_options)
    where d.name = p_name;
    answer := json_build_object(
        'queue', queen.name_plain_v1(p_name),
        'tier', 'declared',
        'options', queen.ephemeral_options_v1(p_name));
    select count(*),
           string_agg(
               format('%s: %s -> %s', o.key, v_before ->> o.key, o.value), ', ' order by o.key)
    into changed, changes
    from jsonb_each_text(queen.ephemeral_options_v1(p_name)) as o
    where o.value is distinct from v_before ->> o.key;
end
$$;
