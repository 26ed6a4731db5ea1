#!/bin/sh
# Registers a new init script as disabled. Links for the script's own runlevels replace those of ../disable-services.
if [ "$2" = defaults ]; then
    sed -n "\\|/K01$1\$|s/^[^ ]* //p" "$QUORATE_MARKS" | xargs -d '\n' rm -f
    set -- "$1" defaults-disabled
fi
exec /usr/sbin/update-rc.d "$@"
