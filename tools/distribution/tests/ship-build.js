/** Sends the image NAME from the engine FROM to the engine TO as a deploy does, and prints whether it was saved. */
import { connectTo, shipImage } from '@rollcall/drivers';

const [name, ...hosts] = process.argv.slice(2);
const [from, to] = await Promise.all(hosts.map(connectTo));
const save = from.saveImages.bind(from);
from.saveImages = (names) => {
  console.log('saved');
  return save(names);
};
const progress = { waiting() {}, end() {}, note: console.log };
await shipImage({ from, to, id: await from.imageId(name), name, title: name, isBuild: true }, { progress });
