-- dlq_cause_v1: an error's dlq_line_v1, with <*> for each word that holds a digit and for each e-mail address.
--
-- Returns:    at most 120 characters. Never empty, because an empty filter selects everything.
-- Algorithm:  HTTP statuses, exit codes, signals and the names of exceptions stay. Each match becomes what stays of it
--             between two newlines, which no line holds, so an empty pair stands for <*>.
--             The text is cut last, so the length of an id does not decide where. The collation makes only ASCII
--             characters parts of a word, for languages that put no space around a number.
create or replace function queen.dlq_cause_v1(p_error text)
returns text
language sql immutable
as $$
    select coalesce(nullif(btrim(left(replace(replace(regexp_replace(queen.dlq_line_v1(p_error) collate "C",
        '((?:HTTP|HTTP Error|HTTPError:|status|status code|exit code|by signal) [0-9]{1,3}\M|[A-Z]\w*(?:Error|Exception)\M)'
        '|[\w.+-]+@[\w-]+(?:\.[\w-]+)+|[\w-]*[0-9](?:[\w-]|[.,:+][0-9])*', E'\n\\1\n', 'g'),
        E'\n\n', '<*>'), E'\n', ''), 120), E' \t\r'), ''), '(no reason)');
$$;
