#!/bin/sh
# write-configuration.sh QUEENCTL: docs/configuration.md on stdout.
set -eu
cat <<'END'
# Configuration

A setting comes from the environment, else from the settings file, else from its default. An empty value counts as unset.
`queenctl config` shows the effective values. [Operations](operations.md#settings) describes how to apply a change.

## The settings file

The file is UTF-8, with or without a byte order mark, and may have any line endings. UTF-16 is refused. Each line is `NAME=value`, a `#` comment or blank.

| Line | Value |
|---|---|
| `QUEEN_PORT=7000 # public` | `7000`. A `#` after a space or tab starts a comment. |
| `JWT_ISSUER=a#b` | `a#b` |
| `export JWT_ISSUER="a # b" # note` | `a # b`. One pair of quotes is removed. |
| `JWT_SECRET=abc #def` | `abc #def`, with a warning. Quote the value, or move the comment to a line of its own. |
| `JWT_SECRET= # generate one` | Empty, with a warning. For `QUEEN_ENCRYPTION_KEY` this is an error. |
| `JWT_SECRET=$(openssl rand -hex 32)` | That very text, with a warning. Nothing is expanded. |
| `JWT_SKIP_PATHS=` | Empty, which clears an earlier line. The default applies. |

An unquoted ` #` stays in `JWT_SECRET`, the encryption keys, `QUEEN_DATABASE_URL` and names that end in `PASSWORD`, `SECRET` or `DATABASE_URL`.
It also stays in a `*_DIR` or `*_FILE` path if a path with that whole name exists. Quoted text that begins with `-----BEGIN` may span lines.

A secret's file, such as `JWT_SECRET_FILE`, is used byte for byte, except for the line breaks at its end. A byte order mark, quotes,
surrounding white space, a second line, `$(...)` or an invisible character causes a warning.

The `QUEEN_PORT=tcp://...` and other variables that Kubernetes sets for its services are ignored.

## Checking the settings

`queenctl check` exits with 1 for a setting that would stop a start. `make up`, `queen up` and a reload run it first.

| It checks | For |
|---|---|
| Values | Numbers, flags, the port, the number of workers, the log settings, the form of the database URL, and keys |
| The host, unless `--values-only` is given | The address, a port that needs root, the certificate and its key, secret files, the log file, the socket and its group, and the run and spool directories |

The broker runs as an ordinary user, normally `queen`, even if root starts it. So when root runs the check, it tests whether that user can use your files and directories.
For example, a secret that only root can read is reported as `as user queen: JWT_SECRET_FILE="/etc/queen/jwt": Permission denied`.
Give the user access, here with `chgrp queen /etc/queen/jwt` and `chmod 640 /etc/queen/jwt`.

| The check finds | Installed package | Checkout |
|---|---|---|
| A TLS certificate or key that the user cannot read | Error | Error |
| Another file or directory that only root can use | Error | Warning |
| A `QUEEN_RUN_DIR` that holds unrelated files | Error | Warning |

Fix these warnings too, because `make up` stops at them. They are harmless only if you start the programs by hand as root.
The systemd units run the check with `--values-only`, which skips these tests.

It does not connect to the database, test whether the port is free, or look at the limit of open files. See `queenctl doctor` for a running instance.

## All settings

Two defaults depend on how Queen is started:

| Variable | `make run`, `make up` | Installed | A program from `build/bin`, started by hand |
|---|---|---|---|
| `QUEEN_RUN_DIR` | `.run` in the checkout | `/var/lib/queen` | `/run/queen` |
| `QUEEN_DATABASE_URL` | a private cluster | a private cluster | libpq's defaults |

[Operations](operations.md#services) explains the workers, the flusher and the keeper. `make docs` writes this table from `app/base/settings.def`.

END
env -i PATH="$PATH" "$1" config --markdown | sed 's/| `\{2\} |/|  |/'
