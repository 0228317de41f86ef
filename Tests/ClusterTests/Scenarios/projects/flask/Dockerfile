FROM python:3-slim
WORKDIR /app
# This stands for a package manager, whose folder the project's mount would hide.
RUN mkdir vendor && echo 'NAME = "vendored"' >vendor/library.py
ENV PYTHONPATH=/app/vendor
