-- text_fold_unicode_v1: text_fold_v1 for a text with characters beyond ASCII.
--
-- Algorithm:  the locale C knows only ASCII letters, and servers differ in their other collations.
--             PL/pgSQL resolves a collation only when it reaches the statement, so neither this
--             function nor a backup depends on one. The result is in capitals, because some
--             letters have two small forms.
-- Tables:     none
-- Locks:      none
create or replace function queen.text_fold_unicode_v1(p_text text)
returns text
language plpgsql immutable strict
as $$
begin
    if to_regcollation('pg_catalog.pg_c_utf8') is not null
    then -- PostgreSQL 17
        return upper(lower(p_text collate pg_catalog.pg_c_utf8));
    elsif to_regcollation('pg_catalog."C.utf8"') is not null then
        return upper(lower(p_text collate pg_catalog."C.utf8"));
    elsif to_regcollation('pg_catalog."und-x-icu"') is not null then
        return upper(lower(p_text collate pg_catalog."und-x-icu"));
    end if;
    return upper(lower(p_text collate "default"));
end
$$;
