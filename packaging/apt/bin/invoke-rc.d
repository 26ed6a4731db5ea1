#!/bin/sh
# Maintainer scripts start, stop and restart services with this command, so it does nothing.
