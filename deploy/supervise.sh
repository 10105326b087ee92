#!/bin/bash
# supervise.sh RUN NAME SIGNAL COMMAND...: keeps one program of an instance running.
#
# There are always two of it: a stand-by takes over when the first is killed, and is replaced when it
# is killed itself. RUN/pid/NAME.stopping keeps both from starting anything.
#
# Restarts it whenever it ends, at once at first and with growing pauses (at most 2 s) when it ends
# quickly again and again. On TERM it sends SIGNAL to the program, waits for its end and exits. The
# program gets SIGNAL as well when the supervisor dies. Its own stderr must be RUN/log/NAME.log:
# that is how what an earlier program left behind is found and ended before a new one starts (an
# nginx worker whose master was killed still holds the port, for instance).
run=$1 name=$2 signal=$3
shift 3
log=$run/log/$name.log
self=$(realpath "$0") child='' stop='' pause=0 # tenths of a second

note() {
    echo "$(date -u +%Y-%m-%dT%H:%M:%SZ) supervise[$$] $name: $*" >&2
}

# The stand-by reads from a pipe that only this shell holds open: a line says that all is over, the
# end of the pipe that this shell was killed. bash unsets STANDBY_PID when the stand-by has ended.
# Now and then it looks whether somebody has deleted the instance, which nobody could stop any more.
keep_standby() {
    if [ -n "$STANDBY_PID" ] || over; then return; fi
    coproc STANDBY {
        while read -r -t 5; heard=$?; [ $heard -gt 128 ]; do # nothing
            [ -d "$run/pid" ] || kill -TERM $$
        done
        [ $heard -eq 0 ] || exec "$self" "$run" "$name" "$signal" "$@" </dev/null >&2
    }
}

# A tenth of a second, in which a stand-by that ended is replaced as well.
rest() {
    keep_standby "$@"
    sleep 0.1
}

# Everything but the two supervisors whose stderr is our log. The look-out's own processes have another.
left_behind() {
    exec 2>/dev/null
    pattern=$log
    for special in \\ '*' '?' '['; do pattern=${pattern//"$special"/"\\$special"}; done
    cd /proc && pids=([0-9]*) &&
        exec find "${pids[@]/%//fd/2}" -maxdepth 0 -lname "$pattern*" ! -path "$$/*" ! -path "$STANDBY_PID/*" -printf '%h\n'
}

# Two seconds are enough for what lost its supervisor, but a PostgreSQL that stops in good order may have
# a checkpoint to write. Without that it would have to recover.
# shellcheck disable=SC2086 # process ids, one a line
sweep() {
    tries=0 patience=20
    [ "$name" = postgres ] && patience=600
    while left=$(left_behind); [ -n "$left" ]; do
        left=${left//\/fd/}
        if [ $tries -eq 0 ]; then
            note "ending what was left behind:" $left
            kill -s "$signal" $left 2>/dev/null
        fi
        [ $tries -ge $patience ] && kill -s KILL $left 2>/dev/null
        tries=$((tries + 1))
        rest "$@"
    done
}

over() {
    [ -n "$stop" ] || [ -e "$run/pid/$name.stopping" ]
}

trap 'stop=1; [ -n "$child" ] && kill -s "$signal" "$child" 2>/dev/null' TERM
trap 'note "a signal is ignored: use queenctl reload"' HUP USR1 USR2
echo $$ >"$run/pid/$name.supervisor"

while ! over; do
    keep_standby "$@"
    sweep "$@"
    over && break
    IFS=. read -r started _ </proc/uptime
    # A background command ignores INT and QUIT, and would miss a stop until it has set its own handlers.
    (trap - INT QUIT; over || exec setpriv --pdeathsig "$signal" -- "$@") &
    child=$!
    echo $child >"$run/pid/$name.pid"
    [ -n "$stop" ] && kill -s "$signal" $child 2>/dev/null
    # wait ends early with a trapped signal, and with the stand-by, which is then replaced.
    while kill -0 $child 2>/dev/null; do
        keep_standby "$@"
        wait -n $child ${STANDBY_PID:+"$STANDBY_PID"}
    done
    wait $child
    status=$?
    child=''
    over && break
    IFS=. read -r ended _ </proc/uptime
    lived=$((ended - started))
    if [ $lived -ge 5 ]; then pause=0; fi
    note "ended with status $status after $lived s: starting it again in $((pause * 100)) ms"
    for ((rests = 0; rests < pause; rests++)); do
        over || rest "$@"
    done
    case $pause in 0) pause=2 ;; 2) pause=5 ;; 5) pause=10 ;; *) pause=20 ;; esac
done
rm -f "$run/pid/$name.supervisor" "$run/pid/$name.pid"
[ -n "$STANDBY_PID" ] && echo over >&"${STANDBY[1]}"
