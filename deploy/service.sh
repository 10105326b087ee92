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

# Nothing else of the instance is running, so what an earlier start left can go.
migrate() {
    place_make "$RUN"
    settings_check "$here/queenctl"
    if private_cluster_wanted; then
        "$here/private-postgres.sh" wait "$RUN" >/dev/null
    fi
    "$here/queenctl" migrate --allow-newer
    "$here/queenctl" shm-remove --force
    rm -f "$RUN/scale"
}

case ${1:-} in
migrate) migrate ;;
wants-postgres) private_cluster_wanted ;;
postgres)
    settings_check "$here/queenctl"
    exec "$here/private-postgres.sh" run "$RUN"
    ;;
wants-nginx) bundled_nginx_wanted ;;
nginx-configure)
    rm -f "$RUN/nginx.pid"
    "$here/front-end.sh" write
    ;;
nginx) exec nginx -e stderr -p "$RUN" -c "$RUN/nginx.conf" -g 'daemon off;' ;;
nginx-wait) within 30 test -s "$RUN/nginx.pid" ;; # written once it listens
*) die "unknown step '${1:-}'" ;;
esac
