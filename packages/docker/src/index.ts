export {
  type ArchiveEntry,
  type ArchiveFile,
  type ArchiveFiles,
  archiveOf,
  entriesOf,
  firstFileOf,
} from './archive.ts';
export {
  type Container,
  type ContainerInfo,
  type Docker,
  dockerAt,
  type Image,
  type Network,
  type ProgressEvent,
  versionOf,
} from './client.ts';
export { findCredentials } from './credentials.ts';
export { type NoEngineCode, NoEngineError, SshError, statusOf } from './errors.ts';
export { engineAt, type FoundEngine, findEngine, usualHosts } from './find-engine.ts';
export { hasBuildKit, progressError } from './images.ts';
export { layerArchive, lowerLayers, moveToLayout } from './layer-archive.ts';
export { hasContainerdStore, withLocalImages } from './local-images.ts';
export {
  type Chunks,
  type ExecConnection,
  type ExecResult,
  execIn,
  exitCodeOf,
  type Frame,
  frameOf,
  framesOf,
  linesOf,
  type Output,
  type OutputLine,
  type OutputStream,
  openExec,
  outputOf,
} from './output.ts';
export { inspectInRegistry, pullImage, pushImage } from './registry.ts';
export { type SavedImage, type SavedLayer, unpackSavedImage } from './saved-image.ts';
export { type DockerVariables, isEngineNamed } from './settings.ts';
export { shellQuote } from './shell-quote.ts';
