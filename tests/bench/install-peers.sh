#!/bin/bash
# install-peers.sh: the brokers that the benchmark compares with, without starting their
# services. For measuring only: nothing of the product needs them.
#
# RabbitMQ and Valkey come from conda-forge into the build directory, which needs micromamba.
# ElasticMQ comes from Maven Central into the build directory, and is left out without Maven.
# NATS is Debian's package, which needs root. Nothing missing: says nothing, changes nothing.
set -euo pipefail

checkout=$(cd "$(dirname "$0")/../.." && pwd)
prefix=$(realpath -m "${QUEEN_BUILD_DIR:-$checkout/build}/bench-peers")

if [ ! -d "$prefix-java" ]; then
    if command -v mvn >/dev/null; then
        mvn -q -B -f "$checkout/tests/bench/peers/pom.xml" dependency:copy-dependencies \
            -DincludeScope=runtime -DoutputDirectory="$prefix-java.new"
        mv "$prefix-java.new" "$prefix-java"
    else
        echo "install-peers.sh: ElasticMQ is left out, because Maven is not installed" >&2
    fi
fi

if [ ! -x "$prefix/bin/rabbitmq-server" ] || [ ! -x "$prefix/bin/valkey-server" ]; then
    command -v micromamba >/dev/null || {
        echo "install-peers.sh: install micromamba, which fetches RabbitMQ and Valkey" >&2
        exit 1
    }
    micromamba create -q -y -p "$prefix" --override-channels -c conda-forge rabbitmq-server=4.2 valkey-server=9
    find "$prefix" -type f -name '*.d' -delete # Erlang's DTrace examples, which make would read as dependency files
fi

[ ! -x /usr/sbin/nats-server ] || exit 0
[ "$(id -u)" -eq 0 ] || {
    echo "install-peers.sh: run it as root to install nats-server" >&2
    exit 1
}
# shellcheck source=deploy/apt-install.sh
. "$checkout/deploy/apt-install.sh"
apt_install_stopped nats-server
