# shellcheck shell=bash
# Who started the instance, and whether this script can start it the same way. Sourced by queen.sh, whose functions it uses.
# shellcheck disable=SC2154 # here, derived and upgrade_command

UNITS=(queen{,-pre}.target queen.socket queen-{nginx,workers,flusher,keeper,migrate,postgres}.service)

# Whether systemd has units for these programs and this run directory.
has_units() {
    [[ -d /run/systemd/system && " ${derived[*]} " == *' QUEEN_RUN_DIR '* ]] &&
        [[ $(systemctl show --value -p ExecStart queen-workers.service 2>/dev/null) == *"$here/queen-pool"* ]]
}

units_are_settled() {
    [ -z "$(systemctl list-jobs --no-legend "${UNITS[@]}")" ]
}

# `systemctl stop queen.target` returns before the other units have stopped.
await_units() {
    ! has_units || systemctl is-active --quiet queen.target || within 120 units_are_settled || true
}

pool_is_absent() {
    [ ! -e "$RUN/pool.lock" ] || as_user flock -w 1 "$RUN/pool.lock" true
}

# Sets foreground to the process id of a `queen run` that waits for this instance; false when there is none.
find_foreground() {
    [ -f "$RUN/pid/foreground" ] && read -r foreground <"$RUN/pid/foreground" && [[ $foreground =~ ^[0-9]+$ && -d /proc/$foreground ]]
} 2>/dev/null

# Sets starter: script (queen up), foreground (queen run), systemd, other or nobody.
find_starter() {
    if processes_of "$RUN/log/worker.log" >/dev/null; then
        starter=script
        ! find_foreground || starter=foreground
    elif has_units && await_units && systemctl is-active --quiet queen.target queen-workers.service; then
        starter=systemd
    else
        starter=nobody
        # Plain workers have no pool. shm-remove fails while one of them runs.
        pool_is_absent && QUEEN_RUN_DIR=$RUN instance_program shm-remove 2>/dev/null || starter=other
    fi
}

# instance_program ARGUMENT...: queenctl as the instance's user, with this command's settings.
instance_program() {
    if installed; then
        "$here/queenctl" "$@"
    elif [ -e "$RUN/bin/queenctl.program" ]; then
        as_user "$RUN/bin/queenctl.program" "$@"
    fi
}

# processes_by_record NAME STATUS: a component's processes, whoever started them. STATUS is the output of queenctl status.
processes_by_record() {
    local pid file=$RUN/nginx.pid
    case $1 in
    nginx | postgres)
        [ "$1" = nginx ] || file=$RUN/postgres/data/postmaster.pid
        pid=$(as_user head -n 1 "$file" 2>/dev/null) && [[ $pid =~ ^[0-9]+$ ]] && grep -qsx "$1" "/proc/$pid/comm" && echo "$pid"
        ;;
    *) awk -v kind="$1" '$2 == kind && $5 == "alive" { print $4 }' <<<"$2" ;;
    esac
}

# A pool that this script did not start must keep its sockets and its database.
refuse_foreign_pool() {
    await_units
    pool_is_absent || ! standalone || die "another container uses this volume: stop it first"
    pool_is_absent || die "the instance in $RUN was started another way: stop it that way (systemctl stop queen.target)"
}

# Prints the variables in which this command's environment differs from that of the running instance.
environment_differences() {
    local name recorded
    recorded=$(as_user cat "$RUN/environment")
    for name in $({ sed -n 's/^export \([A-Za-z0-9_]*\)=.*/\1/p' <<<"$recorded" && compgen -e QUEEN_; } | sort -u); do
        [[ $name != QUEEN_RUN_DIR && $name != QUEEN_BUILD_DIR && $name != QUEEN_TEST_* ]] || continue
        # The settings file may have changed. A checkout exports what it has derived.
        [[ " ${derived[*]} " != *" $name "* || $'\n'$recorded == *$'\n'"export $name="* ]] || continue
        [[ $name != QUEEN_DATABASE_URL || -n ${!name:-} || $recorded != *"host=$RUN/postgres"* ]] || continue
        [[ $'\n'$recorded$'\n' == *$'\n'"$(printf 'export %s=%q' "$name" "${!name:-}")"$'\n'* ]] || printf ' %s' "$name"
    done
}

refuse_other_environment() {
    local names
    names=$(environment_differences)
    [ -z "$names" ] || die "Queen was started with other values of$names in its environment: set them, and run $upgrade_command"
}

# After find_starter: dies, saying what to run, unless this script or systemd has started the instance.
refuse_restart() {
    case $starter in
    foreground) die "Queen runs in the foreground, as process $foreground: stop that process, and start it again afterwards" ;;
    other) die "Queen was started by hand or by another supervisor: stop all its programs, and start them again afterwards" ;;
    esac
}
