#!/bin/sh -e
# KEYS is the folder that has the site's certificate and its key.
install -m 644 "${KEYS:?}/server.crt" certs
install -m 600 "$KEYS/server.key" certs
