FROM python:3.13-slim
COPY --from=aquasec/trivy:0.70.0 /usr/local/bin/trivy /usr/local/bin/
# A new volume gets this folder's owner.
RUN mkdir /data && chown 65534:65534 /data
COPY src /scanner
WORKDIR /scanner
ENV HOME=/tmp PYTHONUNBUFFERED=1 TRIVY_DISABLE_TELEMETRY=true TRIVY_SKIP_VERSION_CHECK=true
USER 65534:65534
