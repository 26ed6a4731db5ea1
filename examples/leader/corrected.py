#!/usr/bin/env python3
"""Right: the worker yields by its own clock, before a lease that it could not renew may have ended."""
import time

import election

# One more renewal and one more pause have to fit into the rest of the lease.
SAFE_SECONDS = election.TTL_SECONDS - 2 * election.TIMEOUT_SECONDS - election.PAUSE_SECONDS


def lead(lease: str, renewed: float) -> None:
    if time.monotonic() > renewed + SAFE_SECONDS:
        return
    print("leading", flush=True)
    while time.monotonic() < renewed + SAFE_SECONDS:
        asked = time.monotonic()  # the lease counts from the request, not from the answer
        exists = election.renew(lease)
        if exists is False:
            break
        if exists:
            renewed = asked
            time.sleep(election.PAUSE_SECONDS)
    print("following", flush=True)


election.main(lead)
