# shellcheck shell=bash
# Where an instance lives and as whom it runs. Sourced by queen.sh and private-postgres.sh (bash).
#
# place_find DIR     sets RUN to the directory that DIR, a real path, stands for; false when there is none yet
# place_make DIR     the same, making it; dies when it cannot
# as_user COMMAND    runs a command as the instance's user. What that user can write is neither run, nor
#                    read as shell, nor written to by root: a program that was taken over must stay that user.
# put_program NAME   copies a program from stdin into $RUN/bin
# remove FILE...     as the instance's user; starts no process if none of them exists
# within SECONDS COMMAND  repeats a command until it succeeds; false when it does not in that time
# log_end NAME LINES  the last lines of a component's log, if that is a file
# processes_of PREFIX [PID]  pids whose stderr is a file that begins with PREFIX: what this instance started; false when there is none

die() {
    echo "$(basename "$0"): $*" >&2
    exit 1
}

in_container() {
    [ -n "${QUEEN_IN_CONTAINER:-}" ]
}

# As die, for a wrong owner or mode. app/ctl/preflight_host.c gives the same advice.
die_of_access() {
    in_container || die "$1"
    die "$1. Run the container as its default user, uid 10001, and give that user the mounted" \
        "directory: chown -R 10001 DIRECTORY"
}

PATH=$PATH:/usr/sbin:/sbin
export PATH

AS_USER=() PRODUCT_USER='' PRODUCT_UID=''
run_as() { # for root; false when there is no such user
    local account
    [ "$1" != "$PRODUCT_USER" ] || return 0
    account=$(getent passwd "$1") || return 1
    PRODUCT_USER=$1
    # libpq looks in HOME for certificates and passwords, and gives TLS up when it may not.
    IFS=: read -r _ _ PRODUCT_UID PRODUCT_GID _ HOME _ <<<"$account"
    export HOME
    AS_USER=(setpriv "--reuid=$PRODUCT_USER" "--regid=$PRODUCT_GID" --init-groups --)
}

# user_name UID: the number itself for a user without an account, as containers have them.
user_name() {
    id -un "$1" 2>/dev/null || echo "$1"
}

# PostgreSQL refuses root, and nothing of the product needs it.
if [ $EUID -ne 0 ]; then
    PRODUCT_USER=$(user_name $EUID) PRODUCT_UID=$EUID PRODUCT_GID=$(id -g)
elif ! run_as queen && ! run_as postgres; then
    die "neither a user 'queen' nor 'postgres' exists: run deploy/install-dependencies.sh first"
fi

as_user() {
    "${AS_USER[@]}" "$@"
}

# shellcheck disable=SC2016
put_program() {
    as_user sh -c 'cat >"$1.new" && chmod 0755 "$1.new" && mv -f "$1.new" "$1"' sh "$RUN/bin/$1"
}

remove() {
    local file
    for file; do
        [[ -e $file || -L $file ]] || continue
        as_user rm -f "$@"
        return 0 # in a trap, a bare return has the status from before the trap
    done
}

# Gives a start room on a full disk. The keeper makes the file again (app/keeper/headroom.c).
release_ballast() {
    remove "$RUN/postgres/ballast"
}

within() {
    local until=$((SECONDS + $1))
    shift
    until "$@"; do
        [ $SECONDS -lt $until ] || return 1
        sleep 0.05
    done
}

# A marker tells a run directory from a directory that somebody named by mistake.
PLACE_MARKER=queen-instance
# queen upgrade makes this file before it stops the instance. A start or queen down removes it.
# shellcheck disable=SC2034
RESTART_MARKER=pid/restarting

# Sets RUN_UID, and OWNER: the user of the instance in RUN. A volume may belong to somebody else, so the marker's owner counts.
place_owner() {
    RUN_UID=$(stat -c %u "$RUN")
    local uid=$RUN_UID
    # Root does not trust a marker that the directory's owner may have put there.
    [[ $EUID -eq 0 && $uid -ne 0 ]] || uid=$(stat -c %u "$RUN/$PLACE_MARKER")
    OWNER=$PRODUCT_USER
    [ "$uid" = "$PRODUCT_UID" ] || OWNER=$(user_name "$uid")
}

place_find() {
    local dir=$1
    RUN=$dir
    if [ -r "$dir/where" ]; then
        RUN=$(cat "$dir/where")
        # A user who can write this file must not send root to somebody else's directory.
        [[ -O $dir || ! -e $RUN || $(stat -Lc %u -- "$RUN") == "$(stat -c %u "$dir")" ]] ||
            die "$dir/where names a directory of another user"
    fi
    [ ! -d "$RUN" ] || [ -x "$RUN" ] || die_of_access "user $PRODUCT_USER may not look into $RUN"
    [ -e "$RUN/$PLACE_MARKER" ] || return 1
    place_owner
    if [ $EUID -eq 0 ] && [ "$OWNER" != root ]; then
        run_as "$OWNER" || true # root works on anybody's instance, as its user
    fi
}

# Socket paths end at 107 bytes, and configuration files quote only plain characters.
place_fits() {
    local dir=$1 pattern='^[A-Za-z0-9/._+@=,-]+$'
    [ ${#dir} -le 80 ] && [[ $dir =~ $pattern ]]
}

place_claim() {
    local dir=$1
    [[ ! -O $dir && $EUID -ne 0 ]] || chmod 0700 "$dir"
    if [ $EUID -eq 0 ]; then
        chown "$PRODUCT_USER:" "$dir"
    fi
    as_user test -w "$dir" -a -x "$dir" 2>/dev/null || return 1
    as_user touch "$dir/$PLACE_MARKER"
}

place_make() {
    if ! place_find "$1"; then
        place_create "$1"
        place_owner
    fi
    [ "$OWNER" = "$PRODUCT_USER" ] ||
        die_of_access "$RUN belongs to user $OWNER, not to $PRODUCT_USER$(in_container || echo ': use another QUEEN_RUN_DIR')"
    # The mode of somebody else's volume cannot be changed, so each file in it is private instead.
    [ "$RUN_UID" = "$PRODUCT_UID" ] || umask 077
}

place_create() {
    local dir=$1 base
    mkdir -p -- "$dir" || die_of_access "cannot make the run directory $dir"
    [ ! -e "$dir/where" ] || die "this instance and its data were in $RUN, which is gone: remove $dir/where to begin with nothing"
    [ -w "$dir" ] || die_of_access "user $PRODUCT_USER must be able to write in the run directory $dir"
    [ -z "$(ls -A -I lost+found "$dir")" ] || die "$dir is not empty and not a run directory: name another one in QUEEN_RUN_DIR"
    RUN=$dir
    if place_fits "$dir" && place_claim "$dir"; then
        return 0
    fi
    # The user cannot get there (a clone under /root), or the path is too long for a socket.
    if [ $EUID -eq 0 ]; then
        chown root: "$dir"
    fi
    base=${XDG_STATE_HOME:-${HOME:-/nonexistent}/.local/state}/queen
    [ $EUID -ne 0 ] || base=/var/lib/queen-instances
    for base in "$base" /var/tmp; do
        (umask 022 && mkdir -p "$base" 2>/dev/null && [ -w "$base" ]) || continue
        RUN=$(realpath -- "$(mktemp -d "$base/queen.XXXXXX")")
        if place_fits "$RUN" && place_claim "$RUN"; then
            echo "$RUN" >"$dir/where"
            echo "user $PRODUCT_USER cannot use $dir, or its path is too long or has a space: this instance lives in $RUN" >&2
            [ "$base" != /var/tmp ] || echo "warning: the system may clean up /var/tmp: set QUEEN_RUN_DIR to keep the data" >&2
            return 0
        fi
        rmdir "$RUN"
    done
    die "user $PRODUCT_USER can use neither $dir nor a directory under /var/tmp"
}

log_end() {
    [ ! -f "$RUN/log/$1.log" ] || tail -n "$2" "$RUN/log/$1.log"
}

# Root in a container lacks CAP_SYS_PTRACE (number 19), without which it sees only its own descriptors.
[[ $(</proc/$$/status) =~ CapEff:.([0-9a-f]+) ]]
SEES_ALL_PROCESSES=$((0x${BASH_REMATCH[1]} >> 19 & 1))

processes_of() {
    local finder=(find) found pattern=$1 special among=("/proc/${2:-}")
    [ $# -eq 2 ] || among=(/proc/[0-9]*)
    [ "$SEES_ALL_PROCESSES" -eq 1 ] || finder=("${AS_USER[@]}" find)
    for special in \\ '*' '?' '['; do pattern=${pattern//"$special"/"\\$special"}; done
    found=$(exec "${finder[@]}" "${among[@]/%//fd/2}" -maxdepth 0 -lname "$pattern*" -printf '%h\n' 2>/dev/null) || true
    [ -n "$found" ] && echo "${found//[!0-9$'\n']/}"
}

# find_supervisor NAME: sets supervisor to the pid of a component's supervisor; false when none runs.
find_supervisor() {
    supervisor=
    [ -f "$RUN/pid/$1.supervisor" ] && read -r supervisor 2>/dev/null <"$RUN/pid/$1.supervisor" &&
        [[ $supervisor =~ ^[0-9]+$ ]] && processes_of "$RUN/log/$1.log" "$supervisor" >/dev/null
}

# await_end UNTIL PID...: at most until SECONDS is past UNTIL. Far cheaper than processes_of, which looks at every process of the machine.
await_end() {
    local pid
    for pid in "${@:2}"; do
        while [[ $SECONDS -le $1 && -L /proc/$pid/fd/2 ]]; do sleep 0.03; done
    done
}

# start_component NAME SIGNAL COMMAND...: under a supervisor that survives this script. The caller
# has put supervise.sh into $RUN/bin. Descriptor 9 is the caller's lock. A caller that is being stopped
# ignores signals, which a shell cannot undo for itself.
start_component() {
    local name=$1
    remove "$RUN/pid/$name.stopping"
    # shellcheck disable=SC2016
    "${AS_USER[@]}" sh -c 'exec >>"$0" 2>&1; exec "$@"' "$RUN/log/$name.log" \
        setsid env --default-signal "$RUN/bin/supervise.sh" "$RUN" "$@" </dev/null >/dev/null 2>&1 9>&- &
}

# stop_begin NAME SIGNAL: tells a component's supervisor to stop it, or, when that one is gone, the
# processes it left. stop_end NAME SECONDS: waits, then kills what is left.
declare -A TOLD_TO_STOP
stop_begin() {
    local name=$1 signal=$2 supervisor pids
    [ ! -d "$RUN/pid" ] || as_user touch "$RUN/pid/$name.stopping" || true
    if find_supervisor "$name"; then
        kill -TERM "$supervisor" 2>/dev/null || true
        TOLD_TO_STOP[$name]=$supervisor
    elif pids=$(processes_of "$RUN/log/$name.log"); then
        # shellcheck disable=SC2086
        kill -"$signal" $pids 2>/dev/null || true
    fi
}

stop_end() {
    local name=$1 until=$((SECONDS + $2)) pids=${TOLD_TO_STOP[$1]:-}
    # shellcheck disable=SC2086
    while await_end $until $pids; pids=$(processes_of "$RUN/log/$name.log"); do
        if [ $SECONDS -gt $until ]; then
            echo "$name did not stop within $2 s: killing it" >&2
            # shellcheck disable=SC2086
            kill -KILL $pids 2>/dev/null || true
            until=$((SECONDS + 2))
        fi
        sleep 0.02
    done
    remove "$RUN/pid/$name.supervisor" "$RUN/pid/$name.pid"
}
