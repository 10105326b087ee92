-- commits with the functions
-- Epochs, which order pushes and cursors against registrations, removals and clears without a clock (sql/README.md).

-- Running calls take these tables in several orders, so some hold the next table while they wait for one that is locked here.
-- PostgreSQL would often end such a deadlock by failing the migration. So those calls are cancelled, and their workers repeat them.
-- A role that may not cancel them lets go of all tables instead, and begins again with the one that it did not get.
do $$
declare
    v_tables regclass[] := '{queen.queues, queen.log_groups, queen.log_partitions, queen.log_consumers, queen.log_segments,
                             queen.consumer_groups_metadata, queen.log_walks}';
    v_table regclass;
begin
    loop
        begin
            foreach v_table in array v_tables loop
                loop
                    begin
                        perform pg_cancel_backend(l.pid) from pg_locks l
                        where l.relation = v_table and l.granted and l.pid <> pg_backend_pid() and l.pid in (
                            with recursive waits as (select w.pid, pg_blocking_pids(w.pid) as blockers from pg_locks w where not w.granted),
                            behind (pid) as (select pg_backend_pid() union select w.pid from waits w join behind b on b.pid = any (w.blockers))
                            select b.pid from behind b);
                        execute format('lock table %s', v_table);
                        exit;
                    exception when deadlock_detected then
                        null; -- a call began to wait after the search; the earlier tables stay locked
                    end;
                end loop;
            end loop;
            exit;
        exception when insufficient_privilege then
            if not has_table_privilege(v_table, 'update') then
                raise;
            end if;
            v_tables := v_table || array_remove(v_tables, v_table);
            perform pg_sleep(0.05);
        end;
    end loop;
end
$$;

-- Constant defaults rewrite no row. Stored messages are older than every epoch, and stored cursors belong to their groups.
alter table queen.log_segments add column epoch bigint not null default 0;
alter table queen.log_partitions add column epoch bigint not null default 0;  -- of the newest segment
do $$
begin
    execute format('alter table queen.log_consumers add column epoch bigint not null default %s', nextval('queen.log_groups_id_seq'));
end
$$;
alter table queen.log_consumers alter column epoch set default pg_sequence_last_value('queen.log_groups_id_seq');

-- Whether the last failed ack began a retry pause. If not, only a clock that was set back puts released_at in the future.
alter table queen.log_consumers add column released_pauses boolean not null default true;

-- Orders the leases, releases and moves of all cursors. A cache would let sessions draw their numbers out of order.
create sequence queen.log_cursor_changes cache 1;

-- WAL leaves out the unchanged end of a row. So last_change, which every lease and ack sets, takes the early place of
-- handoff_from, which rarely changes.
alter table queen.log_consumers rename column handoff_from to last_change;
alter table queen.log_consumers add column handoff_from bigint;
update queen.log_consumers set handoff_from = last_change, last_change = null where last_change is not null;

-- A missing cursor stands before the first segment that has at least this epoch, or at least the time cursors_from.
alter table queen.log_groups add column cursors_epoch bigint;
update queen.log_groups set cursors_epoch = pg_sequence_last_value('queen.log_groups_id_seq') where cursors_from is not null;

-- Where a subscription in mode new starts. NULL = subscription_timestamp decides.
alter table queen.consumer_groups_metadata add column epoch bigint;
alter table queen.consumer_groups_metadata alter column epoch set default nextval('queen.log_groups_id_seq');

-- Both are in force until the queue's cleanup, which is its walk of group 0, has ended.
alter table queen.queues
    add column removed_groups text[] not null default '{}',  -- groups whose old cursors may still exist
    add column cleared_before bigint;                        -- segments below this epoch are cleared, and may still exist
create index queues_clearing on queen.queues (id) where cleared_before is not null;

-- Walks that are under way start again.
alter table queen.log_walks
    add column next_id uuid default '00000000-0000-0000-0000-000000000000',  -- NULL = past the last partition
    add column passed bigint not null default 0,                             -- partitions before it
    -- Only for seeding (log_group_seed_v1):
    add column below bigint not null default 9223372036854775807,            -- the queue's list is read from here down; 0 = done
    add column awaited text[],                                               -- transactions that may not know the group
    add column began_at timestamptz not null default statement_timestamp();  -- identifies the registering statement
