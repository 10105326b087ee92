-- configure_integer_v1: the whole number in an option, or in a field of one. Text is read by
-- configure_number_v1.
--
-- Parameters: p_tolerated  the numbers that are moved into the range; NULL = none
--             p_unit       what it counts
-- Raises:     SQLSTATE 22023, with a text that starts with p_name
create or replace function queen.configure_integer_v1(
    p_name text,
    p_value jsonb,
    p_low bigint,
    p_high bigint,
    p_tolerated int8range,
    p_unit text default null
)
returns jsonb
language plpgsql stable
as $$
declare
    v_number numeric;
begin
    v_number := case jsonb_typeof(p_value)
        when 'number' then p_value::numeric
        else queen.configure_number_v1(p_value #>> '{}', p_unit)
    end;
    if v_number is null then
        raise exception '% must be a number, found %; write %', p_name, left(p_value::text, 64),
            case
                when p_unit = 'bytes' then 'bytes, or a size such as 5GB or 512MiB'
                when p_unit in ('seconds', 'milliseconds')
                    then p_unit || ', or a duration such as 90s, 1h30m or 7d'
                else format(
                    '%sdigits alone, such as %s', 'the ' || p_unit || ' in ', greatest(p_low, 30))
            end
            using errcode = '22023';
    elsif jsonb_typeof(p_value) = 'string' and v_number <> trunc(v_number) then
        raise exception '% must be a whole number of %, found %', p_name, p_unit,
            left(p_value::text, 64)
            using errcode = '22023';
    end if;
    if v_number <> trunc(v_number)
        or v_number not between -2147483648 and greatest(p_high, 2147483647)
    then
        raise exception '% must be a whole number %, found %',
            p_name,
            case
                when p_high > 2147483647 then format('from %s to %s', p_low, p_high)
                else 'of 32 bits'
            end,
            left(p_value #>> '{}', 64)
            using errcode = '22023';
    end if;
    if v_number not between p_low and p_high and (p_tolerated @> v_number::bigint) is not true then
        raise exception '% must be from % to %, found %', p_name, p_low, p_high, trunc(v_number)
            using errcode = '22023';
    end if;
    return to_jsonb(least(greatest(v_number, p_low), p_high)::bigint);
end
$$;
