-- dlq_line_v1: the line of an error that says what went wrong.
--
-- Returns:    the first line. If that announces a Python traceback, the announcement is replaced by
--             the exception, which is the first unindented line after the last frame.
create or replace function queen.dlq_line_v1(p_error text)
returns text
language sql immutable
as $$
    select coalesce(
        case
            when split_part(
                    left(p_error, 1000), E'\n', 1) like '%Traceback (most recent call last):%'
                then left(
                    split_part(p_error, 'Traceback (most', 1)
                        || substr(
                            substring(
                                split_part(
                                    p_error, E'\n  File "', -1) collate "C" from e'\\n\\w[^\\n]*'),
                            2),
                    1000)
        end,
        split_part(left(p_error, 1000), E'\n', 1));
$$;
