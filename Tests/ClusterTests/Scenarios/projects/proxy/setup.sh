#!/bin/sh -e
touch acme.json
chmod 600 acme.json
