-- dlq_cause_v1: an error's dlq_line_v1, with <*> for each word that holds a digit and for each
-- e-mail address.
--
-- Returns:    at most 120 characters. Never empty, because an empty filter selects everything.
-- Algorithm:  HTTP statuses, exit codes, signals and the names of exceptions stay. The line is
--             split around them, because one expression with a capturing group is many times
--             slower.
--             The text is cut last, so the length of an id does not decide where. The collation
--             makes only ASCII characters parts of a word, for languages that put no space around a
--             number.
create or replace function queen.dlq_cause_v1(p_error text)
returns text
language plpgsql immutable
as $$
declare
    v_parts text[] := string_to_array(
        regexp_replace(
            queen.dlq_line_v1(p_error) collate "C",
            e'\\m(?:(?:HTTP|HTTP Error|HTTPError:|status|status code|exit code|by signal) '
             '[0-9]{1,3}|[A-Z]\\w*(?:Error|Exception))\\M',
            E'\n\\&\n', 'g'),
        E'\n');
begin
    for i in 1 .. coalesce(cardinality(v_parts), 0) by 2 loop
        v_parts[i] := regexp_replace(
            v_parts[i] collate "C",
            e'[\\w.+-]+@[\\w-]+(?:\\.[\\w-]+)+|[\\w-]*[0-9](?:[\\w-]|[.,:+][0-9])*',
            '<*>', 'g');
    end loop;
    return coalesce(
        nullif(btrim(left(array_to_string(v_parts, ''), 120), E' \t\r'), ''), '(no reason)');
end
$$;
