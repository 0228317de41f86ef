#!/bin/sh -e
install -m 600 settings.example.ini settings.ini
mkdir uploads
