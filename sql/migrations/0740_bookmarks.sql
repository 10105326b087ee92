-- schema.sql describes them. Existing rows need no writer, because every bookmark is newer.
alter table queen.log_timers add column written_by xid8, alter column written_by set default pg_current_xact_id();
alter table queen.schedules add column written_by xid8, alter column written_by set default pg_current_xact_id(),
    add column generation bigint not null default 9223372036854775807;
alter table queen.job_keys add column generation bigint not null default 9223372036854775807;

create function queen.writer_note()
returns trigger
language plpgsql
as $$
begin
    new.written_by := pg_current_xact_id();
    return new;
end
$$;

create trigger log_timers_copied before insert on queen.log_timers for each row
    when (new.written_by <> pg_current_xact_id())
    execute function queen.writer_note();
create trigger log_timers_moved_up before update on queen.log_timers for each row
    when ((new.visible_at, new.updated_at, new.message_id) < (old.visible_at, old.updated_at, old.message_id))
    execute function queen.writer_note();
create trigger schedules_moved_up before update on queen.schedules for each row
    when (greatest(new.next_at, new.retry_at) < old.visible_at)
    execute function queen.writer_note();

create type queen.timer_position as (
    visible_at timestamptz,
    updated_at timestamptz,
    message_id uuid,
    queue text collate "C"
);
