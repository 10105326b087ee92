-- listing_finds_v1: whether a name contains a listing's search text, in any letter case. '' matches every name.
create or replace function queen.listing_finds_v1(p_name text, p_search text)
returns boolean
language sql immutable
as $$
    select p_search = '' or strpos(lower(p_name), lower(p_search)) > 0;
$$;
