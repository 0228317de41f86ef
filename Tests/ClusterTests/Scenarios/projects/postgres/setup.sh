#!/bin/sh -e
cp env.example .env
