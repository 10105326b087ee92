-- listing_finds_v1: whether a name contains a listing's search text, in any letter case. '' matches
-- every name.
create or replace function queen.listing_finds_v1(p_name text, p_search text)
returns boolean
language sql immutable
as $$
    select p_search = '' or strpos(queen.text_fold_v1(p_name), queen.text_fold_v1(p_search)) > 0;
$$;
