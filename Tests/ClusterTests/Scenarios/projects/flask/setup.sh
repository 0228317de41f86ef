#!/bin/sh -e
cp config.example.json config.json
