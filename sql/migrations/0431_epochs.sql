-- commits with the functions
-- Epochs, which order pushes and cursors against registrations, removals and clears without a clock (sql/README.md).

-- Running calls take these tables in several orders. Most tries give way after 0.1 s, and the next begins with the table
-- that was busy. Every twentieth waits. Its pause lets the calls reach their wait first, so that PostgreSQL ends a
-- deadlock by failing one of them, which its worker repeats.
do $$
declare
    c_timeout constant text := current_setting('lock_timeout');
    v_tables text[] := '{queues,log_groups,log_partitions,log_consumers,log_segments,consumer_groups_metadata,log_walks}';
    v_table text;
    v_waits boolean;
begin
    for v_try in 1 .. 2147483647 loop
        v_waits := v_try % 20 = 0;
        begin
            perform set_config('lock_timeout', case when v_waits then c_timeout else '100ms' end, true);
            foreach v_table in array v_tables loop
                execute format('lock table queen.%I', v_table);
                perform pg_sleep(0.05) where v_waits;
            end loop;
            perform set_config('lock_timeout', c_timeout, true);
            exit;
        exception when deadlock_detected or lock_not_available then
            if v_waits and sqlstate = '55P03' then
                raise;
            end if;
            v_tables := v_table || array_remove(v_tables, v_table);
            perform pg_sleep(random() * 0.1);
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
alter table queen.log_consumers add column last_change bigint not null default 0;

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
