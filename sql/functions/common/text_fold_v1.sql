-- text_fold_v1: a form of a text that is the same for every letter case, in any database's locale.
create or replace function queen.text_fold_v1(p_text text)
returns text
language sql immutable
as $$
    select case
        when octet_length(p_text) = length(p_text) then upper(p_text collate "C")
        else queen.text_fold_unicode_v1(p_text)
    end;
$$;
