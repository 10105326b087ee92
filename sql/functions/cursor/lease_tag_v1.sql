-- lease_tag_v1: the nine digits of a lease id that stand for its holder (app/worker/core/holder.h).
create or replace function queen.lease_tag_v1(p_lease text)
returns text
language sql immutable
as $$
    select substr(p_lease, 7, 2) || substr(p_lease, 10, 4) || substr(p_lease, 16, 3);
$$;
