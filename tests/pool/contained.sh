#!/bin/sh
# contained.sh [NAME=VALUE...] COMMAND...: runs a target's command under contain.c, from the top of the checkout.
# Its servers are of the major version QUEEN_TEST_POSTGRES, if that is set.
set -eu
MAKEFLAGS='' make -s -f tests/pool/pool.mk
if [ -n "${QUEEN_TEST_POSTGRES:-}" ]; then
    QUEEN_POSTGRES_BIN=$(tests/versions/install.sh "$QUEEN_TEST_POSTGRES")
    # Last, because the directory may hold other programs too. A backup looks there for the server's own tools.
    export QUEEN_POSTGRES_BIN PG_BINDIR="$QUEEN_POSTGRES_BIN" PATH="$PATH:$QUEEN_POSTGRES_BIN"
    echo "the servers are $("$QUEEN_POSTGRES_BIN/postgres" --version)"
fi
exec build/contain env "$@" 3>&-
