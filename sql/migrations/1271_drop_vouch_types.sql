-- follows the functions
-- queen.segments has their fields.
drop type queen.vouch, queen.suspects;
