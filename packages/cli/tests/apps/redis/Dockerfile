FROM rollcall/debian:trixie
RUN apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends redis-server
VOLUME /data/
WORKDIR /data
EXPOSE 6379
CMD ["redis-server", "--protected-mode", "no"]
