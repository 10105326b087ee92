# shellcheck shell=bash
# Whether an instance works: queen alive, ready and status, and the checks of a start.
# Sourced by queen.sh, whose functions it uses.
# shellcheck disable=SC2154 # here, place, programs and serving

# ask_worker PATH: prints the answer, and its status on the last line.
ask_worker() {
    if bundled_nginx_wanted; then
        # The certificate is for a name, not this address.
        curl -gsk --noproxy '*' -m 5 -w '\n%{http_code}' "$(url)$1"
    elif [ -x "$programs/queenctl" ]; then
        "$programs/queenctl" probe "$(fastcgi_address)" "$1" 2>/dev/null
    else # after make clean. The instance's own copy may be too old for this command.
        instance_queenctl probe "$(fastcgi_address)" "$1" 2>/dev/null
    fi
}

# Whether a worker answers, if only to ask for a token. This needs no database.
answering() {
    [[ $(ask_worker /status) == *$'\n'[24]?? ]]
}

health= # the latest answer of /health

healthy() {
    health=$(ask_worker /health) && [[ $health == *$'\n'200 ]]
}

# The instance lacks its token keys, but not its database. It keeps asking for them.
AWAITS_TOKEN_KEYS='"schema":"ready".*"tokenKeys":"missing"'

explain_token_keys() {
    [[ ${health:-$(ask_worker /health)} =~ $AWAITS_TOKEN_KEYS ]] || return 0
    echo "warning: not healthy until the token keys arrive; Queen asks for them every 5 s" >&2
    log_end worker 1000 | grep -E 'cannot load JWT_JWKS_URL|JWT_JWKS_URL lists' | tail -n 1 >&2 || true
}

# Too many workers for the database are no reason to stop them: migrate has warned, and /health tells.
SHORT_OF_CONNECTIONS='"connections":"exhausted"'

# The pool and the keeper make these files once they are running. The health of a container is for its
# probes to judge: a restart would not bring back a database or a key set.
started() {
    [[ -e $RUN/scale && -p $RUN/timers.fifo ]] || return 1
    if [ -n "$serving" ]; then
        answering
    else
        healthy || [[ $health =~ $AWAITS_TOKEN_KEYS|$SHORT_OF_CONNECTIONS ]]
    fi
}

# What this script has once recorded says nothing about an instance that systemd runs now.
started_otherwise=
find_address() {
    if installed && ! processes_of "$RUN/log/" >/dev/null; then
        started_otherwise=yes
    else
        adopt_address
    fi
}

alive() {
    place_find "$place" || die "no instance in $place"
    # A script holds the lock while it starts, reloads or stops the instance.
    flock --shared --nonblock "$RUN" true || return 0
    find_address
    answering || die "no worker answers: $(url)"
}

# A container's health check. It runs every few seconds, so it must start few processes.
ready() {
    place_find "$place" || die "no instance in $place"
    find_address
    healthy || die "not healthy: $(url)$([[ $health != *'"draining"'* ]] || echo ' is draining')"
    echo healthy
}

# Says so if an upgrade is unfinished. queenctl gets no settings, because a wrong one may be the cause.
upgrade_is_unfinished() {
    local program=("$here/queenctl") said
    installed || program=("${AS_USER[@]}" "$RUN/bin/queenctl.program")
    said=$(env -i PATH="$PATH" QUEEN_CONFIG=/dev/null QUEEN_RUN_DIR="$RUN" "${program[@]}" status --upgrade 2>/dev/null) && return 1
    [ -n "$said" ] && echo "$said"
}

# programs_of NAME: the processes of a component that this script has started, without their supervisors.
programs_of() {
    local pid
    for pid in $(processes_of "$RUN/log/$1.log"); do
        ! grep -qsxE "(queen-)?$1" "/proc/$pid/comm" || echo "$pid"
    done
}

# describe NAME STATUS: a component's line. STATUS is the output of queenctl status.
describe() {
    local pids='' database
    [[ -n $started_otherwise || $1 == postgres ]] || pids=$(programs_of "$1")
    [ -n "$pids" ] || pids=$(processes_by_record "$@") || true
    if [ -n "$pids" ]; then
        tr '\n' ' ' <<<"$pids"
    elif [ "$1" = nginx ] && ! bundled_nginx_wanted; then
        echo "your own (QUEEN_NGINX is off)"
    elif [ "$1" = postgres ] && { ! private_cluster_wanted || { [ -z "$started_otherwise" ] && used_other_database; }; }; then
        database=$(sed -n 's/^database: //p' <<<"$2")
        echo "your own${database:+, $database}"
    else
        echo "not running"
    fi
}

status() {
    if ! place_find "$place"; then
        echo "no instance in $place"
        return 3
    fi
    find_address
    local name shown=''
    # queenctl would make a shared memory segment for an instance that has stopped.
    if [ -n "$(programs_of worker)" ] || { [ -n "$started_otherwise" ] && grep -qsxE 'queen-(worker|flusher|keeper)' /proc/[0-9]*/comm; }; then
        shown=$(instance_queenctl status 2>/dev/null) || true
    fi
    for name in $COMPONENTS; do
        printf '%-9s %s\n' "$name" "$(describe "$name" "$shown")"
    done
    grep -E '^(draining|nginx includes|slow requests): ' <<<"$shown" || true
    if healthy; then
        echo "healthy: $(url) (run directory $RUN)"
        ! upgrade_is_unfinished || return 4
    else
        echo "not healthy: $(url) (run directory $RUN)"
        upgrade_is_unfinished || [ ! -e "$RUN/$RESTART_MARKER" ] || echo "upgrade: NOT finished. It has stopped Queen. Run queen upgrade."
        explain_token_keys
        return 3
    fi
}
