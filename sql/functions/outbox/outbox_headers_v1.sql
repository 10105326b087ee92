-- outbox_headers_v1: checks the option headers. app/worker/core/payload.c has the same rules.
--
-- Parameters: p_headers  an object without nulls, or NULL
-- Returns:    headers  as they are stored, or NULL if there are none
--             unique_key  the header queen-unique-key
-- Raises:     SQLSTATE 22023, with the header and its limit
create or replace function queen.outbox_headers_v1(
    p_headers jsonb, out headers text, out unique_key text
)
language plpgsql stable
as $$
declare
    v record;
    v_names text[] := '{}';
    v_members text[];
    v_bytes int := 0;
    v_fault text;
begin
    for v in
        select lower(h.key collate "C") as name,
               h.value #>> '{}' as value,
               jsonb_typeof(h.value) as type
        from jsonb_each(p_headers) as h
    loop
        if v.name = 'queen-unique-key' then
            unique_key := v.value;
        else
            v_members := v_members || format('%s:%s', to_json(v.name), to_json(v.value));
            v_bytes := v_bytes + length(convert_to(v.name || v.value, 'UTF8'));
        end if;
        v_fault := case
            when v.type in ('array', 'object')
                then 'expected a string, a number or a boolean, found ' || v.type
            when v.name !~ '^[a-z0-9._-]+$' or length(v.name) > 64
                then 'a name must be 1 to 64 characters of a-z, 0-9, ''.'', ''_'' and ''-'''
            when v.name like 'queen-%' and v.name <> 'queen-unique-key'
                then 'names that begin with queen- are reserved'
            when v.name = any (v_names) then 'another header has the same name'
            when cardinality(v_members) > 64 then 'the limit is 64 headers'
            when v_bytes > 8192 then 'the limit is 8192 bytes of names and values'
        end;
        if v_fault is not null then
            raise exception 'header "%": %', left(v.name, 64), v_fault using errcode = '22023';
        end if;
        v_names := v_names || v.name;
    end loop;
    headers := '{' || array_to_string(v_members, ',') || '}';
end
$$;
