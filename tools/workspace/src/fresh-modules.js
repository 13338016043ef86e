import { vi } from 'vitest';

// Vitest's set-up before each file of unit tests. The files share a process, but not the state of modules and mocks.
vi.resetModules();
