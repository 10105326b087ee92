-- configure_integer_v1: the whole number in an option, or in a field of one. Clients also send
-- numbers as text.
--
-- Parameters: p_refuse  a number outside the range is an error; otherwise it is moved into the
--                 range
--             p_unit    what it counts, for the error
-- Raises:     SQLSTATE 22023, with a text that starts with p_name
create or replace function queen.configure_integer_v1(
    p_name text,
    p_value jsonb,
    p_low bigint,
    p_high bigint,
    p_refuse boolean,
    p_unit text default null
)
returns jsonb
language plpgsql stable
as $$
declare
    v_number numeric;
begin
    if jsonb_typeof(p_value) <> 'number' and p_value #>> '{}' ~ '^-?[0-9]{1,18}$' is not true then
        raise exception '% must be a number, found %; write %digits alone%',
            p_name, left(p_value::text, 64),
            coalesce('the ' || p_unit || ' in ', ''),
            queen.configure_example_v1(p_value #>> '{}', p_unit, p_low)
            using errcode = '22023';
    end if;
    v_number := p_value #>> '{}';
    if v_number <> trunc(v_number)
        or v_number not between -2147483648 and greatest(p_high, 2147483647)
    then
        raise exception '% must be a whole number %, found %',
            p_name,
            case
                when p_high > 2147483647 then format('from %s to %s', p_low, p_high)
                else 'of 32 bits'
            end,
            left(v_number::text, 64)
            using errcode = '22023';
    end if;
    if p_refuse and v_number not between p_low and p_high then
        raise exception '% must be from % to %, found %', p_name, p_low, p_high, v_number
            using errcode = '22023';
    end if;
    return to_jsonb(least(greatest(v_number, p_low), p_high)::bigint);
end
$$;
