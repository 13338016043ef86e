#ifndef PLAIN_H
#define PLAIN_H

/*
 * If the configuration is certainly valid, calls `start` for each service that may start before the handler
 * has read it. `file` lists those services; packages/handler/src/plain.ts describes its format.
 */
void each_service_at_once(const char *file, void (*start)(const char *service));

#endif
