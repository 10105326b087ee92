-- tenancy_note_v1: notes that a host with tenants uses this database.
--
-- Tables:     tenancy (insert)
-- Locks:      the new row
create or replace function queen.tenancy_note_v1()
returns void
language sql
as $$
    insert into queen.tenancy default values on conflict do nothing;
$$;
