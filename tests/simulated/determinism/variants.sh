#!/usr/bin/env bash
# Checks that builds of one commit with different compilers, optimisations and sanitizers give the same trace
# hashes: for the toy programs with 20 seeds, for the scenarios with 1 seed (QUORATE_ALL: 2, QUORATE_FULL: 5),
# and for one with stock etcd in the simulator. The clang build with sanitizers is the preset `sanitized`, which
# `./dev test hashes` builds. CI takes every third scenario that is not in `similar`. QUORATE_ALL, before a release,
# takes all, and adds two further builds.
#   variants.sh SOURCE BUILD BIN-OF-THE-REFERENCE TOY-OF-THE-REFERENCE STATIC-QUORATE
set -euo pipefail
source=$1 build=$2 bin=$3 toy=$4 static=$5
failed=0 stride=3
seeds=(2) # simulated.campaign.share has seed 1
# These are long, and balancer-lost-packets, automatic-compaction, large-state-restarts, voter-joins-behind and
# torn-tail are of the same kinds.
similar=" balancer-dead-endpoint balancer-isolated-member balancer-paused-server compaction-under-load
    large-reads-and-deletions learner-joins-behind followers-come-and-go power-off-at-each-disk-request "
# CI runs these too, because few others reach their code.
always='/(nightly|authentication-under-load|transactions-under-fire|discovery)[.]yaml$'
[ -n "${QUORATE_ALL:-}" ] && seeds=(1 2) stride=1 similar=
[ -n "${QUORATE_FULL:-}" ] && seeds=(1 2 3 4 5)

# Prints a line "SCENARIO SEED HASH" for each case. The run has to pass: a sanitizer reports leaks after the hash.
# shellcheck disable=SC2317 # xargs calls it
hash_of() {
    local runs command=("$1/quorate" run "$2" --seed "$3" "${@:4}")
    runs=$("${command[@]}" --json) &&
        sed -nE 's/.*"scenario":"([^"]*)","seed":([0-9]*).*"trace_hash":"([0-9a-f]+)".*/\1 \2 \3/p' <<<"$runs" |
        grep . && return
    echo "failed, or printed no hash: ${command[*]}" >&2
    return 1
}
export -f hash_of

hashes() {
    local programs=$1 toy_hash=$2 number=0
    "$toy_hash" 1 20 || return
    for scenario in "$source"/scenarios/*.yaml; do
        [[ $similar == *[[:space:]]"$(basename "$scenario" .yaml)"[[:space:]]* ]] && continue
        grep -q '^needs: .*command' "$scenario" && continue # without a command to test, its run is undecided
        [[ $((number++ % stride)) = 0 || $scenario =~ $always ]] || continue
        for seed in "${seeds[@]}"; do
            printf '%s\0' "$programs" "$scenario" "$seed"
        done
    done | xargs -0 -n 3 -P "$(nproc)" bash -c 'hash_of "$@"' hash_of | sort || return
    case $(uname -m) in
        x86_64 | aarch64) hash_of "$programs" "$source/scenarios/two-member-stall.yaml" 1 --on sim:etcd ;;
    esac
}

# compare_hashes NAME BIN TOY
compare_hashes() {
    local name=$1 got
    if ! got=$(hashes "$2" "$3"); then
        echo "$name: a run failed"
        failed=1
    elif [ "$got" = "$expected" ]; then
        echo "$name: the same $(wc -l <<<"$got") hashes"
    else
        echo "$name: other hashes"
        diff <(echo "$expected") <(echo "$got") || true
        failed=1
    fi
}

# variant NAME COMPILER SANITIZE FLAGS
variant() {
    cmake -S "$source" -B "$build/$1" -G Ninja -DCMAKE_C_COMPILER="$2" -DCMAKE_BUILD_TYPE=None \
        -DQUORATE_SANITIZE="$3" -DCMAKE_C_FLAGS="$4" -DQUORATE_VARIANT=ON >/dev/null
    cmake --build "$build/$1" --target toy_hash quorate -- --quiet
    compare_hashes "$1" "$build/$1/bin" "$build/$1/tests/toy_hash"
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
expected=$(hashes "$bin" "$toy")
compare_hashes static "$(dirname "$static")" "$toy"
compare_hashes clang-sanitized "$source/build-sanitized/bin" "$source/build-sanitized/tests/toy_hash"
if [ -n "${QUORATE_ALL:-}" ]; then
    variant clang-O2 clang-22 OFF -O2
    variant gcc-O0-sanitized gcc ON -O0
fi
exit $failed
