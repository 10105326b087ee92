#!/bin/bash
# front-end.sh write|check|reload: the bundled nginx, configured from the settings in the
# environment. Runs as the instance's user, from the directory of the programs.
#
#   write   writes the configuration into the run directory and tests it
#   check   tests the configuration that write would produce, without touching the one in use
#   reload  after check: puts that configuration to use, if it differs
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin
templates=$(realpath "${0%/*}/nginx")
run=$QUEEN_RUN_DIR
staging=$run/nginx/next
port=${QUEEN_PORT:-6632} bind=${QUEEN_BIND:-127.0.0.1}
certificate=${QUEEN_TLS_CERTIFICATE:-} key=${QUEEN_TLS_KEY:-}
# It has another name in a run directory.
queenctl=${0%/*}/queenctl.program
[ -x "$queenctl" ] || queenctl=${0%/*}/queenctl
# No public DNS serves the names below the last two. The first two spare most requests the template's expression.
LOCAL_NAMES=(127.0.0.1 localhost '*.localhost' '*.internal')
RESERVED_OPEN_FILES=256 # of a worker, beside its clients (app/worker/main.c)
MOST_OPEN_FILES=20000   # of an nginx process, which allocates all its connections at its start
MOST_PROCESSES=64       # of nginx; each holds a descriptor for every other one
MOST_REQUESTS=65535     # the largest limit_conn that nginx accepts
MOST_SPARE=1024         # requests that a full class leaves to the others, and those leave to acks

die() {
    echo "$*" >&2
    exit 1
}

# The caller has run `queenctl check`. This limit is the one of limit_conn.
check_settings() {
    [[ ${QUEEN_FRONT_MAX_REQUESTS:-1} =~ ^[1-9][0-9]{0,6}$ && ${QUEEN_FRONT_MAX_REQUESTS:-1} -le $MOST_REQUESTS ]] ||
        die "QUEEN_FRONT_MAX_REQUESTS=$QUEEN_FRONT_MAX_REQUESTS: a number from 1 to $MOST_REQUESTS is needed"
}

# least NUMBER...: prints the smallest, or 1 if that is more.
least() {
    local number result=$1
    for number; do result=$((number < result ? number : result)); done
    echo $((result < 1 ? 1 : result))
}

# Without queenctl, a CPU quota is not seen.
count_cores() {
    "$queenctl" resources 2>/dev/null | sed -n 's/^cores //p' || nproc
}

# Sets host_names: those that nginx serves besides IP addresses and names without a dot. Empty if it serves all.
find_host_names() {
    local listed=''
    [ ! -x "$queenctl" ] || listed=$("$queenctl" config --host-names)
    host_names=''
    [ "$listed" = '*' ] || host_names=$(printf '%s\n' "${LOCAL_NAMES[@]}" "${listed,,}" | sort -u | xargs)
}

# Sets processes, nofile, connections, kept and requests. Requests at a time are limited to what both
# nginx and the workers have connections for, so that the rest are refused instead of waiting.
size_limits() {
    local cores files workers held each=$((10#${QUEEN_MAX_CONNECTIONS:-16000}))
    cores=$(count_cores)
    files=$(ulimit -Hn)
    [ "$files" != unlimited ] || files=$((1 << 30))
    # The default is that of app/base/sizing.c.
    workers=${QUEEN_WORKERS:-$(least $(((cores + 1) / 2)) $((10#${QUEEN_WORKER_SLOTS:-64} / 2)))}
    held=$(($(least "$each" $((files - RESERVED_OPEN_FILES))) * 10#$workers))
    nofile=$(least "$files" $MOST_OPEN_FILES)
    connections=$((nofile * 9 / 10))
    # Each process keeps idle connections to the workers, which the other processes cannot use.
    processes=$(least "$cores" $MOST_PROCESSES $((held / 8)))
    kept=$(least $(($(least $held $MOST_REQUESTS) / processes / 8 + 1)) $((connections / 18)))
    requests=$(least $((held - kept * processes)) $((connections * processes * 3 / 8)) $MOST_REQUESTS)
}

# After size_limits: sets class and spare, and makes requests the sum of class and twice spare.
share_requests() {
    spare=$(least $((requests / 8)) $MOST_SPARE "${QUEEN_FRONT_MAX_REQUESTS:-$MOST_SPARE}")
    class=$(least "${QUEEN_FRONT_MAX_REQUESTS:-$((requests - 2 * spare))}" $((MOST_REQUESTS - 2 * spare)))
    requests=$((class + 2 * spare))
}

is_on() {
    [[ ${1,,} =~ ^(true|1|yes|on)$ ]]
}

# is_at_least VERSION HAS
is_at_least() {
    printf '%s\n' "$1" "$2" | sort -CV
}

# Prints the program of the running master, which a package may have replaced since. Without one, the installed nginx.
running_nginx() {
    local program
    program=/proc/$(cat "$run/nginx.pid" 2>/dev/null || true)/exe
    if [[ $(readlink "$program") =~ /nginx[^/]*$ ]]; then echo "$program"; else echo nginx; fi
}

# Sets features: the names of the template's optional lines that apply, and ssl: the parameters of listen for TLS.
find_features() {
    local built module
    features=(NONE)
    built=$("$nginx" -V 2>&1)
    for module in proxy uwsgi scgi; do
        [[ $built == *--without-http_${module}_module* ]] || features+=("${module^^}")
    done
    if [ -n "$host_names" ]; then features+=(NAMES); fi
    if [ -n "$certificate" ]; then features+=(TLS); fi
    # nginx 1.25.1 replaced the parameter http2 of listen by a directive.
    ssl=' ssl http2'
    if [[ $certificate && $built =~ /([0-9.]+) ]] && is_at_least 1.25.1 "${BASH_REMATCH[1]}"; then
        features+=(HTTP2) ssl=' ssl'
    fi
    # The forks of nginx have other names, and lack keepalive_min_timeout.
    if [[ $built =~ 'version: nginx/'([0-9.]+) ]] && is_at_least 1.27.4 "${BASH_REMATCH[1]}"; then features+=(SPARE); fi
    if [ "${QUEEN_RATE_LIMIT:-0}" -gt 0 ]; then features+=(RATE); fi
    if is_on "${QUEEN_ACCESS_LOG:-}"; then features+=(ACCESSLOG); else features+=(NOLOG); fi
    if is_on "${QUEEN_SQS:-}"; then features+=(SQS); fi
}

# Prints a replacement for sed that repeats the template's line for each address.
listen_lines() {
    local address addresses separator=''
    IFS=, read -ra addresses <<<"$bind"
    for address in "${addresses[@]}"; do
        [[ $address != *:* ]] || address="[$address]"
        printf '%s\\1%s\\2' "$separator" "$address:$port${certificate:+$ssl}"
        separator='\n'
    done
}

# render DIRECTORY PROGRAM: for the nginx that will read it.
render() {
    local nginx=$2 file checksum=''
    local body=${QUEEN_MAX_BODY_BYTES:-67108864} timeout=$((10#${QUEEN_POP_MAX_TIMEOUT_MS:-300000} / 1000 + 30))
    check_settings
    size_limits
    share_requests
    find_host_names
    find_features
    [ -z "$certificate" ] || checksum=$(cksum <"$certificate")
    mkdir -p "$1/nginx" "$run/log" "$run/nginx/marks"
    sed -e "$(printf 's/^@%s?//;' "${features[@]}")" -e '/^@[A-Z0-9_]*?/d' \
        -e "s|@RUN@|$run|g; s|@PORT@|$port|g; s|@NOFILE@|$nofile|g; s|@CONNECTIONS@|$connections|g" \
        -e "s|@PROCESSES@|$processes|; s|@MAX_BODY@|$body|g; s|@READ_TIMEOUT@|$timeout|g; s|@HOST_NAMES@|$host_names|" \
        -e "s|@UPLOADS@|$((24 * processes))|; s|@CLASS@|$class|; s|@UNSETTLED@|$((class + spare))|; s|@REQUESTS@|$requests|" \
        -e "s|^\(.*\)@LISTEN@@SSL@\(.*\)|$(listen_lines)|; s|@CERTIFICATE@|$certificate|; s|@KEY@|$key|; s|@CHECKSUM@|$checksum|" \
        -e "s|@RATE@|${QUEEN_RATE_LIMIT:-}|; s|@BURST@|${QUEEN_RATE_BURST:-100}|; s|@LOG_FORMAT@|${QUEEN_LOG_FORMAT:-text}|" \
        "$templates/nginx.conf.template" >"$1/nginx.conf"
    # The include files work as they are in any nginx, so their defaults stand in for placeholders.
    for file in "${includes[@]}"; do
        sed -e "s|67108864|$body|; s|the client_max_body_size of nginx|$body bytes|; s|keepalive 64;|keepalive $kept;|" \
            -e "s|/usr/share/queen/nginx|$templates|; s|/run/queen/worker.sock|${QUEEN_SOCKET:-$run/worker.sock}|" \
            "$templates/$file" >"$1/nginx/${file##*/}"
    done
    "$nginx" -t -q -e stderr -p "$run" -c "$1/nginx.conf" || die "nginx refuses $1/nginx.conf"
}

# directives FILE: without comment lines, except the one with the certificate's checksum.
directives() {
    sed '/^ *# Its checksum /b; /^ *\(#\|$\)/d' "$1"
}

# nginx closes idle client connections when it reloads, so it is left alone if no directive changed.
# The note of a change is a file, so that the next reload finishes one that was killed.
# It holds the warning, which depends on the configuration of the processes that retire.
reload() {
    local file names=("${includes[@]##*/}") changed=$staging/changed warning=' (it closes idle keep-alive connections, so a few requests may fail)'
    if grep -qs '^ *keepalive_min_timeout ' "$run/nginx.conf"; then warning=''; fi
    for file in nginx.conf "${names[@]/#/nginx/}"; do
        [ "$(directives "$staging/$file")" = "$(directives "$run/$file" 2>/dev/null)" ] || [ -e "$changed" ] || echo "$warning" >"$changed"
        mv "$staging/$file" "$run/$file"
    done
    if [ -e "$changed" ] && [ -s "$run/nginx.pid" ]; then
        kill -HUP "$(cat "$run/nginx.pid")"
        echo "nginx: new configuration$(cat "$changed")"
    fi
    rm -f "$changed"
}

includes=(queen-http.conf location/{api,dashboard}.conf)
if is_on "${QUEEN_SQS:-}"; then includes+=(location/sqs.conf); fi

case ${1:-} in
write)
    rm -rf "$run/nginx/marks" # what killed workers left
    render "$run" nginx
    ;;
check) render "$staging" "$(running_nginx)" ;;
reload) reload ;;
*) die "usage: $0 write|check|reload" ;;
esac
