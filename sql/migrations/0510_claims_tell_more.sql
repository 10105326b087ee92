-- No table changes. The programs of 0.6.0 need its functions, and /health tells by this number whether they are there.
select;
