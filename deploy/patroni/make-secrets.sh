#!/bin/bash
# make-secrets.sh DIRECTORY: makes that directory, with the secrets that all nodes of a cluster share.
#
#   etcd.crt, etcd.key   for the addresses of ETCD_INITIAL_CLUSTER in node.env
#   node.env             a copy of the one beside this script, with random passwords
set -euo pipefail
[[ $# -eq 1 && $1 == [!-]* ]] || { sed -n '2,/^set /s/^# \{0,1\}//p' "$0" >&2 && exit 2; }
template=$(dirname "$0")/node.env

# Prints the cluster's hosts as the names of a certificate: IP:10.0.0.1,DNS:db2.example.com
certificate_names() {
    grep '^ETCD_INITIAL_CLUSTER=' "$template" | grep -oP 'https://\[?\K[^,\]]+(?=\]?:\d)' |
        sed -E 's/^([0-9.]+|.*:.*)$/IP:&/; t; s/^/DNS:/' | paste -sd,
}

names=$(certificate_names)
umask 077
mkdir "$1" # fails if it exists, because a running cluster may have those secrets

# The certificate signs itself, so it is also the only one that the nodes trust. Its expiry would stop the cluster.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 36500 -subj /CN=queen-etcd \
    -addext "subjectAltName=$names" -addext keyUsage=digitalSignature,keyCertSign \
    -keyout "$1/etcd.key" -out "$1/etcd.crt"

cp "$template" "$1/node.env"
for account in RESTAPI SUPERUSER REPLICATION; do
    password=$(openssl rand -hex 32)
    echo "PATRONI_${account}_PASSWORD=$password" >>"$1/node.env"
done
