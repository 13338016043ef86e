/** Cells are printed unchanged, so the caller must round numbers. */
export interface Table {
  readonly title?: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | number)[])[];
  /** The method and caveats, printed below the table. */
  readonly note?: string;
}

/** Formats a table as padded Markdown. The first column is left-aligned, and the others are right-aligned. */
export function markdownTable({ columns, rows, note }: Table): string {
  const cells = [columns, ...rows].map((row) => row.map((cell) => String(cell).replaceAll('|', '\\|')));
  const widths = columns.map((_, column) => Math.max(3, ...cells.map((row) => row[column]?.length ?? 0)));
  const [head = '', ...body] = cells.map((row) =>
    line(
      row.map((cell, column) => (column === 0 ? cell.padEnd : cell.padStart).call(cell, widths[column] ?? 0)),
    ),
  );
  const rule = line(
    widths.map((width, column) => (column === 0 ? '-'.repeat(width) : `${'-'.repeat(width - 1)}:`)),
  );
  return [head, rule, ...body, ...(note === undefined ? [] : ['', note])].join('\n');
}

const line = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
