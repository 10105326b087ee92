-- The dashboard shows how many long polls wait now. A minute's highest counts cannot tell, because polls move between workers.
alter table queen.parked_minute add column latest jsonb not null default '{}';
