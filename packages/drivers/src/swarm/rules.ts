import { DUAL_STACK, type MultiHostRules } from '@rollcall/deploy';
import { swarmNameProblem, whyPinned } from './model.ts';
import { SECRET_BYTES } from './mounted-files.ts';

export const swarmRules: MultiHostRules = {
  keyProblems({ bind = '', balancers = 1 }) {
    const unsupported = (why: string) => `is not supported with swarm, because ${why}: remove it`;
    return {
      ...(!['', '0.0.0.0', DUAL_STACK].includes(bind) && {
        bind: unsupported('it publishes ports on all addresses'),
      }),
      ...(balancers !== 1 && { balancers: unsupported('every host has one balancer') }),
    };
  },
  nameProblem: swarmNameProblem,
  secretProblem: (spec, bytes) =>
    whyPinned(spec, []) || (bytes > 0 && bytes < SECRET_BYTES)
      ? undefined
      : 'Swarm needs at least 1 byte and less than 500 KiB',
};
