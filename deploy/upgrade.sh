# shellcheck shell=bash
# queen upgrade, and the restart of make reload. Sourced by queen.sh, whose functions it uses.
#
# Nothing is stopped until the settings are checked, and the database is migrated or only this host prevents that.
# shellcheck disable=SC2154 # here, place, programs and starter

upgrade_command='make reload'
! installed || upgrade_command='queen upgrade'

# How the two refusals of app/ctl/migrate_hosts.c begin.
ONE_OLD_HOST='one host is connected that is too old'
OLD_HOSTS='hosts are connected that are too old'

KEPT_RUNNING="Queen was not restarted, and its old programs keep running. Correct the error above, and then run $upgrade_command"
MIGRATION_FAILED=4 # the exit code for the package's postinst, which then fails

fail_installation() {
    [ -n "${DPKG_MAINTSCRIPT_PACKAGE:-}" ] || die "$1"
    echo "$1" >&2
    exit $MIGRATION_FAILED
}

refuse_beside_old_hosts() {
    local stop="$command down" start="$command up"
    [ "$starter" != systemd ] || stop='systemctl stop queen.target' start='systemctl start queen.target'
    die "Queen was not restarted, because other hosts may need the old schema. Its old programs keep running." \
        "Put the new release on every host. Then stop Queen on all of them ($stop), and only then start it on each ($start)"
}

# migration_failed OUTPUT. Returns only if this host alone must stop for the migration.
# A restricted role is expected to fail: its owner needs the installed package to migrate.
migration_failed() {
    [[ $1 != *"$OLD_HOSTS"* ]] || refuse_beside_old_hosts
    [[ $1 != *"$ONE_OLD_HOST"* ]] || return 0
    [[ $1 != *'queenctl migrate as its owner'* ]] || die "$KEPT_RUNNING"
    fail_installation "$KEPT_RUNNING"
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
    [[ ! $said =~ 'not reloaded: '(queenctl|front-end.sh)' check failed' ]] || die "$KEPT_RUNNING"
    return 1
}

# Whether an upgrade has begun to stop the instance, and nobody has started or stopped it since.
restart_is_unfinished() {
    [ -e "$RUN/$RESTART_MARKER" ] && { [ "$starter" = nobody ] || processes_of "$RUN/log/" >/dev/null; }
}

# For a checkout, before its programs are replaced: the new build checks the settings as the pool has them, and the queues.
check_with_new_build() {
    local said code=0
    put_program queenctl.next <"$programs/queenctl"
    # shellcheck disable=SC2016
    said=$(as_user env -i PATH="$PATH" HOME="${HOME:-}" \
        bash -c '. "$0/environment" && "$0/bin/queenctl.next" check && "$0/bin/queenctl.next" migrate --check' "$RUN" 2>&1) || code=$?
    remove "$RUN/bin/queenctl.next"
    [ $code -ne 0 ] || return 0
    echo "$said" >&2
    die "nothing was changed. Correct the error above and run $upgrade_command. To change the environment, run make down and make up"
}

# The start gets this command's environment, which may have more settings than the instance had.
restart_by_script() {
    check_settings
    as_user touch "$RUN/$RESTART_MARKER"
    echo "restarting; if this fails or is interrupted, run $(installed && echo queen upgrade again || echo make up)"
    (adopt_address && stop)
    start
}

# The target starts even if the migration fails.
restart_by_systemd() {
    exec 9>&- # the units wait for the lock
    # A package obeys the administrator's policy-rc.d.
    "$([ -n "${DPKG_MAINTSCRIPT_PACKAGE:-}" ] && echo deb-systemd-invoke || echo systemctl)" try-restart queen.target
    within 120 units_are_settled || true
    systemctl is-active --quiet queen-migrate.service ||
        fail_installation "Queen has restarted, but is unhealthy until its migration succeeds: see journalctl -u queen-migrate"
}

shared_memory_has_changed() {
    [[ $(instance_queenctl status --upgrade 2>&1) == *'needs a restart'* ]]
}

# For a checkout. The pool has checked the settings before its migration is refused.
reload_or_restart() {
    local said
    if said=$(instance_queenctl reload 2>&1); then
        echo "$said"
        return 0
    fi
    echo "$said" >&2
    find_starter
    if [[ $said == *"$ONE_OLD_HOST"* || $said == *"$OLD_HOSTS"* ]]; then
        migration_failed "$said"
    elif [[ $said != *'the new workers did not start'* ]] || ! shared_memory_has_changed; then
        exit 1
    fi
    refuse_restart
    refuse_other_environment
    restart_by_script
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
    if [ "$starter" = nobody ]; then
        settings_refuse_wrong "$programs/queenctl" "$place"
        return
    fi
    ! reload_programs || return 0
    echo "Queen needs a restart to finish the upgrade." >&2
    settings_refuse_wrong "$programs/queenctl" "$place"
    [ "$starter" != script ] || refuse_other_environment
    cluster_is_needed || migrate
    refuse_restart
    if [ "$starter" = systemd ]; then restart_by_systemd; else restart_by_script; fi
}
