# shellcheck shell=bash
# queen upgrade. Sourced by queen.sh, whose functions it uses.
#
# Nothing is stopped until the settings are checked and the database is migrated, because a start needs both.
# shellcheck disable=SC2154 # here, place, programs and starter

KEPT_RUNNING='Queen was not restarted, and its old programs keep running. Correct the error above, and then run queen upgrade'
MIGRATION_FAILED=4 # the exit code for the package's postinst, which then fails

# migration_failed OUTPUT. A restricted role is expected to fail: its owner needs the installed package to migrate.
migration_failed() {
    [[ -n ${DPKG_MAINTSCRIPT_PACKAGE:-} && $1 != *'queenctl migrate as its owner'* ]] || die "$KEPT_RUNNING"
    echo "$KEPT_RUNNING" >&2
    exit $MIGRATION_FAILED
}

# Shows each line at once, because a migration may wait for a long time.
migrate() {
    local said
    { said=$("$here/queenctl" migrate --allow-newer 2>&1 >&3 | while IFS= read -r line; do echo "$line" >&2 && echo "$line"; done); } 3>&1 ||
        migration_failed "$said"
}

# False if a restart is needed. The pool runs the steps of a start with the instance's own environment, which this
# command may lack. A step that failed there would fail after a restart too.
reload_programs() {
    local said
    if said=$("$here/queenctl" reload 2>&1); then
        echo "$said"
        return 0
    fi
    echo "$said" >&2
    [[ $said != *'not reloaded: queenctl migrate failed'* ]] || migration_failed "$said"
    [[ $said != *'not reloaded: front-end.sh check failed'* ]] || die "$KEPT_RUNNING"
    return 1
}

# Whether an upgrade has begun to stop the instance, and nobody has started or stopped it since.
restart_is_unfinished() {
    [ -e "$RUN/$RESTART_MARKER" ] && { [ "$starter" = nobody ] || processes_of "$RUN/log/" >/dev/null; }
}

restart_by_script() {
    as_user touch "$RUN/$RESTART_MARKER"
    echo "restarting; if this fails or is interrupted, run queen upgrade again"
    (adopt_address && stop)
    start
}

upgrade() {
    installed || die "upgrade is for an installed Queen: run make reload, or make down and make up"
    place_find "$place" || return 0
    lock
    find_starter
    (advise_nginx_reload) # however the upgrade ends, the files are installed
    if restart_is_unfinished; then
        refuse_other_environment
        restart_by_script
        return
    fi
    if [ "$starter" = nobody ] || reload_programs; then return 0; fi
    echo "Queen needs a restart to finish the upgrade." >&2
    settings_refuse_wrong "$programs/queenctl" "$place"
    [ "$starter" != script ] || refuse_other_environment
    cluster_is_needed || migrate
    refuse_restart
    if [ "$starter" = systemd ]; then
        exec 9>&- # the units wait for the lock
        # A package obeys the administrator's policy-rc.d.
        exec "$([ -n "${DPKG_MAINTSCRIPT_PACKAGE:-}" ] && echo deb-systemd-invoke || echo systemctl)" try-restart queen.target
    fi
    restart_by_script
}
