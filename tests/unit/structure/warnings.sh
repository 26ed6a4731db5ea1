#!/bin/sh
# Fails if the rule member/warning names a warning that the server does not have: the judge would
# ignore a warning whose text has changed.
#
# usage: warnings.sh SOURCE
set -eu
cd "$1"
texts=$(sed -n 's/^    {\("[^"]*\)".*/\1/p' sim/systems/quorated/check/warnings.c)
[ -n "$texts" ] || { echo "sim/systems/quorated/check/warnings.c has no table of warnings"; exit 1; }
echo "$texts" | while read -r text; do
    grep -rqF "$text" core || { echo "no warning in core begins with $text\""; exit 1; }
done
