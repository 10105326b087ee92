-- dlq_cause_v1: the first line of an error, with <*> for each word that holds a digit and for each e-mail address.
--
-- Returns:    at most 120 characters. Never empty, because an empty filter selects everything.
-- Algorithm:  the text is cut last, so the length of an id does not decide where. The collation makes only ASCII
--             characters parts of a word, for languages that put no space around a number.
create or replace function queen.dlq_cause_v1(p_error text)
returns text
language sql immutable
as $$
    select coalesce(nullif(btrim(left(regexp_replace(split_part(left(p_error, 1000), E'\n', 1) collate "C",
        '[\w.+-]+@[\w-]+(?:\.[\w-]+)+|[\w-]*[0-9](?:[\w-]|[.,:+][0-9])*', '<*>', 'g'), 120), E' \t\r'), ''), '(no reason)');
$$;
