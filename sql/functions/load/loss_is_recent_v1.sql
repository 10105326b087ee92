-- loss_is_recent_v1: whether a deletion by an age limit is still a finding.
create or replace function queen.loss_is_recent_v1(p_lost_at timestamptz)
returns boolean
language sql stable
as $$
    select p_lost_at > now() - interval '1 hour';
$$;
