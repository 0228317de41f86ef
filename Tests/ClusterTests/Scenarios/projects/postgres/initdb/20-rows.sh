#!/bin/sh -e
psql -U postgres -c "insert into notes values ('seeded')"
