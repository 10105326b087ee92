#!/bin/bash
# Tries the package of HEAD in a minimal Debian root without systemd (inside.sh). Needs root.
set -euo pipefail
# shellcheck source=tests/package/prepare.sh
. "$(dirname "$0")/prepare.sh"

copy_base
copy_packages
step lintian lintian --fail-on error "$root/first.deb"
step install in_root "$root" sh -c 'apt-get update && apt-get install -y --no-install-recommends /first.deb'
in_root "$root" unshare --net /tests/inside.sh
