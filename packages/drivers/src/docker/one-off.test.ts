import {
  createOneOff,
  type DriverContext,
  type ExecOptions,
  requireData,
  type TemplateContainer,
} from '@rollcall/deploy';
import { expect, test, vi } from 'vitest';
import { startOneOff } from './one-off.ts';

vi.mock('@rollcall/deploy', async (original) => ({
  ...(await original()),
  createOneOff: vi.fn(),
  requireData: vi.fn(),
}));

test('creates no container for a service that has lost its data', async () => {
  vi.mocked(requireData).mockRejectedValue(new Error('lost'));
  const template = { service: 'db', spec: { image: 'postgres', env: {} } } as TemplateContainer;
  const context = { name: 'shop', containers: [], all: [] } as unknown as DriverContext;
  await expect(startOneOff(template, {} as ExecOptions, context)).rejects.toThrow('lost');
  expect(requireData).toHaveBeenCalledWith([{ ...template, count: 1 }], {}, context);
  expect(createOneOff).not.toHaveBeenCalled();
});
