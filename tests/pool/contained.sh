#!/bin/sh
# contained.sh [NAME=VALUE...] COMMAND...: runs a target's command under contain.c, from the top of the checkout.
set -eu
MAKEFLAGS='' make -s -f tests/pool/pool.mk
exec build/contain env "$@" 3>&-
