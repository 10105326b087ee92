-- dlq_line_v1: the line of an error that says what went wrong.
--
-- Returns:    the first line that is not blank. If that announces a Python traceback, the
--             announcement is replaced by the exception, which is the first unindented line after
--             the last frame. A message that begins with a line break joins its exception's name.
create or replace function queen.dlq_line_v1(p_error text)
returns text
language plpgsql immutable
as $$
declare
    v_error text collate "C" := ltrim(p_error, E' \t\r\n');
    v_first text;
begin
    if strpos(v_error, E': \n') > 0 or strpos(v_error, E': \r\n') > 0 then
        v_error := regexp_replace(v_error, e': \\r?\\n\\s*(?!at )(?=\\S)', ': ', 'g');
    end if;
    v_first := split_part(left(v_error, 1000), E'\n', 1);
    if v_first not like '%Traceback (most recent call last):%' then
        return v_first;
    end if;
    return coalesce(
        left(
            split_part(v_error, 'Traceback (most', 1)
                || substr(
                    substring(split_part(v_error, E'\n  File "', -1) from e'\\n\\w[^\\n]*'), 2),
            1000),
        v_first);
end
$$;
