name: static-example

services:
  web:
    build: .
    x-rollcall:
      port: 8080
      route: /
