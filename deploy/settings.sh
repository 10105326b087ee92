# shellcheck shell=bash
# The settings as the scripts need them. Sourced after place.sh.

# Kubernetes sets this for a service named queen. The programs ignore it too.
[[ ! ${QUEEN_PORT:-} =~ ^(tcp|udp|sctp):// ]] || unset QUEEN_PORT

# Variables that did not come from the caller's environment.
derived=()

# settings_refuse_writable DEFAULTS: the settings file can set any variable, so it decides what root runs.
settings_refuse_writable() {
    local path file=${QUEEN_CONFIG:-$(sed -n 's/^QUEEN_DEFAULT_CONFIG=//p' "$1")}
    [ $EUID -eq 0 ] && [ -e "$file" ] || return 0
    for path in "$file" "$(dirname "$file")"; do
        if as_user test -O "$path" -o -w "$path" -a ! -k "$path"; then
            die "root does not use settings that user $PRODUCT_USER can change: give $path to root, with read access for $PRODUCT_USER"
        fi
    done
}

# settings_load QUEENCTL: exports what the settings files add to the environment.
settings_load() {
    local entry name
    while IFS= read -r -d '' entry; do
        name=${entry%%=*}
        [[ $name =~ ^[A-Z][A-Z0-9_]*$ && -z ${!name:-} ]] || continue
        settings_default "$name" "${entry#*=}"
    done < <(QUEEN_PRIVATE_CLUSTER=false "$1" exec env -0)
    wait $! || die "cannot load the settings"
}

# settings_default NAME VALUE
settings_default() {
    [ -z "${!1:-}" ] || return 0
    export "$1=$2"
    derived+=("$1")
}

settings_default_address() {
    settings_default QUEEN_PORT 6632
    settings_default QUEEN_BIND ''
}

# For `queen platform`. Queen's own variables come first.
settings_from_platform() {
    local lane addresses=0.0.0.0 share=${QUEEN_SHARE_CONNECTIONS:-true}
    if [ -z "${QUEEN_DATABASE_URL:-}${QUEEN_DATABASE_URL_FILE:-}" ]; then
        [ -n "${DATABASE_URL:-}" ] || die "queen platform needs DATABASE_URL"
        export QUEEN_DATABASE_URL=$DATABASE_URL
        unset DATABASE_URL
    fi
    if [[ -z ${QUEEN_PORT:-} && -n ${PORT:-} ]]; then
        export QUEEN_PORT=$PORT
        unset PORT
    fi
    ! grep -qs . /proc/net/if_inet6 || addresses+=,::
    settings_default QUEEN_BIND "$addresses"
    settings_default QUEEN_SPOOL false
    ! is_off "$share" || return 0
    settings_default QUEEN_SHARE_CONNECTIONS true
    settings_default QUEEN_WORKERS 1
    for lane in PUSH POP ACK FLUSHER; do settings_default "QUEEN_${lane}_CONNECTIONS" 1; done
}

# Stops exporting the derived variables. They would override the settings file at a reload.
settings_withhold() {
    local name
    for name in "${derived[@]}"; do
        export -n "${name?}"
    done
}

is_off() {
    [[ ${1,,} =~ ^(false|0|no|off)$ ]]
}

bundled_nginx_wanted() {
    ! is_off "${QUEEN_NGINX:-true}"
}

# Whether somebody listens on the port, on any address of either family.
port_is_used() {
    local hex
    hex=$(printf ':%04X' "$QUEEN_PORT")
    awk -v port="$hex" '$4 == "0A" && substr($2, length($2) - 4) == port { found = 1 } END { exit !found }' \
        /proc/net/tcp /proc/net/tcp6 2>/dev/null
}

# Where the workers listen. They record it once they run.
fastcgi_address() {
    as_user cat "$RUN/listening" 2>/dev/null || echo "${QUEEN_SOCKET:-$RUN/worker.sock}"
}

url() {
    local scheme=http${QUEEN_TLS_CERTIFICATE:+s} address=${QUEEN_BIND%%,*}
    if ! bundled_nginx_wanted; then
        echo "FastCGI at $(fastcgi_address)"
        return 0
    fi
    case $address in
    '' | 0.0.0.0) echo "$scheme://127.0.0.1:$QUEEN_PORT" ;;
    *:*) echo "$scheme://[$address]:$QUEEN_PORT" ;;
    *) echo "$scheme://$address:$QUEEN_PORT" ;;
    esac
}

private_cluster_url() {
    echo "host=$RUN/postgres user=queen dbname=queen"
}

private_cluster_wanted() {
    [ -z "${QUEEN_DATABASE_URL_FILE:-}" ] &&
        [[ -z ${QUEEN_DATABASE_URL:-} || $QUEEN_DATABASE_URL == "$(private_cluster_url)" ]]
}

# settings_refuse_wrong QUEENCTL DIR: before anything is made in DIR. Prints nothing after a success.
settings_refuse_wrong() {
    local said
    said=$(QUEEN_RUN_DIR=$2 "$1" check 2>&1) && return
    echo "$said" >&2
    die "a setting is wrong"
}

# settings_check QUEENCTL [OPTION]: refuses wrong settings, warns about others, prints the database.
settings_check() {
    if private_cluster_wanted && [ ! -e "$RUN/postgres/data/PG_VERSION" ]; then
        as_user "$1" check --new-cluster "${@:2}"
    else
        as_user "$1" check "${@:2}"
    fi
}
