-- listing_fits_v1: whether a page of a listing is small enough to be answered.
--
-- Parameters: p_bytes  of its payloads; NULL = none
-- Returns:    true
-- Raises:     54000 when it is not: a shorter page would pass for the last one
create or replace function queen.listing_fits_v1(p_bytes bigint) returns boolean
language plpgsql stable
as $$
declare
    c_most constant bigint := 128 << 20;
begin
    if p_bytes > c_most then
        raise exception 'limit: this page has % bytes of data, the most is %: ask for fewer at a time', p_bytes, c_most
            using errcode = '54000';
    end if;
    return true;
end
$$;
