# shellcheck shell=bash
# The drain before a stop. Sourced after place.sh. app/base/run_file.h describes the files.

# A request that arrives just as a socket closes has an unknown outcome, so the balancer must have
# turned away by then. The workers notice within a second. The balancer then needs up to two more to
# return to a host that was restarted just before. False if no balancer uses this host.
leave_balancer() {
    [ -e "$RUN/balanced" ] && as_user touch "$RUN/draining" && sleep 3
}
