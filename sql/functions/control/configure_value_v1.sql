-- configure_value_v1: checks what a client sent for an option against its row of queue_options_v1.
--
-- Parameters: p_value  not null
-- Returns:    the value to store
-- Raises:     SQLSTATE 22023, with a text that starts with the option's name
create or replace function queen.configure_value_v1(p_spec record, p_value jsonb)
returns jsonb
language plpgsql stable
as $$
declare
    c_text constant text := p_value #>> '{}';
    v_choices text[];
    v_expected text;
begin
    case p_spec.type
    when 'integer' then
        return queen.configure_integer_v1(
            p_spec.option, p_value, p_spec.low, p_spec.high, p_spec.tolerated, p_spec.unit);
    when 'rate' then
        return queen.configure_rate_v1(p_spec.option, p_value, p_spec.fields);
    when 'boolean' then
        if lower(c_text) in ('true', 'false', 'yes', 'no', 'on', 'off', '1', '0') then
            return to_jsonb(c_text::boolean);
        end if;
        v_expected := 'a boolean';
    when 'string' then
        if jsonb_typeof(p_value) <> 'string' then
            v_expected := 'a string';
        elsif p_spec.is_unused and c_text <> '' then
            raise exception '% must be empty, because it would have no effect; %',
                p_spec.option, p_spec.instead
                using errcode = '22023';
        elsif octet_length(c_text) > p_spec.high then
            raise exception '% has % bytes, the limit is %',
                p_spec.option, octet_length(c_text), p_spec.high
                using errcode = '22023';
        end if;
    when 'object' then
        if jsonb_typeof(p_value) <> 'object' then
            v_expected := 'an object';
        end if;
    when 'sources' then
        null; -- reader_options_meant_v1 admits only what a worker has checked
    when 'choice' then
        v_choices := array(select c::text from jsonb_array_elements(p_spec.choices) as c);
        if p_value::text <> all (v_choices) then
            v_expected := array_to_string(v_choices, ' or ');
        end if;
    end case;
    if v_expected is not null then
        raise exception '% must be %, found %', p_spec.option, v_expected,
            left(p_value::text, 64)
                || case p_spec.type
                    when 'boolean' then '; write true or false'
                    when 'string' then '; write it in double quotes, such as "billing"'
                    else ''
                end
            using errcode = '22023';
    end if;
    return p_value;
end
$$;
