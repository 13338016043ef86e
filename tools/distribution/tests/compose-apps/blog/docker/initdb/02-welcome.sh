#!/bin/sh
mariadb "$MARIADB_DATABASE" --execute "INSERT INTO posts (title) VALUES ('Welcome')"
