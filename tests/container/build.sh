#!/bin/bash
# build.sh SUITE CFLAGS: builds the images localhost/queen and localhost/queen-standalone without a registry or an engine, as root.
# The base is a minimal Debian SUITE from mmdebstrap. It and the layers stay in Buildah's storage,
# which CONTAINERS_STORAGE_CONF names. localhost/queen-standalone-old has Debian 12's PostgreSQL 15.
set -euo pipefail
cd "${0%/*}/../.."
suite=$1 cflags=$2
cache=${CONTAINERS_STORAGE_CONF%/*}

mkdir -p "$cache"
cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "${STORAGE_DRIVER:-overlay}"
graphroot = "$cache/storage"
runroot = "$cache/run"
END

make_base() {
    local base=$1 container
    if [ ! -e "$cache/$suite.tar" ]; then
        mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io --dpkgopt='path-exclude=/usr/share/'{man,doc,locale}'/*' \
            "$suite" "$cache/partial.tar"
        mv "$cache/partial.tar" "$cache/$suite.tar"
    fi
    container=$(buildah from scratch)
    buildah add --quiet "$container" "$cache/$suite.tar" /
    buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
    buildah commit --quiet --rm "$container" "$base"
}

# The OCI format has no health checks.
build() {
    local base=localhost/debian:$suite
    buildah inspect --type image "$base" >/dev/null 2>&1 || make_base "$base"
    buildah bud --pull-never --isolation chroot --layers --format docker --build-arg BASE="$base" --build-arg CFLAGS="$cflags" \
        --file deploy/container/Containerfile "$@" .
}

build --target standalone --tag localhost/queen-standalone
build --tag localhost/queen
suite=bookworm cflags=-O0 build --target standalone --tag localhost/queen-standalone-old
