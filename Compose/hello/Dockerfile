FROM busybox:latest
COPY www /app
USER 65534
# httpd ignores SIGTERM as process 1. It has no request left when the signal comes, because swarmd drains it first.
STOPSIGNAL SIGKILL
CMD ["httpd", "-f", "-p", "8080", "-h", "/app"]
