#!/bin/bash
# service.sh STEP: the steps of the systemd units that depend on the settings. systemd does all the
# supervising; a step either ends or becomes the server that it starts.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=deploy/place.sh
. "$here/place.sh"
# shellcheck source=deploy/settings.sh
. "$here/settings.sh"

export QUEEN_PRIVATE_CLUSTER=true
settings_load "$here/queenctl"
RUN=$QUEEN_RUN_DIR

# A unit may lack the paths and capabilities that another was given, and the database must start even
# when nginx cannot.
check_values() {
    settings_check "$here/queenctl" --values-only
}

migrate() {
    place_make "$(realpath -m -- "$RUN")"
    check_values
    # What an earlier start left can go, unless this is a later attempt and the workers are running.
    if flock -n "$RUN/pool.lock" true; then
        "$here/queenctl" shm-remove --force
        rm -f "$RUN/scale"
    fi
    if private_cluster_wanted; then
        "$here/private-postgres.sh" wait "$RUN" >/dev/null
    fi
    "$here/queenctl" migrate --allow-newer
}

case ${1:-} in
migrate) migrate ;;
wants-postgres) private_cluster_wanted ;;
postgres)
    check_values
    exec "$here/private-postgres.sh" run "$RUN"
    ;;
wants-nginx) bundled_nginx_wanted ;;
nginx-configure)
    check_values >/dev/null
    rm -f "$RUN/nginx.pid"
    "$here/front-end.sh" write
    ;;
nginx) exec nginx -e stderr -p "$RUN" -c "$RUN/nginx.conf" -g 'daemon off;' ;;
nginx-wait) within 30 test -s "$RUN/nginx.pid" ;; # written once it listens
*) die "unknown step '${1:-}'" ;;
esac
