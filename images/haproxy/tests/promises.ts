import type { Promises } from '../../base/tests/promised.ts';

export default {
  atMostMb: 225,
  services: ['haproxy'],
  onDemand: ['nginx'],
  // HAProxy's master logs its exit as a warning. It logs an alert if the worker needed SIGTERM, which happens
  // with idle clients or right after startup.
  expectedWarnings:
    /^haproxy: \[(WARNING|ALERT)\] +\(\d+\) : (Exiting Master process|Proxy [\w:-]+ stopped|Current worker \(\d+\) exited with code (0|143) |All workers exited)/,
} satisfies Promises;
