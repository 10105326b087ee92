-- log_epoch_begin_v1: begins a new epoch and returns it. A new id of a group does the same.
create or replace function queen.log_epoch_begin_v1()
returns bigint
language sql
as $$
    select nextval('queen.log_groups_id_seq');
$$;
