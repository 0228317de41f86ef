#!/usr/bin/env bash
# Runs every example that `swarmctl --help` and its commands show.
