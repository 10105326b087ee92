#!/bin/bash
# Runs in the root that run.sh made, with the package installed and a network of its own.
set -euo pipefail
[ -e /first.deb ] || exit 2
trap 'echo "failed in line $LINENO: $BASH_COMMAND" >&2' ERR
set -E
ip link set lo up
# shellcheck source=tests/package/api.sh
. /tests/api.sh

echo '== push, pop and ack on the private cluster, on loopback only'
[ "$(stat -c '%U %G %a' /etc/queen/queen.env)" = 'root queen 640' ]
[ -L /etc/systemd/system/multi-user.target.wants/queen.target ]
echo QUEEN_WORKERS=2 >>/etc/queen/queen.env
queen up
[ "$(ss -Hltn | awk '{ print $4 }')" = 127.0.0.1:6632 ]
push orders
consume orders
push kept
for file in '' dashboard/pages/overview.js dashboard/libraries/chart.js; do
    curl -fsS -o /dev/null "http://127.0.0.1:6632/$file"
done

echo '== an upgrade that would refuse a setting replaces nothing'
echo QUEEN_BIND=0.0.0.0 >>/etc/queen/queen.env
before=$(stat -c %i /usr/lib/queen/queen-worker)
output=$(! dpkg -i /next.deb 2>&1)
[[ $output == *JWT_ENABLED=false*'was not upgraded'* && $(stat -c %i /usr/lib/queen/queen-worker) == "$before" ]]
[[ $(dpkg-query -Wf '${Status} ${Version}' queen) == "install ok installed $(dpkg-deb -f /first.deb Version)" ]]
sed -i '$d' /etc/queen/queen.env

echo '== upgrade under a parked poll'
consume parked &
poll=$!
until [[ $(curl -fsS http://127.0.0.1:6632/metrics/prometheus) == *'queen_parked_long_polls 1'* ]]; do
    kill -0 $poll
    sleep 0.1
done
output=$(dpkg -i /next.deb)
[[ $output == *reloaded* && $output != *'nginx: new configuration'* ]]
push parked
wait $poll
grep -qx QUEEN_WORKERS=2 /etc/queen/queen.env
for program in flusher keeper; do
    [ "/proc/$(cat /var/lib/queen/pid/$program.pid)/exe" -ef /usr/lib/queen/queen-$program ]
done
[ "$(grep -c retiring /var/lib/queen/log/worker.log)" -eq 2 ]

echo '== removal stops it and keeps the data'
dpkg --purge queen
[[ ! -e /usr/lib/queen && ! -e /etc/queen && -z $(ss -Hltn) ]]
dpkg -i /next.deb
echo QUEEN_SQS=true >>/etc/queen/queen.env
queen up
consume kept
sqs_round_trip http://127.0.0.1:6632 bundled-nginx
queen down

echo "== Debian's PostgreSQL and nginx in place of the bundled ones"
service postgresql start
runuser -u postgres -- createuser queen
runuser -u postgres -- createdb --owner queen --encoding UTF8 --template template0 queen
printf '%s\n' QUEEN_DATABASE_URL=postgresql:///queen QUEEN_NGINX=false QUEEN_SOCKET_GROUP=www-data >>/etc/queen/queen.env
chgrp www-data /run/queen
ln -s /usr/share/queen/nginx/queen-http.conf /etc/nginx/conf.d/
cat >/etc/nginx/snippets/queen.conf <<'END'
set $queen_prefix /mq;
location ^~ /mq/api/ { include /usr/share/queen/nginx/location/api.conf; fastcgi_pass queen_workers; }
location ^~ /mq/ { include /usr/share/queen/nginx/location/sqs.conf; fastcgi_pass queen_workers; }
END
sed -i 's|^\tserver_name _;|& include snippets/queen.conf;|' /etc/nginx/sites-available/default
queen up
nginx
api=http://127.0.0.1/mq/api/v1
push external
consume external
sqs_round_trip http://127.0.0.1/mq own-nginx
[ ! -e /var/lib/queen/postgres/data/postmaster.pid ]
queen down
echo 'package: all passed'
