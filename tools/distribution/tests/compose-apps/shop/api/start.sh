#!/bin/sh
until python3 -c 'import urllib.request as r; r.urlopen("http://frontend/catalog.txt")' 2> /dev/null; do
  echo 'Waiting for the frontend'
  sleep 1
done
exec gunicorn --bind 0.0.0.0:5000 --bind 0.0.0.0:9464 --threads 4 api:app
