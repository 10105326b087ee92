#!/bin/sh
# write-configuration.sh QUEENCTL: docs/configuration.md on stdout.
set -eu
cat <<'END'
# Configuration

A setting comes from the environment, else from the settings file, else from its default. An empty value counts as unset.
`queenctl config` shows the effective values. [Operations](operations.md#settings) describes the file and how to apply a change.

Two defaults depend on how Queen is started:

| Variable | `make run`, `make up` | Installed | A program from `build/bin`, started by hand |
|---|---|---|---|
| `QUEEN_RUN_DIR` | `.run` in the checkout | `/var/lib/queen` | `/run/queen` |
| `QUEEN_DATABASE_URL` | a private cluster | a private cluster | libpq's defaults |

This table is generated (`make docs`) from the table that the programs read, `app/base/settings.def`.

END
env -i PATH="$PATH" "$1" config --markdown
