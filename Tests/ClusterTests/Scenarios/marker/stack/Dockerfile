FROM busybox:latest
ARG TOKEN
ENV BAKED=$TOKEN
RUN --mount=type=secret,id=npmrc test -s /run/secrets/npmrc
COPY . /app
COPY named.txt /
