#!/bin/sh
# write-configuration.sh QUEENCTL: docs/configuration.md on stdout.
set -eu
cat <<'END'
# Configuration

A setting comes from the environment, else from the settings file, else from its default. An empty value counts as unset.
`queenctl config` shows the effective values. [Operations](operations.md#settings) describes how to apply a change.

## The settings file

Each line is `NAME=value`, a `#` comment or blank, in UTF-8. A later line overrides an earlier one.

- Nothing is expanded, so write a command's output, not `$(command)`.
- One pair of quotes is removed. Quoted text that begins with `-----BEGIN` may span lines.
- A `#` after a space starts a comment. In a secret or a database URL it stays part of the value, so put those comments on a line of their own.

A secret's file, such as `JWT_SECRET_FILE`, is used byte for byte, except for the line breaks at its end.

## Checking the settings

`queenctl check` exits with 1 for a setting that would stop a start, and warns of likely mistakes. It does not connect to the database; `queenctl doctor` checks a running instance.

The broker runs as the user `queen`, even if root starts it. So the check also tests whether that user can use your files and directories, unless you add `--values-only`.
To give it access to a secret, run `chgrp queen FILE` and `chmod 640 FILE`.

## All settings

The first two defaults are those of a program that you start by hand. The package and `make up` use a private cluster, and the run directory `/var/lib/queen` or `.run`.

[Operations](operations.md#services) explains the workers, the flusher and the keeper. `make docs` writes this table from `app/base/settings.def`.

END
env -i PATH="$PATH" "$1" config --markdown | sed 's/| `\{2\} |/|  |/'
