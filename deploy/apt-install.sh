# apt-install.sh: installs Debian packages for their programs only; sourced, not run (bash, root).
# shellcheck shell=bash

# apt_step TITLE ARGUMENT...: runs apt-get behind one progress line that gains a dot for every ten
# lines of its output. The output itself is shown after a failure, or with V=1.
apt_step() {
    local title=$1 line lines=()
    shift
    if [ "${V:-}" = 1 ]; then
        apt-get -y -q --no-install-recommends "$@"
        return
    fi
    printf '  %s ' "$title"
    while IFS= read -r line; do
        lines+=("$line")
        [ $((${#lines[@]} % 10)) -ne 0 ] || printf .
    done < <(apt-get -y -q --no-install-recommends "$@" 2>&1)
    echo
    wait $! && return 0
    printf '%s\n' "${lines[@]}" >&2
    return 1
}

# apt_install_stopped PACKAGE...: installs the packages without starting their services.
apt_install_stopped() {
    command -v apt-get >/dev/null || {
        echo "Missing: $*; there is no apt-get to install them with" >&2
        return 1
    }
    echo "installing: $*"
    # invoke-rc.d asks this program before it starts a service (101 = no). An existing one stays.
    local policy=/usr/sbin/policy-rc.d
    if [ ! -e $policy ]; then
        printf '#!/bin/sh\nexit 101\n' >$policy
        chmod 0755 $policy
        trap 'rm -f /usr/sbin/policy-rc.d' EXIT
    fi
    export DEBIAN_FRONTEND=noninteractive
    # The package lists of a fresh machine are empty, those of an old one point to files that are gone.
    apt_step 'downloading packages' install --download-only "$@" 2>/dev/null || {
        apt_step 'updating the package lists' update &&
            apt_step 'downloading packages' install --download-only "$@"
    } || return 1
    apt_step 'unpacking and configuring packages' install "$@" || return 1
    # Not to be started at the next boot either: a package's service has the package's name,
    # except nginx-light's, php-fpm's and etcd-server's.
    command -v systemctl >/dev/null || return 0
    local package
    for package in "$@"; do
        case $package in
        nginx-light) systemctl -q disable nginx || true ;;
        php-fpm) systemctl -q disable "$(basename /lib/systemd/system/php*-fpm.service)" || true ;;
        etcd-server) systemctl -q disable etcd || true ;;
        patroni | pgbouncer | postgresql | prometheus | *-server) systemctl -q disable "$package" || true ;;
        esac
    done
}
