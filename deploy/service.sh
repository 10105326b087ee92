#!/bin/bash
# service.sh STEP: the steps of the systemd units that depend on the settings. systemd does all the
# supervising; a step either ends or becomes the server that it starts. reload, leave and work-url run as root.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=deploy/place.sh
. "$here/place.sh"
# shellcheck source=deploy/settings.sh
. "$here/settings.sh"
# shellcheck source=deploy/drain.sh
. "$here/drain.sh"

# systemctl reload queen.target waits for this reload, but takes no notice of its result. Only a cancelled job makes it fail.
reload() {
    "$here/queenctl" reload && exit
    systemctl list-jobs --no-legend queen.target | awk '$3 == "reload" { print $1 }' | xargs -r systemctl cancel
    exit 1
}

# These steps must not depend on a settings file that can be read.
case ${1:-} in
reload) reload ;;
work-url) [ -z "${QUEENCTL_URL:-}" ] || exit 0 ;;
esac

export QUEEN_PRIVATE_CLUSTER=true
settings_refuse_writable "$here/defaults.env"
settings_load "$here/queenctl"
RUN=$QUEEN_RUN_DIR

# A unit may lack the paths and capabilities that another was given, and the database must start even
# when nginx cannot.
check_values() {
    settings_check "$here/queenctl" --values-only
}

# queen backup and queen restore hold this lock while they run the private cluster or replace the data.
await_scripts() {
    [ ! -d "$RUN" ] || flock --shared "$RUN" true
}

migrate() {
    await_scripts
    place_make "$(realpath -m -- "$RUN")"
    check_values
    remove "$RUN/$RESTART_MARKER"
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

# Before nginx and the workers stop, if the whole instance does. systemd closes the socket only after
# the workers have ended, and a request that arrived meanwhile would have an unknown outcome.
leave() {
    if [[ $(systemctl list-jobs --no-legend queen.socket) =~ \ (stop|restart)\  ]] && leave_balancer; then
        rm -f "$(systemctl show --value -p Listen queen.socket | sed -n '1s|^\(/.*\) (Stream)$|\1|p')"
    fi
}

# write_work_url FILE: for queen-work@. An nginx of the user's own may have taken the place of the bundled one.
write_work_url() {
    settings_default_address
    if ! bundled_nginx_wanted; then
        QUEEN_PORT=6632 QUEEN_BIND='' QUEEN_TLS_CERTIFICATE='' QUEEN_NGINX=true
        port_is_used || die "QUEEN_NGINX is off, so name your nginx in this service's file, as in QUEENCTL_URL=http://127.0.0.1/mq"
    fi
    echo "QUEENCTL_URL=$(url)" >"$1"
}

case ${1:-} in
work-url) write_work_url "$2" ;;
migrate) migrate ;;
leave) leave ;;
wants-postgres) private_cluster_wanted ;;
postgres)
    await_scripts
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
