# shellcheck shell=bash
# The settings as the scripts need them. Sourced after place.sh.

# Kubernetes sets this for a service named queen. The programs ignore it too.
[[ ! ${QUEEN_PORT:-} =~ ^(tcp|udp|sctp):// ]] || unset QUEEN_PORT

# Variables that did not come from the caller's environment.
derived=()

# settings_refuse_writable FILE: the file can set any variable, so it decides what root runs.
settings_refuse_writable() {
    [ "$(id -u)" -eq 0 ] && [ -e "$1" ] || return 0
    local path
    for path in "$1" "$(dirname "$1")"; do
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

# Stops exporting the derived variables. They would override the settings file at a reload.
settings_withhold() {
    local name
    for name in "${derived[@]}"; do
        export -n "${name?}"
    done
}

bundled_nginx_wanted() {
    local value=${QUEEN_NGINX:-true}
    [[ ! ${value,,} =~ ^(false|0|no|off)$ ]]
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
