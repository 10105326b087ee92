-- flow_watch_v1: the list of a running job that is past its first second (README.md).
--
-- Tables:     flow_keys, flow_jobs (read)
-- Locks:      none
create or replace function queen.flow_watch_v1(p_job queen.flow_jobs, p_now timestamptz)
returns text
language plpgsql stable
as $$
declare
    c_crowd constant int := 100;
    v_key queen.flow_keys;
begin
    select * into v_key from queen.flow_key_v1(p_job.key);
    case queen.flow_key_awaits_v1(v_key, p_now)
    when 'any' then
        return case when v_key.open > c_crowd then 'crowd' else 'place' end;
    when 'last' then
        return case
            when p_job.message_id = (
                    select r.message_id from queen.flow_resting_v1(v_key, p_limit => 1) as r
                )
                then 'final'
            else 'rest'
        end;
    else
        return 'rest';
    end case;
end
$$;
