# shellcheck shell=bash
# Whether an instance works: queen alive, ready and status, and the checks of a start.
# Sourced by queen.sh, whose functions it uses.
# shellcheck disable=SC2154 # here, place and serving

# http_get PATH [OPTION...]. The certificate is for a name, not this address.
http_get() {
    curl -gsk --noproxy '*' -m 5 "${@:2}" "$(url)$1"
}

# Whether a worker answers, if only to ask for a token. This needs no database.
answering() {
    if bundled_nginx_wanted; then
        [[ $(http_get /status -o /dev/null -w '%{http_code}') == [24]* ]]
    else
        [[ $(instance_queenctl status 2>/dev/null) =~ worker\ +pid\ +[0-9]+\ +alive ]]
    fi
}

healthy() {
    local shown
    if bundled_nginx_wanted; then
        http_get /health -f -o /dev/null
    else
        shown=$(instance_queenctl status 2>/dev/null) && [[ $shown =~ worker\ +pid ]]
    fi
}

# The instance lacks its token keys, but not its database. It keeps asking for them.
AWAITS_TOKEN_KEYS='"schema":"ready".*"tokenKeys":"missing"'
health= # the answer of /health by which the instance counted as started

explain_token_keys() {
    bundled_nginx_wanted && [[ ${health:-$(http_get /health)} =~ $AWAITS_TOKEN_KEYS ]] || return 0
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
    elif bundled_nginx_wanted; then
        health=$(http_get /health -w '\n%{http_code}') && [[ $health == *$'\n'200 || $health =~ $AWAITS_TOKEN_KEYS|$SHORT_OF_CONNECTIONS ]]
    else
        healthy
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
    healthy || die "not healthy: $(url)"
    echo healthy
}

# Says so if an upgrade is unfinished. queenctl gets no settings, because a wrong one may be the cause.
upgrade_is_unfinished() {
    local program=("$here/queenctl") said
    installed || program=("${AS_USER[@]}" "$RUN/bin/queenctl.program")
    said=$(env -i PATH="$PATH" QUEEN_CONFIG=/dev/null QUEEN_RUN_DIR="$RUN" "${program[@]}" status --upgrade 2>/dev/null) && return 1
    [ -n "$said" ] && echo "$said"
}

status() {
    if ! place_find "$place"; then
        echo "no instance in $place"
        return 3
    fi
    find_address
    local name pids slots=''
    # queenctl would make a shared memory segment for an instance that has stopped.
    if [ -n "$started_otherwise" ] && grep -qsxE 'queen-(worker|flusher|keeper)' /proc/[0-9]*/comm; then
        slots=$(instance_queenctl status 2>/dev/null) || true
    fi
    for name in $COMPONENTS; do
        pids=$({ processes_of "$RUN/log/$name.log" || processes_by_record "$name" "$slots"; } | tr '\n' ' ') || true
        printf '%-9s %s\n' "$name" "${pids:-not running}"
    done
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
