#!/bin/sh
mariadb -u"$MARIADB_USER" -p"$MARIADB_PASSWORD" "$MARIADB_DATABASE" --execute "INSERT INTO posts (title) VALUES ('Welcome')"
