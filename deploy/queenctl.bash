# Bash completion for queenctl. Commands and options come from the program's own help.

_queenctl() {
    local program=${1/#\~/$HOME} current=$2 previous=$3 command=${COMP_WORDS[1]} words=
    if ((COMP_CWORD == 1)); then
        words="$("$program" --help | sed -n 's/^  \([a-z][a-z-]*\).*/\1/p') --help --version"
    elif [[ $current == -* ]]; then
        words=$("$program" "$command" --help 2>/dev/null | grep -o -e '--[a-z][a-z-]*' | sort -u)
    else
        case "$command $previous" in
        'dlq dlq') words='list reasons replay purge add' ;;
        'schedule schedule') words='list show set delete pause resume run' ;;
        'jobs jobs') words='list show run move cancel' ;;
        'jobs --state') words='scheduled ready running retrying completed dead cancelled held' ;;
        'push --after') words='completed ended' ;;
        'push --flow' | 'push --concurrency' | 'push --cooldown') ;;
        'dlq --by') words='cause reason' ;;
        'timers timers') words='list show cancel' ;;
        'tenant tenant') words='list delete id' ;;
        'seek --to') words='start end' ;;
        *' --sort') words='name pending' ;;
        *' --role') words='operator admin read-write read-only write-only' ;;
        *' --cacert' | *' --secret-file' | 'push '* | 'apply '* | 'exec '* | 'pg '*) compopt -o default ;;
        esac
    fi
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}

complete -F _queenctl queenctl
