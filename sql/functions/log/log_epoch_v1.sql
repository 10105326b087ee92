-- log_epoch_v1: the current epoch (sql/functions/work/README.md). It rises at once for all
-- sessions, without a commit.
create or replace function queen.log_epoch_v1()
returns bigint
language sql
as $$
    select pg_sequence_last_value('queen.log_groups_id_seq');
$$;
