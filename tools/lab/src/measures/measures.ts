import { cpus } from 'node:os';
import { connectEngine } from '@rollcall/engine';
import { WORKSPACE } from '../places.ts';
import { type Comparison, compare } from './comparison.ts';
import { type ImageFigures, measureImages } from './images.ts';
import { measureOneSeed, measureSingleEvents, type OneSeed, type SingleEvents } from './naive.ts';

/** All figures of the report, and what they were measured on. */
export interface Figures {
  /** An ISO 8601 date, such as 2026-01-31. */
  readonly day: string;
  readonly cores: number;
  readonly engine: string;
  readonly oneSeed: OneSeed;
  readonly singleEvents: SingleEvents;
  readonly comparison: Comparison;
  readonly images: ImageFigures;
}

export async function measure(log: (line: string) => void): Promise<Figures> {
  const { docker } = await connectEngine({ workspace: WORKSPACE });
  const { Version } = await docker.version();
  log('Measurements');
  log('  an agent whose only seed is down');
  const oneSeed = await measureOneSeed();
  log('  a configuration made from single events');
  const singleEvents = await measureSingleEvents();
  return {
    day: new Date().toISOString().slice(0, 10),
    cores: cpus().length,
    engine: `Docker ${Version}`,
    oneSeed,
    singleEvents,
    comparison: await compare(log),
    images: await measureImages(log),
  };
}
