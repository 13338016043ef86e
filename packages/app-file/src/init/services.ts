/**
 * Reads the services of a project, across override files, `include` and `extends`. Unlike `docker compose config`, it
 * knows where each key is written, and works before the variables are set.
 */

import { dirname, posix, resolve } from 'node:path';
import { type BuildFacts, readBuild } from '../dockerfile/build-context.ts';
import { type ComposeService, parseService } from '../file/compose-services.ts';
import type { Substitutes } from '../file/env-files.ts';
import { EXTENSION, extensionOf, runsAsNodes } from '../file/extension.ts';
import { includedProjects, type Layer, serviceLayers, type WrittenFile } from '../file/layers.ts';
import { type PortMapping, readPort } from '../file/port-mapping.ts';
import { isMapping, type Mapping, mappingAt } from '../file/values.ts';
import { interpolate, readEnvFile, UNKNOWN, type Variables } from '../file/variables.ts';
import { readConfiguration } from './configuration.ts';
import { PROXY } from './known.ts';
import { parseSource, readSource, type Source } from './sources.ts';
import { tagAt } from './yaml-text.ts';

export interface Service extends ComposeService {
  readonly name: string;
  readonly layers: readonly Layer[];
  /** The first file that defines it. */
  readonly home: string;
  /** It has no profiles, or an active one. */
  readonly isEnabled: boolean;
  readonly isNode: boolean;
  /** The entries of `ports`. */
  readonly mappings: readonly PortMapping[];
  /** The entries of `expose`. */
  readonly exposed: readonly PortMapping[];
  readonly dockerfile: BuildFacts | undefined;
  /** Its image, or the one that it is built from. */
  readonly baseImage: string;
  /** Its `entrypoint` and `command`; empty if it runs those of its image. */
  readonly commandLine: string;
  readonly mounts: readonly Mounted[];
  /** Those of its Dockerfile, its env files and its `environment`, without the ones that lack a value. */
  readonly variables: Variables;
  /** All text in which it may name the services that it calls. */
  readonly configuration: string;
}

/** An entry of `volumes`. */
interface Mounted {
  /** Empty for an anonymous volume. */
  readonly source: string;
  /** The absolute source of a bind mount. */
  readonly path: string | undefined;
  readonly target: string;
  readonly isReadOnly: boolean;
}

type ParsedSource = Source & WrittenFile;

interface ProjectFile extends ParsedSource {
  /** Relative paths in the file are relative to this. */
  readonly directory: string;
}

const REPLACED_LISTS = ['command', 'entrypoint'];
const KEPT_AS_WRITTEN = ['ports', 'expose', EXTENSION];

export class ServiceReader {
  /** All files that were read, by path. */
  readonly sources = new Map<string, ParsedSource>();
  readonly #variables: Variables;
  readonly #profiles: readonly string[];
  readonly #substitutes: Substitutes;
  readonly #fill = (text: string) => interpolate(text, this.#variables);
  readonly #read = async (path: string) => this.sources.get(path) ?? this.#add(await readSource(path));

  constructor(variables: Variables, profiles: readonly string[] | undefined, substitutes: Substitutes) {
    this.#substitutes = substitutes;
    this.#variables = variables;
    this.#profiles = profiles ?? variables['COMPOSE_PROFILES']?.split(',').map((each) => each.trim()) ?? [];
  }

  /** @throws CliError `FILE_UNFIT` */
  async services(sources: readonly [Source, ...Source[]]): Promise<Service[]> {
    const files: ProjectFile[] = [];
    const directory = dirname(sources[0].path);
    for (const source of sources)
      files.push(...(await this.#withIncluded({ ...this.#add(source), directory })));
    const namesIn = ({ content }: WrittenFile) => Object.keys(mappingAt(content['services']));
    const services: Service[] = [];
    for (const name of new Set(files.flatMap(namesIn)))
      services.push(
        await this.#service(
          name,
          files.filter((file) => namesIn(file).includes(name)),
        ),
      );
    // A service without `build` may run the image that another one builds.
    return services.map((each) => {
      const builder = services.find(({ image, build }) => build && image && image === each.image);
      const { build, dockerfile, baseImage } = each.build ? each : (builder ?? each);
      return { ...each, build, dockerfile, baseImage };
    });
  }

  #add(source: Source): ParsedSource {
    const parsed = { ...source, content: mappingAt(parseSource(source)) };
    this.sources.set(source.path, parsed);
    return parsed;
  }

  async #withIncluded(file: ProjectFile): Promise<ProjectFile[]> {
    const included: ProjectFile[] = [];
    for (const { paths, directory } of includedProjects(
      this.#filled(file.content['include']),
      file.directory,
    )) {
      for (const path of paths) {
        if (!this.sources.has(path))
          included.push(...(await this.#withIncluded({ ...(await this.#read(path)), directory })));
      }
    }
    return [...included, file];
  }

  async #service(name: string, files: readonly ProjectFile[]): Promise<Service> {
    const layers: Layer[] = [];
    let merged: Mapping = {};
    for (const file of files) {
      for (const layer of await serviceLayers(name, file, this.#read, this.#fill)) {
        layers.push(layer);
        merged = this.#merge(merged, layer, layer.path === file.path ? file.directory : dirname(layer.path));
      }
    }
    const { path: home = '', directory = '' } = files[0] ?? {};
    const service = parseService(merged);
    const { build, image = '', ports = [], expose = [], profiles = [] } = service;
    const dockerfile = build && (await readBuild(build, directory));
    const baseImage = dockerfile?.baseImage || image;
    const commandLine = [merged['entrypoint'], merged['command']].flatMap(listOf).join(' ');
    const copied = dockerfile?.sources.map((each) => resolve(directory, build?.context ?? '', `./${each}`));
    const mounts = listOf(merged['volumes']) as Mounted[];
    const envFiles = listOf(merged['env_file']).map(
      (path) => this.#substitutes.get(String(path)) ?? String(path),
    );
    const proxyFiles = PROXY.test(baseImage)
      ? [...mounts.flatMap(({ path }) => path ?? []), ...(copied ?? [])]
      : [];
    const texts = await readConfiguration(envFiles, proxyFiles);
    return {
      ...service,
      name,
      layers,
      home,
      isEnabled: profiles.length === 0 || [...profiles, '*'].some((each) => this.#profiles.includes(each)),
      isNode: runsAsNodes(merged),
      mappings: ports.map((entry) => readPort(entry, this.#variables)),
      exposed: expose.map((entry) => readPort(entry, this.#variables)),
      dockerfile,
      baseImage,
      commandLine,
      mounts,
      variables: Object.assign(
        Object.fromEntries(dockerfile?.environment ?? []),
        ...(await Promise.all(envFiles.map(readEnvFile))),
        this.#environment(merged['environment']),
      ),
      configuration: [commandLine, ...texts, ...listOf(merged['environment'])].join('\n'),
    };
  }

  #environment(pairs: unknown): Variables {
    const entries = listOf(pairs).map((pair) => {
      const [name = '', ...parts] = String(pair).split('=');
      const value = parts.join('=') || this.#variables[name];
      return [name, value === UNKNOWN ? undefined : value];
    });
    return Object.fromEntries(entries);
  }

  /** https://docs.docker.com/reference/compose-file/merge/ */
  #merge(earlier: Mapping, { path, name, definition }: Layer, directory: string): Mapping {
    const tag = (...keys: string[]) => tagAt(this.sources.get(path)?.text ?? '', ['services', name, ...keys]);
    const merged: Record<string, unknown> = tag() ? {} : { ...earlier };
    for (const [key, written] of Object.entries(definition)) {
      const value = normalized(
        key,
        KEPT_AS_WRITTEN.includes(key) ? written : this.#filled(written),
        directory,
      );
      const before = tag(key) || REPLACED_LISTS.includes(key) ? undefined : merged[key];
      if (tag(key) === '!reset') delete merged[key];
      else if (Array.isArray(value)) merged[key] = [...listOf(before), ...value];
      else merged[key] = isMapping(value) ? { ...mappingAt(before), ...value } : (value ?? before);
    }
    if (extensionOf(definition) === null) merged[EXTENSION] ??= {};
    return merged;
  }

  #filled(value: unknown): unknown {
    return JSON.parse(JSON.stringify(value ?? null), (_, each) =>
      typeof each === 'string' ? this.#fill(each) : each,
    );
  }
}

/** Gives a key with several syntaxes one of them. Of `env_file`, only the absolute paths remain. */
function normalized(key: string, value: unknown, directory: string): unknown {
  const absolute = (path: unknown) => resolve(directory, String(path));
  if (key === 'env_file') return listOf(value).map((each) => absolute(mappingAt(each)['path'] ?? each));
  if (key === 'volumes') {
    return listOf(value).map((each): Mounted => {
      const [, from = '', to, options = ''] = /^(?:(.+?):(?=\/))?([^:]*):?(.*)/.exec(String(each)) ?? [];
      const { source = from, target = to, read_only: isReadOnly = /\bro\b/.test(options) } = mappingAt(each);
      const path = /^[./]/.test(String(source)) ? absolute(source) : undefined;
      return {
        source: String(source),
        path,
        target: posix.resolve('/', String(target)),
        isReadOnly: isReadOnly === true,
      };
    });
  }
  if (key === 'build' && value) {
    const build = mappingAt(isMapping(value) ? value : { context: value });
    return build['context'] ? { ...build, context: absolute(build['context']) } : build;
  }
  if (key === 'depends_on' && Array.isArray(value))
    return Object.fromEntries(value.map((name) => [name, {}]));
  const hasPairs = ['environment', 'labels'].includes(key) && isMapping(value);
  return hasPairs ? Object.entries(value).map((pair) => pair.join('=')) : value;
}

function listOf(value: unknown): unknown[] {
  return [value ?? []].flat();
}
