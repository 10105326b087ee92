#!/bin/bash
# boot.sh [CASE...]: boots a Debian root with systemd-nspawn, on a network of its own, and tries the package
# of HEAD there (booted.sh). Needs root.
set -euo pipefail
# shellcheck source=tests/package/prepare.sh
. "$(dirname "$0")/prepare.sh"

# What the package needs is there beforehand, because the booted root reaches no mirror.
PACKAGES=(systemd dbus procps ca-certificates curl libfcgi0ldbl libjs-chart.js libjson-c5 nginx spawn-fcgi)
RELEASE=4f6fa2b3 # 1.2.0, the last release whose upgrade needs a restart

base=$cache/$suite-boot-$(cksum <<<"${PACKAGES[*]}" | cut -d ' ' -f 1)
if [ ! -d "$base" ]; then
    copy_base
    add_packages "${PACKAGES[@]}"
    rm "$root/usr/sbin/policy-rc.d"
    mv -T "$root" "$base"
fi
cp -a "$base" "$root"
copy_packages
cp -r "$checkout/docs" "$root/docs"
if [[ $# -eq 0 || $* == *release* ]]; then
    build_package $RELEASE "$cache/$suite-$RELEASE.deb"
    cp "$cache/$suite-$RELEASE.deb" "$root/release.deb"
    git -C "$checkout" archive --prefix=release/ $RELEASE docs | tar -x -C "$root"
fi

cat >"$root/etc/systemd/system/test.service" <<END
[Unit]
Wants=multi-user.target
After=multi-user.target
SuccessAction=exit
FailureAction=exit

[Service]
Type=exec
ExecStart=/tests/booted.sh $*
RuntimeMaxSec=30min
IgnoreSIGPIPE=no
StandardOutput=tty
END
echo '== boot'
# The first options do without a systemd on this machine. Two such roots would share a control group, so they take turns.
flock --close /run/lock/queen-test-systemd systemd-nspawn --quiet --register=no --keep-unit --directory "$root" --machine "queen-test-$$" --private-network \
    --link-journal=no --console=read-only --boot -- \
    systemd.unit=test.service systemd.mask=console-getty.service systemd.show_status=false systemd.log_target=journal
[ -e "$root/passed" ]
echo 'systemd: all passed'
