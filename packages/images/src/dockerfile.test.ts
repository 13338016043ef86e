import fc from 'fast-check';
import { expect, test } from 'vitest';
import { imagesNamedByFrom, instructionsOf } from './dockerfile.ts';

test('the last image is the one that the image descends from', () => {
  expect(imagesNamedByFrom('FROM rollcall/os AS packages\nRUN x\n\nFROM rollcall/base\n')).toEqual([
    'rollcall/os',
    'rollcall/base',
  ]);
});

test('a stage name is not an image', () => {
  expect(imagesNamedByFrom('FROM rollcall/base AS one\nFROM One AS two\n')).toEqual(['rollcall/base']);
});

test('an image named twice counts where it is named last', () => {
  expect(imagesNamedByFrom('FROM a AS one\nFROM b\nFROM one')).toEqual(['b', 'a']);
});

test('flags and case do not matter, comments and other words do', () => {
  expect(imagesNamedByFrom('# FROM x\nfrom --platform=linux/amd64 a:1 as b\nCOPY --from=c / /\n')).toEqual([
    'a:1',
  ]);
});

test('lists each base image once, and lists the base of the final stage last', () => {
  const bases = fc.uniqueArray(fc.stringMatching(/^[a-z]{1,8}\/[a-z]{1,8}:\d$/), { minLength: 1 });
  const keyword = fc.constantFrom('FROM', ' from', 'FROM --platform=linux/amd64');
  const property = fc.property(
    bases,
    keyword,
    fc.constantFrom('\n', '\r\n'),
    fc.nat(),
    (images, from, end, pick) => {
      const last = pick % images.length;
      const stages = images.flatMap((image, index) => [`${from} ${image} AS stage${index}`, '# FROM other']);
      expect(imagesNamedByFrom([...stages, `FROM Stage${last}`].join(end))).toEqual([
        ...images.toSpliced(last, 1),
        images[last],
      ]);
    },
  );
  fc.assert(property);
});

test.each([
  ['a here-document', 'RUN <<EOF cat\nCOPY no /\nEOF'],
  ['two here-documents', 'RUN cat <<A <<-"B"\nCOPY no /\nA\nCOPY no /\n\tB'],
  ["a builder's summary of a here-document", 'RUN <<EOF (apt-get update...)'],
  ['a space before the delimiter', "RUN cat << 'EOF' > file\nfrom x import y\nEOF"],
  [
    'a here-document for a descriptor, whose last line is continued',
    'RUN cat 3<<EOF\nfrom a\necho \\\n\nEOF',
  ],
  ['a here-document in a continued command', 'RUN a \\\n && b <<EOF >> f \\\n && c\nFROM no\nEOF'],
  ['a copied here-document', 'COPY <<"EOF" /script\nFROM no\nEOF'],
  ['a BOM, and a comment that is too late for a directive', '\uFEFF# note\n# escape=`\nFROM a'],
  ['a comment with a backslash', 'RUN \\\n# a \\\n true'],
  ['a quoted <<', 'RUN echo "a <<EOF b"'],
  ['a shift', 'RUN echo $((1 << 2)) <<<y'],
  ['a comment in a continuation', 'RUN a \\\r\n# comment\r\n\r\n COPY no /'],
])('finds the instruction after %s', (_, text) => {
  expect(instructionsOf(`${text}\ncopy --exclude="a b" \\\n c /d`).slice(1)).toEqual([
    { keyword: 'COPY', flags: ['--exclude="a b"'], words: ['c', '/d'], isDeferred: false },
  ]);
});
