#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
echo "Hello, ${HTTP_X_FORWARDED_FOR:-$REMOTE_ADDR}"
