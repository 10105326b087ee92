// The warm-up of a new database connection.
import { replaceFunction } from './patches.mjs';

/* Replaces its work with a PL/pgSQL statement. Resolves to a function that gives the lanes of the open sessions that have run it. */
export async function replaceWarmUp(instance, statement = 'null') {
    await replaceFunction(instance, 'warm_session_v1(text)', `create table if not exists public.warmed (pid int, lane text);
        create or replace function queen.warm_session_v1(p_lane text) returns boolean language plpgsql as
        $$ begin insert into public.warmed values (pg_backend_pid(), p_lane); ${statement}; return true; end $$`);
    return () => instance.psql("select string_agg(lane, ' ' order by lane) from public.warmed join pg_stat_activity using (pid)");
}
