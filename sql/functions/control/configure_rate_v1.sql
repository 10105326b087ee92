-- configure_rate_v1: the value of an option of the type rate, with exactly its fields, as numbers.
--
-- Parameters: p_fields  as in queue_options_v1
-- Returns:    JSON null for false and 0, which also say that there is no limit
-- Raises:     SQLSTATE 22023, with a text that starts with p_option
create or replace function queen.configure_rate_v1(p_option text, p_value jsonb, p_fields jsonb)
returns jsonb
language plpgsql stable
as $$
declare
    c_names constant text[] := array(select f ->> 'name' from jsonb_array_elements(p_fields) as f);
    v_field record;
    v_rate jsonb := '{}';
begin
    if p_value in ('false', '0') then
        return 'null';
    elsif jsonb_typeof(p_value) <> 'object' then
        raise exception '% must be null or an object with %, found %; in JSON, '
            '100 a minute is {"messages":100,"perSeconds":60}',
            p_option, array_to_string(c_names, ' and '), left(p_value::text, 64)
            using errcode = '22023';
    elsif p_value - c_names <> '{}' then
        raise exception '% has the unknown field "%"; its fields are %',
            p_option,
            left((select min(k) from jsonb_object_keys(p_value - c_names) as k), 64),
            array_to_string(c_names, ' and ')
            using errcode = '22023';
    end if;
    for v_field in
        select *
        from jsonb_to_recordset(p_fields) as f (name text, min bigint, max bigint, unit text)
    loop
        if p_value ->> v_field.name is null then
            raise exception '% needs %, a whole number from % to %',
                p_option, v_field.name, v_field.min, v_field.max
                using errcode = '22023';
        end if;
        v_rate := v_rate
            || jsonb_build_object(
                v_field.name, queen.configure_integer_v1(
                    p_option || '.' || v_field.name, p_value -> v_field.name, v_field.min,
                    v_field.max, null, v_field.unit));
    end loop;
    return v_rate;
end
$$;
