#!/usr/bin/env python3
"""Wrong: the worker leads until etcd tells it that its lease has ended. One that is cut off is never told."""
import time

import election


def lead(lease: str, _renewed: float) -> None:
    print("leading", flush=True)
    while election.renew(lease) is not False:
        time.sleep(election.PAUSE_SECONDS)
    print("following", flush=True)


election.main(lead)
