-- dlq_line_v1: the line of an error that says what went wrong.
--
-- Returns:    the first line of its dlq_text_v1. If that announces a Python traceback, the
--             announcement is replaced by the exception, which is the first unindented line after
--             the last frame.
create or replace function queen.dlq_line_v1(p_error text)
returns text
language plpgsql immutable
as $$
declare
    c_error constant text collate "C" := queen.dlq_text_v1(p_error);
    c_first constant text := split_part(left(c_error, 1000), E'\n', 1);
begin
    if c_first not like '%Traceback (most recent call last):%' then
        return c_first;
    end if;
    return coalesce(
        left(
            split_part(c_error, 'Traceback (most', 1)
                || substr(
                    substring(split_part(c_error, E'\n  File "', -1) from e'\\n\\w[^\\n]*'), 2),
            1000),
        c_first);
end
$$;
