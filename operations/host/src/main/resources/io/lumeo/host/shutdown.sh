#!/bin/sh
# The stop command of the units lumeo-unmount-*. The first of them does the work, and the others need not start Java.
test -e "${0%/*}/released" || exec "$LAUNCHER" service shutdown
