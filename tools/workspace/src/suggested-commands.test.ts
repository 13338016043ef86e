/** A suggested command that becomes a string too early lacks `--cluster`, and would act on another cluster. */
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const PACKAGES = ['deploy', 'drivers', 'app-file', 'cli'];
/** Tests compare strings, help concerns no cluster, and these error messages only name a command. */
const EXEMPT_FILES = /\.test\.ts$|\/simulator\/|\/(message|help|archive)\.ts$/;
const HELP_KEYS = ['details', 'examples', 'description', 'defaultText'];

/** Help, an error's first line and a progress line may name a command without suggesting it. */
function mayNameCommand(node: ts.Node): boolean {
  if (ts.isPropertyAssignment(node)) return HELP_KEYS.includes(node.name.getText());
  if (ts.isCallExpression(node)) return node.expression.getText().endsWith('.waiting');
  const { parent } = node;
  return parent !== undefined && ts.isNewExpression(parent) && parent.arguments?.[1] === node;
}

function findMistake(node: ts.Node, checker: ts.TypeChecker): string | undefined {
  const includes = (type: ts.Type | undefined, name: string): boolean =>
    type?.isUnion() ? type.types.some((each) => includes(each, name)) : type?.symbol?.name === name;
  const isText = (value: ts.Node) => includes(checker.getTypeAtLocation(value), 'Message');
  if (ts.isStringLiteral(node) || ts.isTemplateLiteralToken(node)) {
    if (/(^|`)rollcall /.test(node.text) && !ts.findAncestor(node, mayNameCommand)) return 'use suggest';
  } else if (ts.isTemplateSpan(node)) {
    if (!ts.isTaggedTemplateExpression(node.parent.parent) && isText(node.expression)) return 'use msg';
  } else if (ts.isBinaryExpression(node) && /^\+=?$/.test(node.operatorToken.getText())) {
    if (isText(node.left) || isText(node.right)) return 'use msg';
  } else if (ts.isPropertyAccessExpression(node)) {
    const owner = () => checker.getTypeAtLocation(node.expression);
    if (node.name.text === 'join' && includes(owner().getNumberIndexType(), 'Message')) return 'use joinText';
    const isPassedOn = ts.isSpreadElement(node.parent) || ts.isPropertyAssignment(node.parent);
    if (node.name.text === 'advice' && isPassedOn && includes(owner(), 'CliError')) return 'use adviceText';
  }
  return undefined;
}

const SAMPLE = `${root}sample.ts`;
const SAMPLE_TEXT = `export class Message {}
  declare class CliError { advice: string[] }
  declare const text: string | Message;
  ['See \`rollcall ps\`', \`\${text}\`, text + '.', [text].join(), ...new CliError().advice];`;

it('keeps suggested commands as data until they are printed', () => {
  const files = PACKAGES.flatMap((name) =>
    ts.sys.readDirectory(`${root}packages/${name}/src`, ['.ts']),
  ).filter((file) => !EXEMPT_FILES.test(file));
  const { config } = ts.readConfigFile(`${root}tsconfig.base.json`, ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, root);
  const host = ts.createCompilerHost(options);
  host.readFile = (file) => (file === SAMPLE ? SAMPLE_TEXT : ts.sys.readFile(file));
  const program = ts.createProgram([...files, SAMPLE], options, host);
  const checker = program.getTypeChecker();
  const mistakesIn = (file: string) => {
    const source = program.getSourceFile(file) ?? expect.unreachable(file);
    const found: string[] = [];
    const visit = (node: ts.Node): void => {
      const mistake = findMistake(node, checker);
      if (mistake) {
        const { line } = source.getLineAndCharacterOfPosition(node.getStart());
        found.push(`${file.slice(root.length)}:${line + 1}: ${mistake}`);
      }
      node.forEachChild(visit);
    };
    visit(source);
    return found;
  };
  expect(mistakesIn(SAMPLE)).toHaveLength(5);
  expect(files.length).toBeGreaterThan(100);
  expect(files.flatMap(mistakesIn)).toEqual([]);
});
