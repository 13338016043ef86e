name: static-example

services:
  web:
    build: .
    x-rollcall:
      route: /
