-- configure_example_v1: how to write an option's number, for the end of an error.
--
-- Parameters: p_text  what was sent instead
--             p_unit  what the option counts, or NULL
--             p_low   its minimum
-- Returns:    the number that a duration such as 30s means in that unit, or else an example with
--             its meaning
create or replace function queen.configure_example_v1(p_text text, p_unit text, p_low bigint)
returns text
language plpgsql stable
as $$
declare
    c_per_second constant int := case p_unit
        when 'seconds' then 1
        when 'milliseconds' then 1000
    end;
    v_count numeric;
begin
    if p_unit = 'bytes' then
        return ', such as 1000000000 for a gigabyte';
    elsif c_per_second is null then
        return format(', such as %s', greatest(p_low, 30));
    end if;
    -- Letter case counts, because M could mean months. Three decimal places could be thousands.
    if p_text ~ e'^([0-9]{1,6}(\\.[0-9]{1,2})? ?'
                 '(ms|s|secs?|seconds?|m|mins?|minutes?|h|hr|hours?|d|days?|w|weeks?) ?){1,4}$'
    then
        begin
            v_count :=
                extract(
                    epoch from regexp_replace(p_text, '([a-z])([0-9])', e'\\1 \\2', 'g')::interval)
                    * c_per_second;
        exception when data_exception then
            v_count := null; -- a unit stands twice
        end;
    end if;
    return case
        when v_count = trunc(v_count) then format(': %s', trunc(v_count))
        else format(', such as %s for a minute', 60 * c_per_second)
    end;
end
$$;
