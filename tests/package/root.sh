# root.sh: makes minimal Debian roots and runs commands in them; sourced, not run (bash, root).
# shellcheck shell=bash

# in_root ROOT COMMAND...: runs the command with an empty environment, as on a machine of its own. The mounts are
# private to it, so removing ROOT never reaches through one, and they and all its processes end with it.
in_root() {
    # shellcheck disable=SC2016
    unshare --mount --propagation private --ipc --pid --fork --kill-child sh -ec '
        mount --bind "$0" "$0"
        mount -t proc proc "$0/proc"
        mount -t sysfs -o ro sysfs "$0/sys"
        mount -t devpts -o newinstance,ptmxmode=666 devpts "$0/dev/pts"
        mount -t tmpfs tmpfs "$0/dev/shm"
        # The shell stays as process 1 and collects the orphans, which would otherwise look alive.
        # A caller in the background ignores SIGINT, which the command must not inherit.
        chroot "$0" env -i --default-signal PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin \
            HOME=/root DEBIAN_FRONTEND=noninteractive \
            http_proxy="${http_proxy:-}" https_proxy="${https_proxy:-}" no_proxy="${no_proxy:-}" "$@"
        exit' "$@"
}

# bootstrap_root SUITE ROOT: only the essential packages and apt, from the mirror that this machine uses.
bootstrap_root() {
    local mirror security
    # shellcheck disable=SC2016
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)
    unshare --mount --propagation private debootstrap --variant=minbase "$1" "$2" \
        "${mirror:?apt knows no Debian mirror: run apt-get update}" || return
    # As on an installed system. Debian 12 has clang-22 only there.
    # shellcheck disable=SC2016
    security=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian-Security' | sed -n 1p)
    [ -z "$security" ] || echo "deb $security $1-security main" >>"$2/etc/apt/sources.list"
    cp /etc/hosts "$2/etc/hosts"
    apt-config dump | grep -E '^Acquire::(Check-|https?::Proxy)' >"$2/etc/apt/apt.conf.d/90host" || true
    echo force-unsafe-io >"$2/etc/dpkg/dpkg.cfg.d/test"
}
