#!/bin/sh
# isolated.sh COMMAND...: runs the command in a new network namespace that has only loopback.
# A plain user keeps the same uid there, and gives up the user namespace's capabilities before the command starts.
set -eu
as_user=
[ "$(id -u)" -eq 0 ] || as_user='--map-current-user --keep-caps'
# shellcheck disable=SC2086
unshare --net $as_user true || {
    echo 'The SQS clients run only in a network namespace. Run this as root, or allow user namespaces.' >&2
    exit 1
}
# shellcheck disable=SC2086,SC2016
exec unshare --net $as_user sh -ec 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up; exec setpriv --inh-caps=-all --ambient-caps=-all "$@"' sh "$@"
