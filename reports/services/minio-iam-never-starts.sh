#!/bin/bash
# Shows that MinIO's IAM never starts after one lost Put, while MinIO says that it is ready. With `control`, nothing is
# lost. With `outage`, nothing is lost either, but MinIO restarts while it cannot reach etcd.
# Usage: minio-iam-never-starts.sh ETCD [control|outage]. It needs minio in the PATH, curl, python3, etcdctl and
# iproute2. It exits with 1 if the bug has shown, with 0 if MinIO works, and with 2 if it could not test that.
here=$(dirname "$(realpath "$0")")
modes='control|outage'
# shellcheck source=reports/clients/outage.sh
. "$here/../clients/outage.sh"

# status PATH [OPTION...]: prints MinIO's HTTP status, which is 000 without a response in 10 s.
status() { curl -s --noproxy '*' -m 10 -o /dev/null -w '%{http_code}' "${@:2}" "http://127.0.0.1:9000$1"; }
signed() { status "$2" -u "$1" --aws-sigv4 aws:amz:us-east-1:s3 -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD'; }
list_users() { signed admin:admin-secret /minio/admin/v3/list-users; }
list_buckets() { signed alice:alice-secret /; }
is_ready() { [ "$(status /minio/health/ready) $(status /minio/health/cluster)" = "200 200" ]; }
# shellcheck disable=SC2317 # await calls it
iam_works() { [ "$(list_buckets)" = 200 ] && [ "$(list_users)" = 200 ]; }

start_minio() {
    HOME=$PWD MINIO_ETCD_ENDPOINTS=http://127.0.0.1:2379 MINIO_ROOT_USER=admin MINIO_ROOT_PASSWORD=admin-secret \
        MINIO_UPDATE=off MINIO_BROWSER=off minio server --address 127.0.0.1:9000 data >minio.log 2>&1 &
    minio=$!
}

start_proxy() {
    python3 "$here/minio-iam-never-starts.py" "$@" >proxy.log 2>&1 &
    proxy=$!
    await 60 grep -qs listening proxy.log || exit 2
}

stop() { kill "$@" && wait "$@"; } 2>/dev/null

minio --version >version || exit 2
head -n 1 version | cut -d ' ' -f 1-3
serve_on 2479
ctl put config/iam/users/alice/identity.json \
    '{"version":1,"credentials":{"accessKey":"alice","secretKey":"alice-secret","status":"on"}}' >/dev/null &&
    ctl put config/iam/policydb/users/alice.json '{"version":1,"policy":"readwrite"}' >/dev/null || exit 2

case $2 in
    control)
        start_proxy
        start_minio
        echo "1. MinIO has started without a fault."
        ;;
    outage)
        start_proxy
        start_minio
        await 60 iam_works || exit 2
        stop "$minio" "$proxy"
        start_minio
        sleep 45
        start_proxy
        echo "1. MinIO worked, was restarted, and could not reach etcd for its first 45 s."
        ;;
    *)
        start_proxy lose
        start_minio
        await 60 grep -q dropped proxy.log || exit 2
        echo "1. MinIO has started, and its Put of config/iam/format.json was lost."
        ;;
esac

await 120 is_ready || exit 2
echo "2. It is ready, and reaches etcd."

if await 60 iam_works; then
    echo "3. Its IAM works: alice can list buckets, and root can list users."
    exit 0
fi
is_ready || exit 2
echo "3. A minute later it is still ready, but alice gets $(list_buckets) for buckets," \
    "and root $(list_users) for users."
grep -o -m 1 'IAM sub-system is partially initialized[^:]*' minio.log

stop "$minio"
start_minio
await 60 iam_works || exit 2
echo "4. After a restart of MinIO, both get 200."
exit 1
